import { hasSameKeys, indexesOf, type Keys } from './index-keys.ts';
import type { Kind, ObjectOf } from './objects.ts';

/** A single member is stored as a plain string, because most slots have one or two tasks and a Set costs 200 bytes. */
type Members = string | Set<string>;

/** A non-unique index from key to object IDs. */
type Index = Map<string, Members>;

/** The secondary indexes of a state, or of the objects that a transaction has changed. */
export class Indexes {
  readonly #byKind = new Map<Kind, Map<string, Index>>();

  /** Returns the IDs under a key, in the order in which they were added. */
  get(kind: Kind, index: string, key: string): Iterable<string> {
    const members = this.#byKind.get(kind)?.get(index)?.get(key) ?? [];
    return typeof members === 'string' ? [members] : members;
  }

  /** Replaces the keys of an object's previous version with those of the next one. It keeps its position under the others. */
  move(kind: Kind, previous: ObjectOf[Kind] | undefined, next: ObjectOf[Kind] | undefined): void {
    const id = (next ?? previous)?.id;
    if (
      id === undefined ||
      (previous !== undefined && next !== undefined && hasSameKeys(kind, previous, next))
    ) {
      return;
    }
    for (const [name, keysOf] of indexesOf(kind)) {
      const [before, after] = [previous && keysOf(previous), next && keysOf(next)];
      if (before === after) {
        continue;
      }
      const index = this.#index(kind, name);
      listOf(after).forEach((key) => add(index, key, id));
      if (before !== undefined) {
        const kept = new Set(listOf(after));
        listOf(before)
          .filter((key) => !kept.has(key))
          .forEach((key) => remove(index, key, id));
      }
    }
  }

  copyTo(target: Indexes): void {
    for (const [kind, indexes] of this.#byKind) {
      for (const [name, index] of indexes) {
        const copy = target.#index(kind, name);
        index.forEach((members, key) =>
          copy.set(key, typeof members === 'string' ? members : new Set(members)),
        );
      }
    }
  }

  #index(kind: Kind, name: string): Index {
    let indexes = this.#byKind.get(kind);
    if (indexes === undefined) {
      indexes = new Map();
      this.#byKind.set(kind, indexes);
    }
    let index = indexes.get(name);
    if (index === undefined) {
      index = new Map();
      indexes.set(name, index);
    }
    return index;
  }
}

const listOf = (keys: Keys): readonly string[] => (typeof keys === 'string' ? [keys] : (keys ?? []));

function add(index: Index, key: string, id: string): void {
  const members = index.get(key);
  if (members === undefined) {
    index.set(key, id);
  } else if (typeof members !== 'string') {
    members.add(id);
  } else if (members !== id) {
    index.set(key, new Set([members, id]));
  }
}

function remove(index: Index, key: string, id: string): void {
  const members = index.get(key);
  if (members === id || (members instanceof Set && members.delete(id) && members.size === 0)) {
    index.delete(key);
  }
}
