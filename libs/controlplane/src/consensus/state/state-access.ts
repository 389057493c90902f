import type { Clock } from '@skep/kernel';
import type { Actor, AuditRecord, EventRecord } from '@skep/model';
import { admit } from '@skep/orchestrator/admin/projects/quota';
import type { ReadTx, WriteTx, Subscription, WatchOptions } from '@skep/store';
import type { ManagerAddress } from '@skep/wire';

import { auditChanges } from './audit-changes.ts';
import { identityOf, signInIdentityOf, type Authentication } from './audit-identity.ts';

/** An {@link AuditRecord} without the fields that the update fills in. */
export interface AuditDraft extends Omit<AuditRecord, 'type' | 'atMs' | 'actor' | 'requestId' | 'outcome'> {
  /** Defaults to `ok`. */
  readonly outcome?: AuditRecord['outcome'];
}

/** An event. It gets the timestamp of the update. */
export type EventDraft = Omit<EventRecord, 'type' | 'atMs'>;

/** The actor of an update, and the history records that are committed in the same Raft entry. */
export interface UpdateContext<T> {
  readonly actor: Actor;
  /** Names the person and the credential in the audit entry. */
  readonly principal?: Authentication | undefined;
  readonly requestId: string;
  /** The function form receives the update's return value, such as the ID of a created object. */
  readonly audit?: AuditDraft | ((value: T) => AuditDraft | undefined);
  readonly events?: readonly EventDraft[] | ((value: T) => readonly EventDraft[]);
  /** How long each attempt waits for a quorum, and how long a conflicting update is retried. Defaults to 10 s. */
  readonly timeoutMs?: number;
  /**
   * Such updates run one at a time. No precondition detects that two of them take the same capacity, or bind a new volume to
   * different nodes.
   */
  readonly placesTasks?: boolean;
  /** The only Raft term in which `update` may propose the change. */
  readonly term?: number;
}

export interface UpdateResult<T> {
  readonly value: T;
  /** The Raft index of the change. It is visible on every manager that has applied this index. */
  readonly rev: number;
}

export interface ReadsState {
  /** Reads this manager's applied state. `fn` is synchronous and must not retain `tx`. */
  view<T>(fn: (tx: ReadTx) => T): T;
}

export interface WatchesState {
  /** Subscribes to newly applied entries. A reader that falls too far behind must resync. See {@link Subscription}. */
  watch(options?: WatchOptions): Subscription;
}

export interface ChangesState extends ReadsState {
  /**
   * Runs `fn` on the leader's latest state, commits its writes in one Raft entry, and resolves when they are applied
   * locally. `fn` runs immediately unless it places tasks, and again after a conflict, so it must have no side effects
   * outside `tx`. If it throws, nothing is written.
   * If leadership is lost and the outcome is unknown, the error is `unavailable`.
   * @throws SwarmError `not_leader` (details.leaderAddr, details.leaderApiUrl), `unavailable` without a quorum.
   */
  update<T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T): Promise<UpdateResult<T>>;
}

/** State access for the leader's duties. */
export interface ChangesStateInBatches extends ChangesState {
  /** Like `update`, but uses as many entries as needed and drops those that conflict. */
  updateInBatches<T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T): Promise<UpdateResult<T>>;
}

/** The dependencies that all control plane components share. */
export interface ComponentPorts extends ChangesStateInBatches {
  readonly clock: Clock;
  readonly newId: () => string;
  managers(): readonly ManagerAddress[];
  leaderAddr(): string | undefined;
  isLeader(): boolean;
}

/** The context of a change that the leader makes without a request. */
export function leaderContext<T>(
  { newId }: { readonly newId: () => string },
  events: NonNullable<UpdateContext<T>['events']> = [],
): UpdateContext<T> {
  return { actor: { name: 'system', from: 'leader', via: 'system' }, requestId: newId(), events };
}

/** Extends a change so that it also records the audit entry and the events of its context. */
export function withHistory<T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T): (tx: WriteTx) => T {
  const { actor, principal, requestId, audit, events = [] } = context;
  return (tx) => {
    // The change may remove the user or the token.
    const identity = audit && principal && identityOf(tx, principal);
    const value = fn(tx);
    const draft = typeof audit === 'function' ? audit(value) : audit;
    if (draft !== undefined) {
      tx.record({
        ...draft,
        ...(identity ?? signInIdentityOf(tx)),
        ...auditChanges(tx),
        type: 'audit',
        atMs: tx.nowMs,
        actor,
        requestId,
        outcome: draft.outcome ?? 'ok',
      });
    }
    for (const event of typeof events === 'function' ? events(value) : events) {
      tx.record({ ...event, type: 'event', atMs: tx.nowMs });
    }
    return value;
  };
}

/**
 * Extends a change with the admission by the quotas of projects. Every `update` has it, so no request or controller can
 * omit it. The control loops use `updateInBatches`, and only carry out what was admitted.
 */
export function withAdmission<T>(fn: (tx: WriteTx) => T): (tx: WriteTx) => T {
  return (tx) => {
    const value = fn(tx);
    admit(tx);
    return value;
  };
}
