import { decode } from 'cborg';

import { CborWriter } from './cbor-writer.ts';
import { SwarmError, errorMessage } from './errors.ts';

/** Maximum nesting depth that {@link decodeCbor} accepts, as a guard against malicious frames. */
const DEPTH_MAX = 64;

let writer: CborWriter | undefined;

/**
 * Encodes a JSON-like value (plus `Uint8Array`) as canonical CBOR (RFC 8949 section 4.2). Equal values have equal
 * encodings, so nodes can compare and hash the bytes. `undefined` properties are omitted.
 */
export function encodeCbor(value: unknown): Uint8Array {
  writer ??= new CborWriter();
  return writer.encode(value);
}

/**
 * Decodes the output of {@link encodeCbor}. The caller must validate the result.
 * @throws SwarmError `data_loss` if the bytes are not valid CBOR or nest deeper than 64 levels.
 */
export function decodeCbor(bytes: Uint8Array): unknown {
  let value: unknown;
  try {
    value = decode(bytes, { rejectDuplicateMapKeys: true, allowUndefined: false });
  } catch (error) {
    throw new SwarmError('data_loss', `invalid CBOR: ${errorMessage(error)}`, { cause: error });
  }
  if (depthExceeds(value, DEPTH_MAX)) {
    throw new SwarmError('data_loss', `CBOR is nested more than ${String(DEPTH_MAX)} levels deep`);
  }
  return value;
}

function depthExceeds(value: unknown, depthLeft: number): boolean {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) {
    return false;
  }
  if (depthLeft === 0) {
    return true;
  }
  const children: unknown[] = Array.isArray(value) ? value : Object.values(value);
  return children.some((child) => depthExceeds(child, depthLeft - 1));
}
