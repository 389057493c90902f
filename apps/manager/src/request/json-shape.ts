/** Maximum nesting depth of a body. Specs have about ten levels. */
const DEPTH_MAX = 64;
/** Maximum number of values in a body. Validation allocates an issue for each invalid one. */
const VALUES_MAX = 50_000;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const OPENING: ReadonlySet<number> = new Set([0x5b, 0x7b]);
const CLOSING: ReadonlySet<number> = new Set([0x5d, 0x7d]);

/** Checks the depth and value count of UTF-8 JSON before it is parsed. Returns the problem, if any. */
export function shapeProblem(json: Uint8Array): string | undefined {
  let depth = 0;
  let values = 1;
  let isInString = false;
  for (let index = 0; index < json.length; index += 1) {
    const byte = json[index] ?? 0;
    if (isInString) {
      if (byte === BACKSLASH) {
        index += 1;
      } else if (byte === QUOTE) {
        isInString = false;
      }
    } else if (byte === QUOTE) {
      isInString = true;
    } else if (byte === COMMA) {
      values += 1;
    } else if (OPENING.has(byte)) {
      depth += 1;
      if (depth > DEPTH_MAX) {
        return `the request body is nested too deeply; the limit is ${String(DEPTH_MAX)} levels`;
      }
    } else if (CLOSING.has(byte)) {
      depth -= 1;
    }
  }
  return values > VALUES_MAX
    ? `the request body has ${String(values)} values; the limit is ${String(VALUES_MAX)}`
    : undefined;
}
