/** Configuration files. */

import type { FuzzTarget } from "@etcd-ts/base/testing";
import { type FileConfig, readConfigFile } from "./config-file.ts";

const SEEDS = [
  "name: a\nsnapshot-count: 100\nlog-outputs: [stderr]\nclient-transport-security:\n  auto-tls: true\n",
  '{"name": "a", "listen-client-urls": "http://localhost:2379", "max-txn-ops": 0x10}',
  "a: &x {name: b}\n<<: *x\nenable-pprof: yes\n---\nname: c\n...\n",
  'name: >-\n  folded\n  text\ndata-dir: "\\x41 b"\n# comment\nheartbeat-interval: 1_0\n',
];

export const target: FuzzTarget<FileConfig> = {
  *seeds() {
    for (const seed of SEEDS) yield Buffer.from(seed);
  },
  read(bytes) {
    const outcome = readConfigFile(bytes.toString());
    return "value" in outcome ? outcome.value : undefined;
  },
  isDeep: ({ unknownKeys }) => unknownKeys.size > 1,
  words: ["name: ", "&a ", "*a", "<<: ", "- ", "? ", "!!binary ", "!!set ", "|\n ", "%YAML 1.1\n---\n"],
  bytesMax: 1024,
};
