/**
 * Base64 in requests: the standard or the URL alphabet, with complete padding or none, and with
 * line breaks.
 */

/**
 * Text with a valid length, padding and character set. Decoding shows whether every character is
 * valid.
 */
export interface Base64Text {
  readonly letters: string;
  /** Size of the decoded bytes. */
  readonly size: number;
}

/**
 * Returns undefined if the text cannot be base64. Because it can be long, it is searched with
 * native methods, not with regular expressions.
 */
export function base64Text(text: string): Base64Text | undefined {
  const isPadded = text.length % 4 === 0;
  const letters = text.includes("\n") || text.includes("\r") ? text.replace(/[\r\n]/g, "") : text;
  if (letters.length % 4 === 1 || (isPadded && letters.length % 4 !== 0)) return undefined;
  const isUrl = letters.includes("-") || letters.includes("_");
  if (isUrl && (letters.includes("+") || letters.includes("/"))) return undefined;
  // The decoder uses only the low byte of a character, which could look like a letter.
  if (Buffer.byteLength(letters) !== letters.length) return undefined;
  return { letters, size: base64Size(letters.length, isPadded ? letters.slice(-2) : "") };
}

/** Size of the decoded bytes. `tail` contains the last two characters, which can be padding. */
export function base64Size(length: number, tail: string): number {
  const padding = tail === "==" ? 2 : tail.endsWith("=") ? 1 : 0;
  return Math.floor(((length - padding) * 3) / 4);
}

/** Returns false if a character is invalid. */
export function writeBase64({ letters, size }: Base64Text, target: Buffer, at: number): boolean {
  return target.write(letters, at, size, "base64") === size;
}
