import type { GenericResource } from '@skep/model';

/** A node's free generic resources, both discrete (a count) and named. */
export class GenericPool {
  readonly #counts = new Map<string, number>();
  readonly #names = new Map<string, Set<string>>();
  /** Holds of named units that were not free. A task shares its units with the prepared task that replaces it. */
  readonly #sharedHolds: string[] = [];

  constructor(resources: readonly GenericResource[] | undefined) {
    resources?.forEach((resource) => this.release([resource]));
  }

  /** Returns the number of free units of a kind. */
  free(kind: string): number {
    return (this.#counts.get(kind) ?? 0) + (this.#names.get(kind)?.size ?? 0);
  }

  canSatisfy(requested: readonly GenericResource[] | undefined): boolean {
    return (requested ?? []).every(
      ({ kind, value }) => typeof value !== 'number' || this.free(kind) >= value,
    );
  }

  /** Claims the requested resources: named units in name order if there are enough, or else a count. */
  claim(requested: readonly GenericResource[] | undefined): GenericResource[] {
    const taken: GenericResource[] = [];
    for (const { kind, value } of requested ?? []) {
      if (typeof value !== 'number' || value === 0) {
        continue;
      }
      const names = firstNames(this.#names.get(kind), value);
      if (names.length === value) {
        taken.push(...names.map((name) => ({ kind, value: name })));
      } else {
        taken.push({ kind, value });
      }
    }
    this.hold(taken);
    return taken;
  }

  /** Marks resources as in use. */
  hold(resources: readonly GenericResource[] | undefined): void {
    for (const { kind, value } of resources ?? []) {
      if (typeof value === 'number') {
        this.#counts.set(kind, (this.#counts.get(kind) ?? 0) - value);
      } else if (this.#names.get(kind)?.delete(value) !== true) {
        this.#sharedHolds.push(`${kind}=${value}`);
      }
    }
  }

  release(resources: readonly GenericResource[] | undefined): void {
    for (const { kind, value } of resources ?? []) {
      if (typeof value === 'number') {
        this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + value);
      } else if (this.#sharedHolds.includes(`${kind}=${value}`)) {
        this.#sharedHolds.splice(this.#sharedHolds.indexOf(`${kind}=${value}`), 1);
      } else {
        const names = this.#names.get(kind) ?? new Set();
        this.#names.set(kind, names.add(value));
      }
    }
  }
}

/** Returns the first `count` names in order. Avoids sorting in the common case of one. */
function firstNames(names: ReadonlySet<string> | undefined, count: number): string[] {
  if (names === undefined || count > 1) {
    return [...(names ?? [])].sort().slice(0, count);
  }
  let first: string | undefined;
  for (const name of names) {
    first = first === undefined || name < first ? name : first;
  }
  return first === undefined ? [] : [first];
}
