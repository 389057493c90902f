import type { IndexOf, IndexedKind } from './index-keys.ts';
import { Indexes } from './indexes.ts';
import type { Kind, ObjectOf } from './objects.ts';
import { ReadQueries } from './read-view.ts';
import type { AnyObject, StoreState } from './state.ts';
import type { Owner } from './tx.ts';

/** The version of an object that a view shows instead of the stored one. Undefined hides the object. */
export interface Override {
  readonly next: AnyObject | undefined;
}

/** A view of a state in which some objects and claims are replaced. */
export abstract class LayeredView<O extends Override> extends ReadQueries {
  protected state: StoreState;
  /** The index entries of the replacing objects. */
  protected readonly indexes = new Indexes();
  protected readonly claims = new Map<string, Owner | undefined>();
  readonly #overrides = new Map<Kind, Map<string, O>>();

  constructor(state: StoreState) {
    super();
    this.state = state;
  }

  get<K extends Kind>(kind: K, id: string): ObjectOf[K] | undefined {
    const override = this.overridesOf(kind)?.get(id);
    return override === undefined
      ? this.state.tables[kind].get(id)
      : (override.next as ObjectOf[K] | undefined);
  }

  list<K extends Kind>(kind: K): ObjectOf[K][] {
    const overrides = this.overridesOf(kind);
    const objects: ObjectOf[K][] = [];
    for (const object of this.state.tables[kind].values()) {
      if (overrides?.has(object.id) !== true) {
        objects.push(object);
      }
    }
    for (const { next } of overrides?.values() ?? []) {
      if (next !== undefined) {
        objects.push(next as ObjectOf[K]);
      }
    }
    return objects;
  }

  protected overridesOf(kind: Kind): ReadonlyMap<string, O> | undefined {
    return this.#overrides.get(kind);
  }

  /** Adds the first override of an object. */
  protected addOverride(kind: Kind, id: string, override: O): void {
    this.#overrides.set(kind, (this.#overrides.get(kind) ?? new Map<string, O>()).set(id, override));
    this.indexes.move(kind, undefined, override.next);
  }

  protected scan<K extends IndexedKind>(
    kind: K,
    index: IndexOf<K>,
    key: string,
    visit: (object: ObjectOf[K]) => boolean,
  ): boolean {
    const table = this.state.tables[kind];
    const overrides = this.overridesOf(kind);
    for (const id of this.state.indexes.get(kind, index, key)) {
      const object = overrides?.has(id) === true ? undefined : table.get(id);
      if (object !== undefined && visit(object)) {
        return true;
      }
    }
    for (const id of this.indexes.get(kind, index, key)) {
      const object = overrides?.get(id)?.next;
      if (object !== undefined && visit(object as ObjectOf[K])) {
        return true;
      }
    }
    return false;
  }

  protected ownerOf(claim: string): Owner | undefined {
    return this.claims.has(claim) ? this.claims.get(claim) : this.state.claims.get(claim);
  }
}
