import type { EventRecord } from '@skep/model';

import type { Kind, ObjectOf } from '../objects.ts';

/**
 * The state while a migration runs. Objects have the form in which they were stored, which can differ from their type, so
 * a step declares the old fields that it reads. Lists are sorted by ID.
 */
export interface Draft {
  readonly nowMs: number;
  /** Whether the audit log's hash chain is started. */
  readonly hasAuditChain: boolean;
  get<K extends Kind>(kind: K, id: string): ObjectOf[K] | undefined;
  list<K extends Kind>(kind: K): ObjectOf[K][];
  /** Adds or replaces an object. It keeps the times that it has, and gets a new version. */
  put<K extends Kind>(kind: K, object: ObjectOf[K]): void;
  remove(kind: Kind, id: string): void;
  record(event: Pick<EventRecord, 'action' | 'target' | 'message' | 'attributes'>): void;
}

/** One subject of a migration. Every manager runs it at the same log index, so it must be deterministic. */
export interface MigrationStep {
  /** Makes the changes that depend on other objects, and records events. It runs once, before any `convert`. */
  readonly run?: (draft: Draft) => void;
  /**
   * Gives one object the form of the new level, or returns the same object. Until the migration, readers see the state
   * through these functions. A change that today's types require therefore belongs here.
   */
  readonly convert?: { readonly [K in Kind]?: (object: ObjectOf[K]) => ObjectOf[K] };
}

/** Converts the state of the level before `level`. Each manager saves a snapshot afterwards, so no later release replays it. */
export interface Migration {
  readonly level: number;
  readonly steps: readonly MigrationStep[];
}
