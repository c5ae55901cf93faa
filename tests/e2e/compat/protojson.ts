/**
 * Go's protobuf library varies its white space with a hash of the executable. Some builds of
 * upstream put a space after each comma in JSON, and a no-break space after `proto:` in errors.
 * These functions turn a response of such a build into that of the others.
 */

export function normalizeJson(json: string): string {
  return json
    .replace(/"(?:[^"\\]|\\.)*"|, /g, (token) => (token === ", " ? "," : token))
    .replace(/proto:\u00c2?\u00a0/g, "proto: ");
}

/** For raw HTTP/1 responses in Latin-1. Adjusts `Content-Length` and chunk sizes. */
export function normalizeHttp(responses: string): string {
  const saved = (json: string) => json.length - normalizeJson(json).length;
  return responses
    .replace(/(?<=Content-Length: )\d+(?=\r\n(?:.+\r\n)*\r\n(\{.*\}))/g, (size, json) =>
      String(Number(size) - saved(json)),
    )
    .replace(/^[\da-f]+(?=\r\n(\{.*\}))/gm, (size, json) =>
      (Number.parseInt(size, 16) - saved(json)).toString(16),
    )
    .replace(/^\{.*\}/gm, normalizeJson);
}
