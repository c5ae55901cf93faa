/**
 * Exits with one line if a program cannot run on this runtime or system. Old versions of Node must
 * be able to read this file, so it uses only old syntax.
 */
const OLDEST = [20, 19];
/** These programs make no system calls of their own. */
const PORTABLE = ["etcdctl"];

function mustSupport(program) {
  const missing = unmetRequirement(program);
  if (missing === undefined) return;
  process.stderr.write(`${program} needs ${missing}\n`);
  process.exit(1);
}

function unmetRequirement(program) {
  const versions = process.versions;
  const parts = versions.node.split(".").map(Number);
  const node = `Node ${OLDEST.join(".")} or newer; this is`;
  if (parts[0] < OLDEST[0] || (parts[0] === OLDEST[0] && parts[1] < OLDEST[1]))
    return `${node} ${versions.node}`;
  if (PORTABLE.includes(program)) return undefined;
  if (versions.bun || versions.deno) return `${node} ${versions.bun ? "Bun" : "Deno"}`;
  if (process.platform === "win32") return "Linux or macOS; on Windows, use WSL 2 or a container";
  const system = `${process.platform}/${process.arch}`;
  return /^(linux|darwin)\/(x64|arm64)$/.test(system)
    ? undefined
    : `Linux or macOS on x64 or arm64; this is ${system}`;
}

exports.mustSupport = mustSupport;

if (require.main === module) mustSupport("etcd-ts");
