/**
 * System calls for which Node has no functions: locks of open files, whether a descriptor accepts
 * data now, a datagram to a socket file. `docs/internals/design.md` explains why
 * they use koffi. The first call loads it, which takes 2 to 5 ms in each thread.
 *
 * A failed call throws an Error with the system's name of the failure in `code`, as `node:fs` does.
 */

import { getSystemErrorName } from "node:util";
import { loadKoffi } from "./real-koffi.ts";
import { throughNativeGate } from "./real-native-gate.ts";

const LOCK_SHARED = 1;
const LOCK_EXCLUSIVE = 2;
const LOCK_NO_WAIT = 4;
/** Linux's `F_OFD_GETLK`, `F_OFD_SETLK` and `F_WRLCK`. */
const GET_OPEN_FILE_LOCK = 36;
const SET_OPEN_FILE_LOCK = 37;
const WRITE_LOCK = 1;
/** Size of `struct flock` on 64-bit systems. All zero except the type means the whole file. */
const FILE_LOCK_BYTES = 32;
/** `F_DUPFD_CLOEXEC`. */
const DUPLICATE_ON_LINUX = 1030;
const DUPLICATE_ON_MACOS = 67;
/** `CLOCK_THREAD_CPUTIME_ID`. */
const THREAD_CLOCK = process.platform === "linux" ? 3 : 16;
/** Linux's `POSIX_FADV_WILLNEED`. */
const WILL_NEED = 3;
const POLL_WRITABLE = 4;
const UNIX_SOCKETS = 1;
const DATAGRAMS = 2;
const CLOSE_ON_EXEC = 0o2000000;
const NO_SIGNAL = 0x4000;
const MONOTONIC_CLOCK = 1;
/** Linux's `SIGEV_THREAD`. */
const NOTIFY_IN_THREAD = 2;
const MALLOC_TRIM_THRESHOLD = -1;
const MALLOC_MMAP_THRESHOLD = -3;

/** The error codes which mean that another open file has the lock. */
const TAKEN = new Set(["EAGAIN", "EACCES"]);

interface Koffi {
  load(path: string | null): { func(declaration: string): (...values: unknown[]) => number };
  errno(): number;
}

interface Calls {
  readonly errno: () => number;
  readonly flock: (descriptor: number, how: number) => number;
  readonly fcntl: (
    descriptor: number,
    command: number,
    type: "void *" | "int",
    value: Uint8Array | number,
  ) => number;
  readonly poll: (descriptors: Uint8Array, count: number, waitMs: number) => number;
  readonly socket: (domain: number, type: number, protocol: number) => number;
  readonly sendto: (
    descriptor: number,
    message: Uint8Array,
    messageBytes: number,
    flags: number,
    address: Uint8Array,
    addressBytes: number,
  ) => number;
  readonly fadvise:
    | ((descriptor: number, position: number, length: number, advice: number) => number)
    | undefined;
  readonly mallocTrim: ((padBytes: number) => number) | undefined;
  readonly mallopt: ((option: number, value: number) => number) | undefined;
  readonly clockGettime: (clock: number, time: BigInt64Array) => number;
  readonly close: (descriptor: number) => number;
  readonly setsockopt: (
    descriptor: number,
    level: number,
    name: number,
    value: Uint8Array,
    bytes: number,
  ) => number;
}

let loaded: Calls | undefined;
const timespec = new BigInt64Array(2);

/** `flock(2)`. Returns false if another open file has the lock. */
export function tryFlock(descriptor: number, kind: "exclusive" | "shared"): boolean {
  const { flock } = calls();
  const how = kind === "exclusive" ? LOCK_EXCLUSIVE : LOCK_SHARED;
  return hasLocked("flock", flock(descriptor, how | LOCK_NO_WAIT));
}

/**
 * Takes an open-file-description lock on the whole file. Returns false if another open file has it.
 * Only Linux has these locks, since 3.15. Elsewhere this is `flock(2)`, as in upstream etcd.
 */
export function tryOpenFileLock(descriptor: number): boolean {
  if (process.platform !== "linux") return tryFlock(descriptor, "exclusive");
  try {
    return hasLocked("fcntl", calls().fcntl(descriptor, SET_OPEN_FILE_LOCK, "void *", wholeFileLock()));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EINVAL" || !kernelLacksOpenFileLocks()) throw error;
    return tryFlock(descriptor, "exclusive");
  }
}

/**
 * The two kinds of lock do not exclude each other, so all processes must choose the same. A file
 * system can reject a lock too; on a socket, only a kernel that does not know the command does.
 */
function kernelLacksOpenFileLocks(): boolean {
  const { socket, fcntl, errno, close } = calls();
  const descriptor = mustSucceed("socket", socket(UNIX_SOCKETS, DATAGRAMS | CLOSE_ON_EXEC, 0));
  try {
    const result = fcntl(descriptor, GET_OPEN_FILE_LOCK, "void *", wholeFileLock());
    return result === -1 && getSystemErrorName(-errno()) === "EINVAL";
  } finally {
    close(descriptor);
  }
}

function wholeFileLock(): Uint8Array {
  const lock = Buffer.alloc(FILE_LOCK_BYTES);
  new Int16Array(lock.buffer, lock.byteOffset, 1)[0] = WRITE_LOCK;
  return lock;
}

/** Makes the kernel begin to read these bytes into its cache. Does nothing on other systems. */
export function adviseWillNeed(descriptor: number, position: number, length: number): void {
  if (process.platform === "linux") calls().fadvise?.(descriptor, position, length, WILL_NEED);
}

/** Whether a write of up to 4,096 bytes returns at once, even if with an error. */
export function isWritable(descriptor: number): boolean {
  const entry = new Int16Array(4);
  new Int32Array(entry.buffer, 0, 1)[0] = descriptor;
  entry[2] = POLL_WRITABLE;
  return calls().poll(new Uint8Array(entry.buffer), 1, 0) !== 0;
}

/** Sends to a socket file. On Linux, a name that begins with `@` is an abstract socket. */
export function sendDatagram(path: string, message: string): void {
  const { socket, sendto, close } = calls();
  const name = Buffer.from(path.replace(/^@/, "\0"));
  const address = Buffer.concat([Buffer.from(new Uint16Array([UNIX_SOCKETS]).buffer), name]);
  const bytes = Buffer.from(message);
  const descriptor = mustSucceed("socket", socket(UNIX_SOCKETS, DATAGRAMS | CLOSE_ON_EXEC, 0));
  try {
    const sent = sendto(descriptor, bytes, bytes.length, NO_SIGNAL, address, address.length);
    mustSucceed(`send to ${path}`, sent);
  } finally {
    close(descriptor);
  }
}

/** Returns another descriptor of the same file or socket. Child processes do not inherit it. */
export function duplicate(descriptor: number): number {
  const command = process.platform === "linux" ? DUPLICATE_ON_LINUX : DUPLICATE_ON_MACOS;
  return mustSucceed("dup", calls().fcntl(descriptor, command, "int", 0));
}

/** Closes a descriptor that `node:fs` did not open. In a worker, `closeSync` would warn. */
export function closeDescriptor(descriptor: number): void {
  mustSucceed("close", calls().close(descriptor));
}

/** Sets an option whose value is an `int`. `level` and `name` are the system's numbers. */
export function setSocketOption(descriptor: number, level: number, name: number, value: number): void {
  const bytes = new Uint8Array(Int32Array.of(value).buffer);
  mustSucceed("setsockopt", calls().setsockopt(descriptor, level, name, bytes, bytes.length));
}

/**
 * The CPU time of the calling thread, in milliseconds. Node 20 reports only that of the process.
 */
export function threadCpuMs(): number {
  mustSucceed("clock_gettime", calls().clockGettime(THREAD_CLOCK, timespec));
  return Number(timespec[0]) * 1000 + Number(timespec[1]) / 1e6;
}

/** Returns the free pages of glibc's allocator to the system. Does nothing without glibc. */
export function trimAllocator(): void {
  calls().mallocTrim?.(0);
}

/**
 * Sets how many free bytes glibc keeps at the end of each of its heaps, 64 MiB at most. Blocks of
 * half that size are mapped separately. Left alone, glibc raises both limits and never lowers them.
 */
export function setAllocatorSlack(bytes: number): void {
  calls().mallopt?.(MALLOC_TRIM_THRESHOLD, bytes);
  calls().mallopt?.(MALLOC_MMAP_THRESHOLD, bytes / 2);
}

/**
 * Calls `_exit(2)` after this time, on a thread of the C library that nothing in Node can block.
 * Only for Linux, and only on the main thread.
 */
export function exitAfter(timeMs: number, code: number): void {
  const koffi = loadKoffi() as Koffi; // the library's own types describe only its JavaScript part
  // Before glibc 2.34, the timers are in this library alone.
  const library = koffi.load("librt.so.1");
  const addressOf = koffi.load(null).func("uintptr_t dlsym(void *library, const char *name)");
  const create = library.func("int timer_create(int clock, void *event, void *timer)");
  const start = library.func("int timer_settime(intptr_t timer, int flags, void *time, void *old)");
  // `struct sigevent`: the function's argument, the kind of notification, and the function.
  const event = Buffer.alloc(64);
  event.writeInt32LE(code, 0);
  event.writeInt32LE(NOTIFY_IN_THREAD, 12);
  event.writeBigUInt64LE(BigInt(addressOf(null, "_exit")), 16);
  const timer = Buffer.alloc(8);
  mustSucceed("timer_create", create(MONOTONIC_CLOCK, event, timer));
  // `struct itimerspec`: no interval, then seconds and nanoseconds.
  const time = BigInt64Array.from([0, 0, Math.floor(timeMs / 1000), (timeMs % 1000) * 1e6], BigInt);
  mustSucceed("timer_settime", start(timer.readBigInt64LE(), 0, new Uint8Array(time.buffer), null));
}

/** Loads the native library now. By the first call, an upgrade may have removed its file. */
export function loadSystemCalls(): void {
  calls();
}

function calls(): Calls {
  loaded ??= throughNativeGate(load);
  return loaded;
}

function load(): Calls {
  const koffi = loadKoffi() as Koffi; // the library's own types describe only its JavaScript part
  const library = koffi.load(null);
  const declare = (declaration: string) => {
    const call = library.func(declaration);
    return (...values: unknown[]) => throughNativeGate(() => call(...values));
  };
  const maybeDeclare = (declaration: string) => {
    try {
      return declare(declaration);
    } catch {
      return undefined;
    }
  };
  return {
    fadvise: maybeDeclare("int posix_fadvise(int descriptor, long position, long length, int advice)"),
    mallocTrim: maybeDeclare("int malloc_trim(size_t pad)"),
    mallopt: maybeDeclare("int mallopt(int option, int value)"),
    errno: () => throughNativeGate(() => koffi.errno()),
    flock: declare("int flock(int descriptor, int how)"),
    fcntl: declare("int fcntl(int descriptor, int command, ...)"),
    poll: declare("int poll(void *descriptors, unsigned long count, int waitMs)"),
    socket: declare("int socket(int domain, int type, int protocol)"),
    sendto: declare(
      "long sendto(int descriptor, void *message, size_t bytes, int flags, void *address, int size)",
    ),
    clockGettime: declare("int clock_gettime(int clock, void *time)"),
    close: declare("int close(int descriptor)"),
    setsockopt: declare("int setsockopt(int descriptor, int level, int name, void *value, int bytes)"),
  };
}

function hasLocked(name: string, result: number): boolean {
  if (result !== -1) return true;
  const code = getSystemErrorName(-calls().errno());
  if (TAKEN.has(code)) return false;
  throw failure(name, code);
}

function mustSucceed(name: string, result: number): number {
  if (result !== -1) return result;
  throw failure(name, getSystemErrorName(-calls().errno()));
}

function failure(name: string, code: string): Error {
  return Object.assign(new Error(`${name}: ${code}`), { code });
}
