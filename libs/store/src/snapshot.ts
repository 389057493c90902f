import { SwarmError, decodeCbor, encodeCbor, sha256Hex, type Steps } from '@skep/kernel';
import type { AuditHead, HistoryEntry, Service, Task } from '@skep/model';

import { deepFreeze } from './freeze.ts';
import type { HistoryLog } from './history-log.ts';
import { currentFormOf, formatOfLevel, levelOfFormat, storedFormOf } from './migrations/stored-form.ts';
import { KINDS, isKind, type Kind } from './objects.ts';
import { StoreState, type AnyObject, type RecentEntry } from './state.ts';

/** Maximum number of objects per part, so that a large snapshot can be written incrementally. */
const PART_OBJECTS_MAX = 500;
/** The same for the kinds whose objects can have a megabyte. */
const PART_OBJECTS_MAX_OF: Partial<Record<Kind, number>> = { secret: 8, config: 8, stack: 8, service: 32 };
const CBOR_ARRAY = 0x80;

/** The state at one log index. Objects are immutable, so the store can apply entries while this is encoded. */
export interface StateImage {
  readonly logIndex: number;
  /** Encodes the state lazily, part by part. A part may be empty. The encoding is deterministic. */
  parts(): Iterable<Uint8Array>;
}

/** Captures the state with one shallow copy per table. Encoding is deferred. */
export function captureState(state: StoreState): StateImage {
  const tables = KINDS.map((kind) => ({ kind, objects: [...state.tables[kind].values()] as AnyObject[] }));
  const history = state.history.copy();
  const recent = [...state.recent.values()];
  const { logIndex, auditHead } = state;
  const format = formatOfLevel(state.level);
  return {
    logIndex,
    *parts() {
      yield frame(encodeCbor({ v: format, t: 'head', logIndex, ...(auditHead && { auditHead }) }));
      const specs = new SpecTable();
      for (const { kind, objects } of tables) {
        objects.sort((a, b) => (a.id < b.id ? -1 : 1));
        const count = PART_OBJECTS_MAX_OF[kind] ?? PART_OBJECTS_MAX;
        for (let start = 0; start < objects.length; start += count) {
          const part = objects.slice(start, start + count);
          const packed = part.map((object) => specs.pack(kind, storedFormOf(object)));
          yield frame(encodeCbor({ t: 'table', k: kind, o: packed }));
        }
      }
      yield frame(encodeCbor({ t: 'specs', s: specs.encoded }));
      yield* encodeTail(history, recent);
    },
  };
}

/** The format has the entire history in one frame. Yields empty parts while it encodes that. */
function* encodeTail(history: HistoryLog, recent: readonly RecentEntry[]): Iterable<Uint8Array> {
  // The longest key is last in canonical CBOR. An array header differs from an integer only in its major type.
  const chunks: Uint8Array[] = [
    encodeCbor({ t: 'tail', recent, history: [] }).subarray(0, -1),
    encodeCbor(history.length).map((byte, index) => (index === 0 ? byte | CBOR_ARRAY : byte)),
  ];
  for (const batch of history.batches()) {
    if (batch.length > 0) {
      chunks.push(joinParts(batch.map((entry) => encodeCbor(entry))));
      yield new Uint8Array();
    }
  }
  // Joining the chunks would copy the history twice.
  yield lengthPrefix(chunks.reduce((size, { length }) => size + length, 0));
  yield* chunks;
}

/** Deduplicates task specs by content. */
class SpecTable {
  readonly encoded: Uint8Array[] = [];
  readonly #byIdentity = new WeakMap<object, number>();
  readonly #byContent = new Map<string, number>();

  pack(kind: Kind, object: AnyObject): unknown {
    if (kind !== 'task') {
      return object;
    }
    const { spec, ...rest } = object as Task;
    let index = this.#byIdentity.get(spec);
    if (index === undefined) {
      const bytes = encodeCbor(spec);
      const key = sha256Hex(bytes);
      index = this.#byContent.get(key);
      if (index === undefined) {
        index = this.encoded.length;
        this.encoded.push(bytes);
        this.#byContent.set(key, index);
      }
      this.#byIdentity.set(spec, index);
    }
    return { ...rest, spec: index };
  }
}

function lengthPrefix(length: number): Uint8Array {
  const prefix = new Uint8Array(4);
  new DataView(prefix.buffer).setUint32(0, length);
  return prefix;
}

const frame = (bytes: Uint8Array): Uint8Array => joinParts([lengthPrefix(bytes.byteLength), bytes]);

export function joinParts(parts: Iterable<Uint8Array>): Uint8Array {
  const list = [...parts];
  const joined = new Uint8Array(list.reduce((size, part) => size + part.byteLength, 0));
  let offset = 0;
  for (const part of list) {
    joined.set(part, offset);
    offset += part.byteLength;
  }
  return joined;
}

/**
 * Builds a state from a snapshot, one part per step.
 * @throws SwarmError `data_loss` if it is corrupt, `unimplemented` if its format is newer.
 */
export function* restoreState(bytes: Uint8Array): Steps<StoreState> {
  const state = new StoreState();
  const parts: Readonly<Record<string, unknown>>[] = [];
  for (const part of readParts(bytes)) {
    parts.push(part);
    yield;
  }
  const head = parts[0];
  if (head?.['t'] !== 'head' || typeof head['logIndex'] !== 'number') {
    throw corruptSnapshot('missing header');
  }
  const level = levelOfFormat(head['v']);
  if (level === undefined) {
    throw new SwarmError('unimplemented', `snapshot has format ${String(head['v'])}; upgrade this manager`);
  }
  state.level = level;
  const tail = parts.find((part) => part['t'] === 'tail');
  if (tail === undefined || !Array.isArray(tail['history']) || !Array.isArray(tail['recent'])) {
    throw corruptSnapshot('unexpected end of data');
  }
  const specs = decodeSpecs(parts.find((part) => part['t'] === 'specs'));
  state.logIndex = head['logIndex'];
  state.auditHead = head['auditHead'] as AuditHead | undefined;
  for (const part of parts) {
    if (part['t'] === 'table' && Array.isArray(part['o'])) {
      restoreTable(state, part['k'], part['o'], specs);
      yield;
    }
  }
  for (let start = 0; start < tail['history'].length; start += PART_OBJECTS_MAX) {
    state.history.append(
      deepFreeze(tail['history'].slice(start, start + PART_OBJECTS_MAX) as HistoryEntry[]),
    );
    yield;
  }
  (tail['recent'] as RecentEntry[]).forEach((entry) => state.remember(entry));
  return state;
}

function restoreTable(state: StoreState, kind: unknown, objects: unknown[], specs: unknown[]): void {
  if (typeof kind !== 'string' || !isKind(kind)) {
    throw new SwarmError(
      'unimplemented',
      `snapshot has objects of the unknown kind ${String(kind)}; upgrade this manager`,
    );
  }
  for (const packed of objects) {
    const object = packed as AnyObject;
    if (kind === 'task') {
      const task = object as Task;
      const index = (packed as { readonly spec: number }).spec;
      const spec = specs[index];
      if (spec === undefined) {
        throw corruptSnapshot(`task ${object.id} has no spec`);
      }
      task.spec = spec as Task['spec'];
      state.internTask(task);
      // Later tasks with this spec then share the service's object without a deep comparison.
      specs[index] = task.spec;
    } else if (kind === 'service') {
      state.internService(object as Service);
    }
    const current = currentFormOf(state.level, kind, deepFreeze(object));
    state.acquireClaims(kind, undefined, current);
    state.replace(kind, object.id, current);
  }
}

function decodeSpecs(part: Readonly<Record<string, unknown>> | undefined): unknown[] {
  if (part === undefined || !Array.isArray(part['s'])) {
    throw corruptSnapshot('missing task specs');
  }
  return (part['s'] as Uint8Array[]).map((bytes) => deepFreeze(decodeCbor(bytes)));
}

function* readParts(bytes: Uint8Array): Iterable<Readonly<Record<string, unknown>>> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let offset = 0;
  while (offset < bytes.byteLength) {
    const size = offset + 4 <= bytes.byteLength ? view.getUint32(offset) : Number.POSITIVE_INFINITY;
    if (offset + 4 + size > bytes.byteLength) {
      throw corruptSnapshot('a section is truncated');
    }
    yield decodeCbor(bytes.subarray(offset + 4, offset + 4 + size)) as Readonly<Record<string, unknown>>;
    offset += 4 + size;
  }
}

function corruptSnapshot(what: string): SwarmError {
  return new SwarmError('data_loss', `snapshot is corrupt: ${what}`);
}
