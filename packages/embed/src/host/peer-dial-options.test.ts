import assert from "node:assert/strict";
import { test } from "node:test";
import { SILENT_LOGGER } from "@etcd-ts/base";
import { FlagSet, parseArguments } from "../flags/flag-set.ts";
import { peerDialOptions } from "./peer-dial-options.ts";

test("SetMemberLocalAddr binds peer connections to the first advertised non-loopback IP address", () => {
  const localAddress = (...args: string[]) => {
    const flags = new FlagSet();
    parseArguments(flags, [
      "--initial-advertise-peer-urls=http://127.0.0.1:1,http://a:1,http://192.0.2.1:1",
      ...args,
    ]);
    return peerDialOptions(flags.settings, SILENT_LOGGER).localAddress;
  };
  assert.equal(localAddress(), undefined);
  assert.equal(localAddress("--feature-gates=SetMemberLocalAddr=true"), "192.0.2.1");
});
