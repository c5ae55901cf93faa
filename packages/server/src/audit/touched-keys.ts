/**
 * The keys that a request reads and writes, in the format of an audit line:
 * `"reads":[{"key":"a","range_end":"b"}]`. A key that is not UTF-8 is shown in base64, as
 * `key_base64`. Values are not read.
 *
 * A request can name megabytes of keys. Long keys are truncated, and the line says so.
 */

import { utf8String } from "@etcd-ts/base";
import { isRequestOf, KVService, type RequestOp, type TxnRequest } from "@etcd-ts/proto";

const KEY_BYTES_SHOWN = 1024;
const RANGES_SHOWN = 100;
/** The character that decoding puts in place of invalid bytes. */
const REPLACEMENT = "\ufffd";
const NO_KEY = new Uint8Array(0);

const { range, rangeStream, put, deleteRange, txn } = KVService.methods;

/**
 * Returns JSON fields, each after a comma, or undefined if the request does not belong to the KV
 * service. `path` determines the type of `request`. `mayAbridge`: the first keys are enough.
 */
export function touchedKeys(path: string, request: unknown, mayAbridge: boolean): string | undefined {
  if (isRequestOf(put, path, request)) return `,"writes":[${rangeText(request.key, NO_KEY)}]`;
  if (isRequestOf(range, path, request) || isRequestOf(rangeStream, path, request))
    return readsText(request.key, request.rangeEnd);
  if (isRequestOf(deleteRange, path, request))
    return `,"writes":[${rangeText(request.key, request.rangeEnd)}]`;
  if (isRequestOf(txn, path, request))
    return new TxnKeys(request, mayAbridge ? RANGES_SHOWN : Number.POSITIVE_INFINITY).text;
  return undefined;
}

export function readsText(key: Uint8Array, rangeEnd: Uint8Array): string {
  return `,"reads":[${rangeText(key, rangeEnd)}]`;
}

/** Both branches of a txn count, whichever one ran. Permissions are checked in the same way. */
class TxnKeys {
  private readonly reads: string[] = [];
  private readonly writes: string[] = [];
  private left = 0;
  private readonly rangesMax: number;

  constructor(request: TxnRequest, rangesMax: number) {
    this.rangesMax = rangesMax;
    this.addTxn(request);
  }

  get text(): string {
    const { reads, writes, left } = this;
    const more = left === 0 ? "" : `,"keys_not_shown":${left}`;
    return `,"reads":[${reads.join()}],"writes":[${writes.join()}]${more}`;
  }

  private addTxn({ compare, success, failure }: TxnRequest): void {
    for (const { key, rangeEnd } of compare) this.add(this.reads, key, rangeEnd);
    for (const operations of [success, failure])
      for (const operation of operations) this.addOperation(operation);
  }

  private addOperation(operation: RequestOp): void {
    switch (operation.case) {
      case "requestRange":
        return this.add(this.reads, operation.value.key, operation.value.rangeEnd);
      case "requestPut":
        return this.add(this.writes, operation.value.key, NO_KEY);
      case "requestDeleteRange":
        return this.add(this.writes, operation.value.key, operation.value.rangeEnd);
      case "requestTxn":
        return this.addTxn(operation.value);
      default:
        return;
    }
  }

  private add(to: string[], key: Uint8Array, rangeEnd: Uint8Array): void {
    if (to.length < this.rangesMax) to.push(rangeText(key, rangeEnd));
    else this.left++;
  }
}

function rangeText(key: Uint8Array, rangeEnd: Uint8Array): string {
  const end = rangeEnd.length === 0 ? "" : `,${keyText("range_end", rangeEnd)}`;
  return `{${keyText("key", key)}${end}}`;
}

function keyText(name: string, key: Uint8Array): string {
  if (key.length > KEY_BYTES_SHOWN)
    return `${keyText(name, key.subarray(0, KEY_BYTES_SHOWN))},"${name}_bytes":${key.length}`;
  const text = utf8String(key);
  if (!text.includes(REPLACEMENT)) return `"${name}":${JSON.stringify(text)}`;
  return `"${name}_base64":"${Buffer.from(key).toString("base64")}"`;
}
