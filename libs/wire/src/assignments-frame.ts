import { encodeCbor } from '@skep/kernel';

import type { Assignments } from './assignments.ts';

const KEYS = {
  t: encodeCbor('t'),
  kind: encodeCbor('assignments'),
  mode: encodeCbor('mode'),
  changes: encodeCbor('changes'),
  appliesTo: encodeCbor('appliesTo'),
  resultsIn: encodeCbor('resultsIn'),
} as const;

const MAP_OF = 0xa0;
const ARRAY_OF = 0x80;

/**
 * Builds an assignments frame from pre-encoded changes. The bytes equal those of `encodeFrame`. A change that goes to
 * many nodes is therefore encoded only once.
 */
export function encodeAssignments(
  { mode, appliesTo, resultsIn }: Omit<Assignments, 't' | 'changes'>,
  changes: readonly Uint8Array[],
): Uint8Array {
  const parts: Uint8Array[] = [
    Uint8Array.of(MAP_OF + (appliesTo === undefined ? 4 : 5)),
    KEYS.t,
    KEYS.kind,
    KEYS.mode,
    encodeCbor(mode),
    KEYS.changes,
    arrayHeader(changes.length),
  ];
  const trailer = [
    ...(appliesTo === undefined ? [] : [KEYS.appliesTo, encodeCbor(appliesTo)]),
    KEYS.resultsIn,
    encodeCbor(resultsIn),
  ];
  return concat([parts, changes, trailer]);
}

/** Encodes the header of a CBOR array (RFC 8949, section 3). */
function arrayHeader(count: number): Uint8Array {
  if (count < 24) {
    return Uint8Array.of(ARRAY_OF + count);
  }
  const size = count < 0x100 ? 1 : count < 0x1_0000 ? 2 : 4;
  const head = new Uint8Array(1 + size);
  head[0] = ARRAY_OF + 24 + Math.log2(size);
  for (let index = 0; index < size; index += 1) {
    head[size - index] = (count >>> (8 * index)) & 0xff;
  }
  return head;
}

function concat(lists: readonly (readonly Uint8Array[])[]): Uint8Array {
  let length = 0;
  for (const list of lists) {
    for (const part of list) {
      length += part.length;
    }
  }
  const bytes = new Uint8Array(length);
  let offset = 0;
  for (const list of lists) {
    for (const part of list) {
      bytes.set(part, offset);
      offset += part.length;
    }
  }
  return bytes;
}
