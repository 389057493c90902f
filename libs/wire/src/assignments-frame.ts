import { SwarmError, decodeCbor, encodeCbor } from '@skep/kernel';

import { Assignments, type AssignmentChange, type AssignmentsPart } from './assignments.ts';
import { parseMessage } from './frame.ts';

const KEYS = {
  t: encodeCbor('t'),
  kind: encodeCbor('assignments'),
  mode: encodeCbor('mode'),
  changes: encodeCbor('changes'),
  retained: encodeCbor('retained'),
  appliesTo: encodeCbor('appliesTo'),
  resultsIn: encodeCbor('resultsIn'),
} as const;

const MAP_OF = 0xa0;
const ARRAY_OF = 0x80;
/** Bounds the memory that one update can take on an agent. */
const UPDATE_BYTES_MAX = 2 ** 30;

/**
 * Encodes an update lazily. Up to `partBytes`, the result is one frame with the same bytes as from `encodeFrame`. A larger
 * update is split into parts. `encode` can cache a change that goes to many nodes.
 */
export function* encodeAssignments(
  update: Omit<Assignments, 't'>,
  encode: (change: AssignmentChange) => Uint8Array,
  partBytes: number,
): Generator<Uint8Array, void> {
  let chunks: Uint8Array[] = [];
  let freeBytes = partBytes;
  let isSplit = false;
  for (let chunk of chunksOf(update, encode)) {
    while (chunk.length > freeBytes) {
      yield encodePart([...chunks, chunk.subarray(0, freeBytes)], false);
      chunk = chunk.subarray(freeBytes);
      chunks = [];
      freeBytes = partBytes;
      isSplit = true;
    }
    chunks.push(chunk);
    freeBytes -= chunk.length;
  }
  yield isSplit ? encodePart(chunks, true) : concat(chunks);
}

/** Joins the parts of updates, so that each is applied atomically. Use one instance per connection. */
export class AssignmentsAssembler {
  readonly #chunks: Uint8Array[] = [];
  #bytes = 0;

  /** Returns the update after its last part. @throws SwarmError `invalid_argument` if the update is invalid or too large. */
  add({ data, isLast }: AssignmentsPart): Assignments | undefined {
    if (this.#bytes + data.length > UPDATE_BYTES_MAX) {
      throw new SwarmError('invalid_argument', 'the assignments of this node exceed 1 GiB');
    }
    this.#bytes = isLast ? 0 : this.#bytes + data.length;
    this.#chunks.push(data);
    return isLast ? parseMessage(Assignments, decodeCbor(concat(this.#chunks.splice(0)))) : undefined;
  }
}

function encodePart(chunks: readonly Uint8Array[], isLast: boolean): Uint8Array {
  return encodeCbor({ t: 'assignmentsPart', data: concat(chunks), isLast } satisfies AssignmentsPart);
}

function* chunksOf(
  { mode, appliesTo, resultsIn, retained, changes }: Omit<Assignments, 't'>,
  encode: (change: AssignmentChange) => Uint8Array,
): Generator<Uint8Array, void> {
  yield Uint8Array.of(MAP_OF + 4 + Number(appliesTo !== undefined) + Number(retained !== undefined));
  yield* [KEYS.t, KEYS.kind, KEYS.mode, encodeCbor(mode), KEYS.changes, arrayHeader(changes.length)];
  for (const change of changes) {
    yield encode(change);
  }
  if (retained !== undefined) {
    yield* [KEYS.retained, encodeCbor(retained)];
  }
  if (appliesTo !== undefined) {
    yield* [KEYS.appliesTo, encodeCbor(appliesTo)];
  }
  yield* [KEYS.resultsIn, encodeCbor(resultsIn)];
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

function concat(chunks: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(chunks.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, offset);
    offset += chunk.length;
  }
  return bytes;
}
