/**
 * `npm run build`: bundles the programs and the library into dist/bin, if a source has changed.
 *
 *     --types   also check the types, and add the library's type declarations
 */
import { join } from "node:path";
import { log, readFlags } from "../command.ts";
import { build, LIBRARY, LIBRARY_RAW, OUT_DIR } from "./bundle.ts";
import { copyDeclarations, emitDeclarations } from "./declarations.ts";

const { values } = readFlags({ options: { types: { type: "boolean" } } });
await build(log);
if (values.types) {
  emitDeclarations();
  copyDeclarations([LIBRARY, LIBRARY_RAW], join(OUT_DIR, "types"));
}
