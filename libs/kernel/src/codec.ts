import { decode, encode } from 'cborg';

import { SharingTokenizer } from './cbor-tokenizer.ts';
import { SwarmError, errorMessage } from './errors.ts';

/** Maximum nesting depth that {@link decodeCbor} accepts, as a guard against malicious frames. */
const DEPTH_MAX = 64;

const OPTIONS = { rejectDuplicateMapKeys: true, allowUndefined: false, allowBigInt: true } as const;

/**
 * Encodes a JSON-like value (plus `Uint8Array`) as canonical CBOR (RFC 8949 section 4.2). Equal values have equal
 * encodings, so nodes can compare and hash the bytes. `undefined` properties are omitted.
 */
export function encodeCbor(value: unknown): Uint8Array {
  // The library returns a view of Node's buffer pool, which must not be stored or sent to another thread.
  return new Uint8Array(encode(value, { ignoreUndefinedProperties: true }));
}

/**
 * Decodes the output of {@link encodeCbor}. The caller must validate the result.
 * @throws SwarmError `data_loss` if the bytes are not valid CBOR or nest deeper than 64 levels.
 */
export function decodeCbor(bytes: Uint8Array): unknown {
  let value: unknown;
  try {
    // A slice of a `Buffer` would not be a copy.
    const data = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    value = decode(data, { ...OPTIONS, tokenizer: new SharingTokenizer(data, OPTIONS) });
  } catch (error) {
    throw new SwarmError('data_loss', `invalid CBOR: ${errorMessage(error)}`, { cause: error });
  }
  return compact(value, DEPTH_MAX);
}

/** Checks the depth, and shrinks the value, which may be stored for long. The decoder's arrays have space for 17 items. */
function compact(value: unknown, depthLeft: number): unknown {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) {
    return value;
  }
  if (depthLeft === 0) {
    throw new SwarmError('data_loss', `CBOR is nested more than ${String(DEPTH_MAX)} levels deep`);
  }
  if (Array.isArray(value)) {
    return value.map((item) => compact(item, depthLeft - 1));
  }
  const fields = value as Record<string, unknown>;
  for (const key of Object.keys(fields)) {
    fields[key] = compact(fields[key], depthLeft - 1);
  }
  return fields;
}
