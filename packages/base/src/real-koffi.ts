/**
 * Loads koffi's binary for this system. It calls the C library, and nothing has to be compiled at
 * installation. In the bundles, `dev/tools/src/build/plugins.ts` replaces this file, since the
 * binaries lie beside them.
 */

import { createRequire } from "node:module";

export function loadKoffi(): unknown {
  return createRequire(import.meta.url)(`@koromix/koffi-${process.platform}-${process.arch}`);
}
