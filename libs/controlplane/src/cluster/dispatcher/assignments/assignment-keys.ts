import type { AssignmentKind } from '@skep/wire';

/** IDs by kind. */
export class Keys {
  readonly #ids = new Map<AssignmentKind, Set<string>>();

  add(kind: AssignmentKind, id: string): void {
    const ids = this.#ids.get(kind);
    if (ids === undefined) {
      this.#ids.set(kind, new Set([id]));
    } else {
      ids.add(id);
    }
  }

  of(kind: AssignmentKind): Iterable<string> {
    return this.#ids.get(kind) ?? [];
  }
}
