import type { EventRecord } from '@skep/model';

import { KINDS, type Kind, type ObjectOf } from '../objects.ts';
import type { AnyObject } from '../state.ts';
import type { Draft, Migration } from './migration.ts';
import { convertOnce } from './stored-form.ts';

/** A draft in memory. It collects the result of the migrations that run on it. */
export class StateDraft implements Draft {
  readonly nowMs: number;
  readonly hasAuditChain: boolean;
  readonly events: EventRecord[] = [];
  readonly #tables: Readonly<Record<Kind, Map<string, AnyObject>>>;

  constructor(
    objectsOf: (kind: Kind) => readonly AnyObject[],
    facts: Pick<Draft, 'nowMs' | 'hasAuditChain'>,
  ) {
    this.nowMs = facts.nowMs;
    this.hasAuditChain = facts.hasAuditChain;
    const tables = KINDS.map((kind) => [kind, new Map(objectsOf(kind).map((each) => [each.id, each]))]);
    this.#tables = Object.fromEntries(tables) as Record<Kind, Map<string, AnyObject>>;
  }

  get<K extends Kind>(kind: K, id: string): ObjectOf[K] | undefined {
    return this.#tables[kind].get(id) as ObjectOf[K] | undefined;
  }

  list<K extends Kind>(kind: K): ObjectOf[K][] {
    return [...this.#tables[kind].values()].sort((a, b) => (a.id < b.id ? -1 : 1)) as ObjectOf[K][];
  }

  put<K extends Kind>(kind: K, object: ObjectOf[K]): void {
    this.#tables[kind].set(object.id, object);
  }

  remove(kind: Kind, id: string): void {
    this.#tables[kind].delete(id);
  }

  record(event: Parameters<Draft['record']>[0]): void {
    this.events.push({ type: 'event', atMs: this.nowMs, severity: 'info', ...event });
  }

  migrate(migration: Migration): void {
    migration.steps.forEach((step) => step.run?.(this));
    for (const kind of KINDS) {
      this.#tables[kind].forEach((object) => this.put(kind, convertOnce(migration, kind, object)));
    }
  }
}
