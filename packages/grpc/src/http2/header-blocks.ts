/**
 * Turns HEADERS and CONTINUATION frames into heads; `validate` says what the fields mean. Every
 * block must pass the decoder, wanted or not, because it can change the dynamic table. Only blocks
 * that the cache knows not to change it are skipped.
 *
 * Limits: a block is no longer than the header list it may hold, and it may use only a few frames
 * more than that needs.
 */

import {
  ConnectionError,
  connectionError,
  ErrorCode,
  Flag,
  type Frame,
  INITIAL_HEADER_TABLE_BYTES,
  MAX_FRAME_BYTES,
  readUint31,
} from "./frame.ts";
import { HeaderCache } from "./header-cache.ts";
import { ENDLESS_LIST, HpackDecoder } from "./hpack-decoder.ts";

const CONTINUATION_FRAMES_SPARE = 8;
const PRIORITY_BYTES = 5;
const NO_BYTES = Buffer.alloc(0);

/**
 * Gets name, value, name, value, ... `listBytes`: size of the list as RFC 9113 counts it, with 32
 * extra bytes a field.
 */
export type ValidateFields<Head> = (fields: readonly string[], listBytes: number) => Head;

export class HeaderBlocks<Head extends object> {
  /** The stream of the unfinished block, which only its own CONTINUATION may follow. 0: none. */
  openStreamId = 0;
  /** The HEADERS frame of the present or last block ended its stream. */
  endsStream = false;
  /** That frame named its own stream as the one it depends on. */
  dependsOnItself = false;
  /**
   * Total size of decoded lists since the owner last set this to 0: the work that headers have
   * caused.
   */
  decodedBytes = 0;
  /** The bytes of the last complete block. */
  private bytes: Buffer = NO_BYTES;
  private start = 0;
  private end = 0;
  /** What has arrived of a block in several frames. */
  private collected: Buffer = NO_BYTES;
  private collectedLength = 0;
  private frames = 0;
  private readonly decoder: HpackDecoder;
  private readonly cache = new HeaderCache<Head>();

  constructor(
    private readonly listBytesMax: number,
    private readonly validate: ValidateFields<Head>,
  ) {
    this.decoder = new HpackDecoder(INITIAL_HEADER_TABLE_BYTES, listBytesMax);
  }

  get heldBytes(): number {
    return this.collected.length;
  }

  /** Handles a HEADERS frame. The block is then complete, unless `openStreamId` is set. */
  onHeaders(frame: Frame): ConnectionError | undefined {
    const { streamId, bytes } = frame;
    const whole = frame.stripPadding() && this.stripPriority(frame);
    if (!whole) return connectionError(ErrorCode.PROTOCOL_ERROR, "more padding than payload");
    this.endsStream = frame.has(Flag.END_STREAM);
    if (frame.has(Flag.END_HEADERS)) {
      this.complete(bytes, frame.start, frame.end);
      return undefined;
    }
    this.openStreamId = streamId;
    this.collectedLength = 0;
    this.frames = 0;
    return this.collect(frame);
  }

  /** Skips the priority fields. Only a stream that depends on itself is an error. */
  private stripPriority(frame: Frame): boolean {
    this.dependsOnItself = false;
    if (!frame.has(Flag.PRIORITY)) return true;
    if (frame.length < PRIORITY_BYTES) return false;
    this.dependsOnItself = readUint31(frame.bytes, frame.start) === frame.streamId;
    frame.start += PRIORITY_BYTES;
    return true;
  }

  onContinuation(frame: Frame): ConnectionError | undefined {
    if (this.openStreamId === 0)
      return connectionError(ErrorCode.PROTOCOL_ERROR, "CONTINUATION without HEADERS");
    const violation = this.collect(frame);
    if (violation !== undefined || !frame.has(Flag.END_HEADERS)) return violation;
    this.complete(this.collected, 0, this.collectedLength);
    this.collected = NO_BYTES;
    this.openStreamId = 0;
    return undefined;
  }

  /** The complete block as a head. Undefined if its list is too large: then reject the stream. */
  takeHead(): Head | ConnectionError | undefined {
    const { bytes, start, end } = this;
    const { table } = this.decoder;
    const { generation } = table;
    const known = this.cache.find(generation, bytes, start, end);
    if (known !== undefined) {
      this.bytes = NO_BYTES;
      return known;
    }
    const fields = this.takeFields();
    if (fields === undefined || fields instanceof ConnectionError) return fields;
    const head = this.validate(fields, this.decoder.listBytes);
    if (table.generation === generation) this.cache.add(generation, bytes, start, end, head);
    return head;
  }

  /** The fields of the complete block. Undefined if the list is too large. */
  takeFields(): readonly string[] | ConnectionError | undefined {
    const fields: string[] = [];
    const broken = this.decoder.decode(this.bytes, this.start, this.end, fields);
    this.bytes = NO_BYTES; // do not keep the chunk alive
    this.decodedBytes += this.decoder.listBytes;
    if (broken === ENDLESS_LIST) return connectionError(ErrorCode.ENHANCE_YOUR_CALM, broken);
    if (broken !== undefined) return connectionError(ErrorCode.COMPRESSION_ERROR, broken);
    return this.decoder.tooLarge ? undefined : fields;
  }

  private complete(bytes: Buffer, start: number, end: number): void {
    this.bytes = bytes;
    this.start = start;
    this.end = end;
  }

  private collect({ bytes, start, end }: Frame): ConnectionError | undefined {
    const length = this.collectedLength + end - start;
    const framesMax = this.listBytesMax / MAX_FRAME_BYTES + CONTINUATION_FRAMES_SPARE;
    if (length <= this.listBytesMax) this.frames++;
    if (length > this.listBytesMax || this.frames > framesMax) {
      return connectionError(ErrorCode.ENHANCE_YOUR_CALM, "header block too long");
    }
    if (length > this.collected.length) {
      const larger = Buffer.allocUnsafeSlow(Math.max(length, this.collected.length * 2));
      this.collected.copy(larger, 0, 0, this.collectedLength);
      this.collected = larger;
    }
    bytes.copy(this.collected, this.collectedLength, start, end);
    this.collectedLength = length;
    return undefined;
  }
}
