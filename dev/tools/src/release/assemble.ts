/**
 * `scripts/run dev/tools/src/release/assemble.ts NODE DIRECTORY`: creates the unpacked form of the
 * self-contained archive, with the Node at that path.
 */
import { resolve } from "node:path";
import { fail, readFlags } from "../command.ts";
import { assembleArchive } from "./archive.ts";

const [node, directory] = readFlags({ allowPositionals: true }).positionals;
if (node === undefined || directory === undefined) fail("a Node and a directory are required; see --help");
await assembleArchive(resolve(node), resolve(directory));
