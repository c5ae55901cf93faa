/**
 * Runs a program's bundle from dist/bin, with compiled code that V8 has produced in an earlier run.
 * Node 20 has no such cache, and with that of Node 26 a member's start takes longer.
 *
 *     dist/compile-cache/NAME-NODE-ARCH   CRC-32 u32 LE | runs u8 | V8's data
 *
 * The cache is optional. If it is missing, damaged, or made from another bundle or with other
 * flags, it is not used, and if it cannot be written, nothing happens. Each of the first runs adds
 * the code that it needed: after `etcdctl version`, most of what `etcdctl get` needs is missing.
 *
 * The cache is executable code, and its CRC only detects damage. So it is used only if nobody can
 * write to it but root and the bundle's owner, who could change the bundle anyway.
 */
const fs = require("node:fs");
const { createRequire } = require("node:module");
const { dirname, join } = require("node:path");
const vm = require("node:vm");

const DIST = join(__dirname, "..", "dist");
/** A long run saves its code at this time, because V8 later drops functions that ran only once. */
const LONG_RUN_MS = 2000;
const RUNS_MAX = 5;
const CRC_BYTES = 4;

/** Returns the exports of the bundle. `variant` is the directory of a test build in dist. */
exports.run = (program, variant) => {
  if (process.pid === 1) restoreDefaultSignals();
  nameProcess(program);
  // The proxies have their own bundle, so that a member loads none of their code.
  const name = program === "etcd" && /^(gateway|grpc-proxy)$/.test(process.argv[2]) ? "proxy" : program;
  const path = join(DIST, variant ?? "bin", `${name}.js`);
  let source;
  try {
    source = fs.readFileSync(path);
  } catch {
    process.stderr.write(`${name} is not built; "npm run build" in the checkout builds it\n`);
    process.exit(1);
  }
  // This thread's heap has its size. While the flag is set, it would override the limits of other
  // threads, and make V8 reject Node's precompiled modules.
  if (name === "etcd") require("node:v8").setFlagsFromString("--max-semi-space-size=0");
  const cache = cacheOf(variant ?? name, path, source);
  // Cached code has no counters for its branches.
  const isCaching = !process.env.NODE_V8_COVERAGE;
  const cached = isCaching ? readCache(cache) : undefined;
  const script = compile(path, source, cached?.code);
  const bundle = { exports: {} };
  script.runInThisContext()(bundle, createRequire(path), path, dirname(path));
  const runs = cached === undefined || script.cachedDataRejected ? 0 : cached.runs;
  if (isCaching && runs < RUNS_MAX)
    saveOnce(() => writeCache(cache, script, runs + 1), bundle.exports.compileCache);
  return bundle.exports;
};

/**
 * Writes a final cache with all functions of a program. What a run compiles depends on its timing,
 * whereas this is the same each time if Node has a fixed `--random-seed`.
 */
exports.precompile = (name) => {
  const { setFlagsFromString } = require("node:v8");
  const path = join(DIST, "bin", `${name}.js`);
  const source = fs.readFileSync(path);
  setFlagsFromString("--no-lazy");
  // The cache would contain the path of the build. A run replaces this name with its own.
  const script = compile(name, source);
  // V8 records its flags in the cache, and rejects it under others.
  setFlagsFromString("--lazy");
  writeCache(cacheOf(name, path, source), script, RUNS_MAX);
};

function compile(filename, source, cachedData) {
  const text = `(function (module, require, __filename, __dirname) {${source.toString("latin1")}})`;
  return new vm.Script(text, {
    filename,
    cachedData,
    importModuleDynamically: vm.constants?.USE_MAIN_CONTEXT_DEFAULT_LOADER,
  });
}

function cacheOf(name, bundlePath, source) {
  const path = join(DIST, "compile-cache", `${name}-${process.version}-${process.arch}`);
  return { path, owner: fs.statSync(bundlePath).uid, source };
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
function saveOnce(write, hook) {
  let isSaved = false;
  const save = () => {
    if (!isSaved) write();
    isSaved = true;
  };
  if (hook) {
    hook.save = save;
    return;
  }
  process.once("exit", save);
  setTimeout(save, LONG_RUN_MS).unref();
}

function readCache({ path, owner, source }) {
  try {
    if (!isProtected(dirname(path), owner) || !isProtected(path, owner)) return undefined;
    const bytes = fs.readFileSync(path);
    const body = bytes.subarray(CRC_BYTES);
    if (bytes.readUInt32LE(0) !== crcOf(source, body)) return undefined;
    return { runs: body[0], code: body.subarray(1) };
  } catch {
    return undefined;
  }
}

/** Writes to a temporary file first, because other processes may read or write the same cache. */
function writeCache({ path, owner, source }, script, runs) {
  if (![0, owner].includes(process.geteuid?.() ?? owner)) return;
  const temporary = `${path}.${process.pid}`;
  try {
    fs.mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    if (!isProtected(dirname(path), owner)) return;
    fs.accessSync(dirname(path), fs.constants.W_OK);
    const bytes = Buffer.concat([Buffer.alloc(CRC_BYTES), Buffer.of(runs), script.createCachedData()]);
    bytes.writeUInt32LE(crcOf(source, bytes.subarray(CRC_BYTES)));
    fs.writeFileSync(temporary, bytes, { mode: 0o644, flag: "wx" });
    fs.renameSync(temporary, path);
  } catch {
    try {
      fs.unlinkSync(temporary);
    } catch {
      // It was not created, or the directory belongs to another user.
    }
  }
}

/** The CRC includes the bundle, because V8 accepts the code for any text of the same length. */
function crcOf(source, body) {
  const { crc32 } = require("node:zlib");
  return crc32(body, crc32(source));
}

/** Whether only root and `owner` can write to a file or directory. Windows has no such modes. */
function isProtected(path, owner) {
  const { uid, mode } = fs.statSync(path);
  return process.platform === "win32" || ((uid === 0 || uid === owner) && (mode & 0o022) === 0);
}
