/**
 * Runs a program's bundle from dist/bin, with compiled code that V8 has produced in an earlier run.
 * Without this cache, a third of the time before the server's first line is spent on compiling.
 *
 *     dist/compile-cache/NAME-BUILD-NODE-ARCH   sum u32 LE | runs u32 LE | V8's data
 *
 * The cache is optional. If it is missing, damaged or made with other flags, it is not used, and if
 * it cannot be written, nothing happens. The first runs write it when they end, and each adds the
 * code that it needed: after `etcdctl version`, most of what `etcdctl get` needs is still missing.
 * A longer run needs most of the code, so the cache stays as such a run leaves it. For a server,
 * the runs that serve clients count, since a restart or a cluster needs more than a first start.
 *
 * The cache is executable code, and its sum only detects damage. So it is used only if nobody can
 * write to it but root and the bundle's owner, who could change the bundle anyway.
 */
const fs = require("node:fs");
const { createRequire } = require("node:module");
const { dirname, join } = require("node:path");
const vm = require("node:vm");

/** V8 later drops the code of functions that ran only once. */
const LONG_RUN_MS = 2000;
const RUNS_MAX = 5;
const HEAD_BYTES = 8;
const SECTOR_BYTES = 512;
/**
 * The last line of a bundle identifies its contents. V8 itself would accept any other text of the
 * same length.
 */
const BUILD = /\n\/\/ build ([0-9a-f]+)\n$/;

/** Returns the exports of the bundle. `variant` is the directory of a test build in dist. */
exports.run = (program, variant) => {
  if (process.pid === 1) restoreDefaultSignals();
  nameProcess(program);
  // bin/etcd has hidden the variable from Node's start.
  if (process.env.DEFERRED_EXTRA_CA_CERTS)
    process.env.NODE_EXTRA_CA_CERTS ??= process.env.DEFERRED_EXTRA_CA_CERTS;
  // The proxies have their own bundle, so that a member loads none of their code.
  const name = program === "etcd" && /^(gateway|grpc-proxy)$/.test(process.argv[2]) ? "proxy" : program;
  const path = join(__dirname, "..", "dist", variant ?? "bin", `${name}.js`);
  let source;
  try {
    source = fs.readFileSync(path, "latin1");
  } catch {
    process.stderr.write(`${name} is not built; "npm run build" in the checkout builds it\n`);
    process.exit(1);
  }
  // This thread's heap has its size. While the flag is set, it would override the limits of other
  // threads, and make V8 reject Node's precompiled modules.
  if (name === "etcd") v8Binding().setFlagsFromString("--max-semi-space-size=0");
  // Cached code has no counters for its branches.
  const cache = process.env.NODE_V8_COVERAGE ? undefined : cachePath(variant ?? name, source);
  const owner = fs.statSync(path).uid;
  const cachedData = cache && readCache(cache, owner);
  const script = new vm.Script(`(function (module, require, __filename, __dirname) {${source}})`, {
    filename: path,
    cachedData: cachedData?.code,
    importModuleDynamically: vm.constants?.USE_MAIN_CONTEXT_DEFAULT_LOADER,
  });
  const bundle = { exports: {} };
  script.runInThisContext()(bundle, createRequire(path), path, dirname(path));
  // V8 rejects code that was compiled with other flags, for example by an earlier release.
  const runs = script.cachedDataRejected ? 0 : (cachedData?.runs ?? 0);
  if (cache !== undefined && runs < RUNS_MAX)
    keepCode(cache, owner, script, runs + 1, bundle.exports.compileCache);
  return bundle.exports;
};

/**
 * `node:v8` loads Node's streams. While the flag is set, they are compiled anew, and then again by
 * the next thread: 4 % of a member's start. Older versions of Node offer the binding alone.
 */
function v8Binding() {
  const { emitWarning } = process;
  process.emitWarning = () => {}; // DEP0111
  try {
    return process.binding("v8");
  } catch {
    return require("node:v8");
  } finally {
    process.emitWarning = emitWarning;
  }
}

/**
 * The kernel discards the signals that PID 1 does not handle. With these handlers, a signal that
 * arrives while the program loads is queued for it, and ends a program that has no handler.
 */
function restoreDefaultSignals() {
  for (const [signal, number] of Object.entries({ SIGINT: 2, SIGTERM: 15 }))
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(128 + number);
    });
}

/** Lets `ps`, `pidof` and `pgrep` show and find the program instead of Node. */
function nameProcess(name) {
  if (process.platform !== "linux") return;
  const title = [name, ...process.argv.slice(2)].join(" ");
  // The title overwrites the kernel's copy of the arguments, which is the only source of bytes
  // that are not valid UTF-8.
  if (!title.includes("\ufffd")) process.title = title;
  try {
    fs.writeFileSync("/proc/self/comm", name); // the title has set this too, with the arguments
  } catch {
    // The title is enough for most uses.
  }
}

/** A program that changes V8's flags exports a `hook`, because code saved later is rejected. */
function keepCode(cache, owner, script, runs, hook) {
  let isWritten = false;
  const flagsTag = () => hook && require("node:v8").cachedDataVersionTag();
  const startTag = flagsTag();
  const write = (count) => {
    if (!isWritten && flagsTag() === startTag) writeCache(cache, owner, script, count);
    isWritten = true;
  };
  if (!hook || runs === 1) process.once("exit", () => write(runs));
  if (hook) hook.save = () => write(runs);
  else setTimeout(write, LONG_RUN_MS, RUNS_MAX).unref();
}

function cachePath(name, source) {
  const build = BUILD.exec(source.slice(-100))?.[1];
  if (build === undefined) return undefined;
  const { version, arch } = process;
  return join(__dirname, "..", "dist", "compile-cache", `${name}-${build}-${version}-${arch}`);
}

function readCache(path, owner) {
  try {
    if (!isProtected(dirname(path), owner) || !isProtected(path, owner)) return undefined;
    const bytes = fs.readFileSync(path);
    const code = bytes.subarray(HEAD_BYTES);
    if (bytes.readUInt32LE(0) !== sumOf(code)) return undefined;
    return { code, runs: bytes.readUInt32LE(4) };
  } catch {
    return undefined;
  }
}

/** Writes to a temporary file first, because other processes may read or write the same cache. */
function writeCache(path, owner, script, runs) {
  if (![0, owner].includes(process.geteuid?.() ?? owner)) return;
  const temporary = `${path}.${process.pid}`;
  try {
    fs.mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    if (!isProtected(dirname(path), owner)) return;
    fs.accessSync(dirname(path), fs.constants.W_OK);
    const code = script.createCachedData();
    const head = Buffer.alloc(HEAD_BYTES);
    head.writeUInt32LE(sumOf(code), 0);
    head.writeUInt32LE(runs, 4);
    fs.writeFileSync(temporary, Buffer.concat([head, code]), { mode: 0o644, flag: "wx" });
    fs.renameSync(temporary, path);
    removeOlder(path);
  } catch {
    try {
      fs.unlinkSync(temporary);
    } catch {
      // It was not created, or the directory belongs to another user.
    }
  }
}

/** Whether only root and `owner` can write to a file or directory. Windows has no such modes. */
function isProtected(path, owner) {
  const { uid, mode } = fs.statSync(path);
  return process.platform === "win32" || ((uid === 0 || uid === owner) && (mode & 0o022) === 0);
}

/** Removes the caches of other builds of the same program. Those for other versions of Node stay. */
function removeOlder(path) {
  const directory = dirname(path);
  const [program, build] = path.slice(directory.length + 1).split("-");
  const isOlder = (file) => file.startsWith(`${program}-`) && !file.startsWith(`${program}-${build}-`);
  for (const file of fs.readdirSync(directory).filter(isOlder))
    fs.rmSync(join(directory, file), { force: true });
}

/**
 * FNV-1a over the first 32-bit word of each sector. A power cut leaves whole sectors empty, and a
 * sum over all words would take longer than much of what the cache saves.
 */
function sumOf(bytes) {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let sum = 0x811c9dc5 ^ bytes.length;
  for (let at = 0; at + 4 <= bytes.length; at += SECTOR_BYTES)
    sum = Math.imul(sum ^ view.getInt32(at, true), 0x01000193);
  return sum >>> 0;
}
