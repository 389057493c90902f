import { encodeCbor, sha256Hex } from '@skep/kernel';

import type { StoreEvent } from './apply.ts';
import { KINDS, type Kind } from './objects.ts';
import type { AnyObject, StoreState } from './state.ts';

/** Managers compare only digests of the same version. Versions 1 and 2 left some kinds out. */
const DIGEST_VERSION = 3;

const MODULUS = 2 ** 48;

/**
 * Incremental digest of the entire state. It is the sum of the hashes of all objects (a multiset hash), so the order of
 * changes does not matter. It detects accidental divergence between managers and is not cryptographically secure.
 */
export class StateDigest {
  #low = 0;
  #high = 0;
  /** Objects changed since the last digest, with their value at that time, or undefined if they did not exist. */
  #dirty = new Map<
    string,
    { readonly kind: Kind; readonly id: string; readonly was: AnyObject | undefined }
  >();
  readonly #specHashes = new WeakMap<object, string>();

  markDirty(events: readonly StoreEvent[]): void {
    for (const { kind, id, old } of events) {
      const key = `${kind}/${id}`;
      if (!this.#dirty.has(key)) {
        this.#dirty.set(key, { kind, id, was: old });
      }
    }
  }

  /** Discards the digest and marks every object as dirty. */
  reset(state: StoreState): void {
    this.#low = 0;
    this.#high = 0;
    this.#dirty = new Map();
    for (const kind of KINDS) {
      for (const id of state.tables[kind].keys()) {
        this.#dirty.set(`${kind}/${id}`, { kind, id, was: undefined });
      }
    }
  }

  /** The number of changed objects that {@link value} has yet to hash. */
  get backlog(): number {
    return this.#dirty.size;
  }

  /** Hashes up to `count` objects of the backlog, oldest first. */
  advance(state: StoreState, count: number): void {
    const rest = this.#dirty.size - count;
    for (const [key, { kind, id, was }] of this.#dirty) {
      if (this.#dirty.size <= rest) {
        return;
      }
      const current = state.get(kind, id);
      if (was !== undefined) {
        this.#add(kind, was, -1);
      }
      if (current !== undefined) {
        this.#add(kind, current, 1);
      }
      this.#dirty.delete(key);
    }
  }

  /** Hexadecimal digest of the state at its log index. */
  value(state: StoreState): string {
    this.advance(state, Infinity);
    const { history } = state;
    const tail = sha256Hex(
      encodeCbor([
        state.logIndex,
        [history.length, history.firstId, history.lastId],
        [...state.recent.values()].at(-1) ?? null,
      ]),
    );
    return `${String(DIGEST_VERSION)}.${hex48(this.#high)}${hex48(this.#low)}${tail.slice(0, 16)}`;
  }

  #add(kind: Kind, object: AnyObject, sign: 1 | -1): void {
    const hash = sha256Hex(encodeCbor([kind, this.#withSpecHash(object)]));
    this.#low = (this.#low + sign * Number.parseInt(hash.slice(0, 12), 16) + MODULUS) % MODULUS;
    this.#high = (this.#high + sign * Number.parseInt(hash.slice(12, 24), 16) + MODULUS) % MODULUS;
  }

  /** Replaces the spec with its hash, which is cached because tasks share their spec. */
  #withSpecHash(object: AnyObject): unknown {
    if (!('spec' in object)) {
      return object;
    }
    let hash = this.#specHashes.get(object.spec);
    if (hash === undefined) {
      hash = sha256Hex(encodeCbor(object.spec));
      this.#specHashes.set(object.spec, hash);
    }
    return { ...object, spec: hash };
  }
}

/** Returns the object count and content digest of each table. */
export function digestTables(state: StoreState): Readonly<Record<string, string>> {
  return Object.fromEntries(
    KINDS.map((kind) => {
      const objects = [...state.tables[kind].values()] as AnyObject[];
      objects.sort((a, b) => (a.id < b.id ? -1 : 1));
      const hashes = objects.map((object) => sha256Hex(encodeCbor(object)));
      return [kind, `${String(objects.length)}:${sha256Hex(encodeCbor(hashes)).slice(0, 24)}`];
    }),
  );
}

function hex48(value: number): string {
  return value.toString(16).padStart(12, '0');
}
