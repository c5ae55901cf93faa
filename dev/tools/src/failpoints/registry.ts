/**
 * The settings of all failpoints, in memory that the threads of a member share. The storage threads
 * can block indefinitely, so messages would not reach them.
 *
 *     memory = lock i32 · length i32 · JSON of the enabled failpoints, by name
 */

import { getEnvironmentData, isMainThread, setEnvironmentData } from "node:worker_threads";
import { parseTerms, type Term } from "./terms.ts";

/** Defined by the build. */
declare const FAILPOINT_NAMES: readonly string[];
export const NAMES = FAILPOINT_NAMES;

export interface Setting {
  readonly text: string;
  readonly terms: readonly Term[];
  /** How many times a term was executed. */
  count: number;
}

export type Settings = Map<string, Setting>;

const LOCK = 0;
const LENGTH = 1;

if (isMainThread) setEnvironmentData("failpoints", new SharedArrayBuffer(64 * 1024));
const memory = getEnvironmentData("failpoints") as SharedArrayBuffer;
const header = new Int32Array(memory, 0, 2);
const json = Buffer.from(memory, header.byteLength);

export function isAnyEnabled(): boolean {
  return Atomics.load(header, LENGTH) > 0;
}

/**
 * Runs `update` under the lock, and stores its changes unless it throws. `onStored` runs before any
 * other thread can see them.
 */
export function withSettings<T>(update: (settings: Settings) => T, onStored?: (result: T) => void): T {
  while (Atomics.compareExchange(header, LOCK, 0, 1) !== 0) Atomics.wait(header, LOCK, 1);
  try {
    const settings: Settings = new Map(JSON.parse(json.toString("utf8", 0, header[LENGTH]) || "[]"));
    const result = update(settings);
    const text = settings.size === 0 ? "" : JSON.stringify([...settings]);
    if (Buffer.byteLength(text) > json.length) throw new Error("failpoint: terms are too long");
    Atomics.store(header, LENGTH, json.write(text));
    onStored?.(result);
    return result;
  } finally {
    Atomics.store(header, LOCK, 0);
    Atomics.notify(header, LOCK);
  }
}

/** Throws if the name is unknown or the terms are not valid. */
export function enable(settings: Settings, name: string, text: string): void {
  mustExist(name);
  settings.set(name, { text, terms: parseTerms(text), count: 0 });
}

/** `list` has the form `NAME=TERMS;NAME=TERMS`. */
export function enableAll(settings: Settings, list: string): void {
  for (const item of list.split(";").filter(Boolean)) {
    const [name, ...text] = item.split("=");
    enable(settings, name!, text.join("="));
  }
}

/** Throws unless the failpoint is enabled. */
export function settingOf(settings: Settings, name: string): Setting {
  mustExist(name);
  const setting = settings.get(name);
  if (setting === undefined) throw new Error("failpoint: failpoint is disabled");
  return setting;
}

function mustExist(name: string): void {
  if (!NAMES.includes(name)) throw new Error("failpoint: failpoint does not exist");
}
