/** `version` */

import { releaseLine } from "@etcd-ts/base";
import { type Command, command } from "@etcd-ts/command-line";

/** The release that this program behaves like. */
export const VERSION = "3.7.1";

export const versionCommand: Command = command({
  name: "version",
  text: "Prints the version of etcdctl",
  group: "Utility commands",
  run: () => {
    const api = VERSION.replace(/\.\d+$/, "");
    process.stdout.write(`etcdctl version: ${VERSION}\nAPI version: ${api}\n${releaseLine()}`);
  },
});
