import { errorMessage } from '@skep/kernel';
import type { Task } from '@skep/model';
import {
  expireLease,
  expiryDelayMs,
  extendLeases,
  hasExtendedLeases,
  hasUnknownLeases,
  isLeaseHolder,
  setUnknownLeases,
} from '@skep/orchestrator';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';
import type { LeaseRequest, LeaseResponse } from '@skep/wire';

import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';

/** The session that has sent a request. */
export interface LeaseClient {
  readonly nodeId: string;
  readonly epoch: number;
  post(response: LeaseResponse): void;
}

export interface LeaseCall {
  readonly session: LeaseClient;
  readonly request: LeaseRequest;
}

export interface LeasePorts extends ControllerPorts, ChangesState {
  readonly newId: () => string;
  /** The members of the Raft group. */
  managers(): readonly { readonly nodeId: string }[];
  raftTerm(): number;
  /** Resolves when this manager has applied all that a quorum had committed at the time of the call (ReadIndex). */
  confirmLeadership(): Promise<void>;
  onRequest(callback: (call: LeaseCall) => void): () => void;
  onApplied(callback: (applied: AppliedEntry) => void): () => void;
}

const EXPIRIES_PER_ENTRY_MAX = 100;
const PENDING_PER_NODE_MAX = 16;

/**
 * Grants the leases of tasks, and records that a task has stopped once its lease has expired. Grants are only in memory:
 * a new leader assumes that its predecessor renewed every lease at the last moment.
 */
export class LeaseController implements Controller {
  readonly #ports: LeasePorts;
  readonly #term: Term;
  readonly #raftTerm: number;
  /** For each lease holder, a monotonic time that is not before its node sent the last granted request. */
  readonly #renewedAtMs = new Map<string, number>();
  /** The tasks whose expiry is decided, but not committed yet. They get no more grants. */
  readonly #expiring = new Set<string>();
  readonly #pendingByNode = new Map<string, number>();
  readonly #unsubscribe: readonly (() => void)[];
  #unknownSinceMs: number | undefined;

  constructor(ports: LeasePorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
    this.#raftTerm = ports.raftTerm();
    ports.view((tx) => tx.list('task').forEach((task) => this.#track(task.id, task)));
    this.#unsubscribe = [
      ports.onApplied((applied) => this.#onApplied(applied)),
      ports.onRequest((call) => void this.#serve(call)),
    ];
  }

  stop(): void {
    this.#unsubscribe.forEach((unsubscribe) => unsubscribe());
  }

  async reconcile(): Promise<number | undefined> {
    const nowMs = this.#ports.clock.monotonicMs();
    const hasUnknown = this.#ports.view(hasUnknownLeases);
    this.#unknownSinceMs = hasUnknown ? (this.#unknownSinceMs ?? nowMs) : undefined;
    const unknownEndMs = (this.#unknownSinceMs ?? Infinity) + expiryDelayMs('extended');
    const nextMs = Math.min(
      this.#ports.view((tx) => this.#markExpired(tx, nowMs)),
      unknownEndMs,
    );
    if (this.#expiring.size > 0) {
      const taskIds = [...this.#expiring].slice(0, EXPIRIES_PER_ENTRY_MAX);
      await this.#write((tx) => taskIds.forEach((taskId) => expireLease(tx, taskId)));
      return 0;
    }
    if (nowMs >= unknownEndMs) {
      await this.#write((tx) => setUnknownLeases(tx, false));
      return 0;
    }
    return nextMs === Infinity ? undefined : Math.ceil(nextMs - nowMs);
  }

  /** Returns when the next lease expires. */
  #markExpired(tx: ReadTx, nowMs: number): number {
    let nextMs = Infinity;
    for (const [taskId, renewedAtMs] of this.#renewedAtMs) {
      const node = tx.get('node', tx.get('task', taskId)?.nodeId ?? '');
      // The record of an extension may have been lost, or removed with its node.
      const isExtended = node === undefined || hasExtendedLeases(node) || hasUnknownLeases(tx);
      const expiryMs = renewedAtMs + expiryDelayMs(isExtended ? 'extended' : 'normal');
      if (nowMs >= expiryMs) {
        this.#expiring.add(taskId);
      } else {
        nextMs = Math.min(nextMs, expiryMs);
      }
    }
    return nextMs;
  }

  #track(taskId: string, task: Task | undefined): void {
    if (task === undefined || !isLeaseHolder(task)) {
      this.#renewedAtMs.delete(taskId);
      this.#expiring.delete(taskId);
    } else if (!this.#renewedAtMs.has(taskId)) {
      this.#renewedAtMs.set(taskId, this.#ports.clock.monotonicMs());
      this.#term.wake(expiryDelayMs('normal'));
    }
  }

  #onApplied({ events }: AppliedEntry): void {
    for (const event of events) {
      if (event.kind === 'task') {
        this.#track(event.id, event.new);
      } else if (event.kind === 'node' && hasExtendedLeases(event.old) && !hasExtendedLeases(event.new)) {
        // The node has shortened its leases to the normal duration, just before it opened this session.
        this.#renew(this.#ports.view((tx) => tx.tasksByNode(event.id).map(({ id }) => id)));
        this.#term.wake();
      } else if (event.kind === 'cluster' && event.new?.hasUnknownLeases === true) {
        this.#term.wake();
      }
    }
  }

  /** Returns the tasks whose lease was renewed. */
  #renew(taskIds: readonly string[]): string[] {
    const renewed = taskIds.filter((id) => this.#renewedAtMs.has(id) && !this.#expiring.has(id));
    renewed.forEach((id) => this.#renewedAtMs.set(id, this.#ports.clock.monotonicMs()));
    return renewed;
  }

  async #serve({ session, request }: LeaseCall): Promise<void> {
    const { nodeId, epoch } = session;
    const pending = this.#pendingByNode.get(nodeId) ?? 0;
    if (pending >= PENDING_PER_NODE_MAX) {
      return;
    }
    this.#pendingByNode.set(nodeId, pending + 1);
    try {
      if (request.isExtended) {
        await this.#write((tx) => extendLeases(tx, nodeId, epoch));
      }
      await this.#ports.confirmLeadership();
      // A deposed leader has applied an entry of its successor by now, which has ended this term.
      this.#term.signal.throwIfAborted();
      session.post(this.#ports.view((tx) => this.#grant(tx, nodeId, request)));
    } catch (error) {
      this.#ports.log.debug({ nodeId, err: errorMessage(error) }, 'failed to renew the leases of a node');
    } finally {
      this.#pendingByNode.set(nodeId, (this.#pendingByNode.get(nodeId) ?? 1) - 1);
    }
  }

  #grant(tx: ReadTx, nodeId: string, { sentAtMs, taskIds, isExtended }: LeaseRequest): LeaseResponse {
    const granted = new Set(this.#renew(taskIds.filter((id) => tx.get('task', id)?.nodeId === nodeId)));
    return {
      t: 'leases',
      sentAtMs,
      granted: [...granted],
      refused: taskIds.filter((id) => !granted.has(id)),
      isExtended: isExtended && hasExtendedLeases(tx.get('node', nodeId)),
      mayStart: !hasUnknownLeases(tx) && !this.#isRecovering(tx),
    };
  }

  /** Whether a restore or a forced new cluster has yet to demote the lost managers, and to record the unknown leases. */
  #isRecovering(tx: ReadTx): boolean {
    const [only, ...others] = this.#ports.managers();
    return (
      others.length === 0 &&
      tx.list('node').some(({ id, spec }) => spec.role === 'manager' && id !== only?.nodeId)
    );
  }

  /** Writes only in this term. In a later one, another leader may have renewed the leases in the meantime. */
  async #write(change: (tx: WriteTx) => void): Promise<void> {
    await this.#ports.update({ ...leaderContext(this.#ports), term: this.#raftTerm }, change);
  }
}
