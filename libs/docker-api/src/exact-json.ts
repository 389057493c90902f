/** The ES2026 JSON extensions: the source text of a primitive in a reviver, and `JSON.rawJSON`. */
interface ExactJson {
  parse(
    text: string,
    reviver: (key: string, value: unknown, context: { source?: string }) => unknown,
  ): unknown;
  rawJSON(text: string): unknown;
}

const exact = JSON as unknown as ExactJson;
const LONG_INTEGER = /^-?\d{16,20}$/;
const HAS_LONG_INTEGER = /[:[,]\s*-?\d{16}/;
const INT64_MAX = 2n ** 63n - 1n;
const UINT64_MAX = 2n ** 64n - 1n;

/** Parses JSON, returning unsafe integers as `bigint`. @throws SyntaxError. */
export function parseExactJson(text: string): unknown {
  if (!HAS_LONG_INTEGER.test(text)) {
    return JSON.parse(text);
  }
  return exact.parse(text, (_, value, { source }) =>
    typeof value === 'number' &&
    !Number.isSafeInteger(value) &&
    source !== undefined &&
    LONG_INTEGER.test(source)
      ? BigInt(source)
      : value,
  );
}

/** Serializes JSON with all digits of large integers, which `JSON.stringify` rounds. */
export function writeExactJson(value: unknown): string {
  const text = withoutBigints(value);
  return text !== undefined && !HAS_LONG_INTEGER.test(text) ? text : withAllDigits(value);
}

/** The fast path. Returns undefined if the value contains a `bigint`. */
function withoutBigints(value: unknown): string | undefined {
  try {
    return JSON.stringify(value);
  } catch (error) {
    if (error instanceof TypeError) {
      return undefined;
    }
    throw error;
  }
}

function withAllDigits(value: unknown): string {
  return JSON.stringify(value, (_, item: unknown) => {
    if (typeof item === 'bigint') {
      return exact.rawJSON(String(item));
    }
    return typeof item === 'number' && Number.isInteger(item) && !Number.isSafeInteger(item)
      ? exact.rawJSON(String(restoreMaximum(BigInt(item))))
      : item;
  });
}

/** A double rounds the maximum int64 and uint64 up by one. This restores them. */
function restoreMaximum(value: bigint): bigint {
  return value === INT64_MAX + 1n ? INT64_MAX : value === UINT64_MAX + 1n ? UINT64_MAX : value;
}

/**
 * Converts a `bigint` to a number if it fits a Go integer. Otherwise returns it unchanged, so that the schema rejects
 * it.
 */
export function toNumber(value: bigint): number | bigint {
  return value >= -INT64_MAX - 1n && value <= UINT64_MAX ? Number(value) : value;
}
