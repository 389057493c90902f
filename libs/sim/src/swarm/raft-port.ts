import {
  PendingProposals,
  lostProposalError,
  staleTermError,
  type CommittedBatch,
  type RaftStatus,
  type ReplicationPort,
} from '@skep/controlplane/parts';
import { SwarmError } from '@skep/kernel';
import type { Entry, RaftNode, Snapshot } from '@skep/raft';

import type { SimProcess } from '../core/sim-process.ts';

/** Ticks without leadership after which pending proposals are in doubt. Equals two election timeouts. */
const LOST_TICKS = 20;
const READ_TIMEOUT_MS = 10_000;

interface Waiter {
  readonly resolve: (result: { readonly logIndex: number }) => void;
  readonly reject: (error: unknown) => void;
}

/** Connects a replica to a simulated Raft member: submits proposals and delivers committed entries. */
export class RaftPort implements ReplicationPort {
  readonly #process: SimProcess;
  readonly #pump: () => void;
  readonly #pending = new PendingProposals();
  readonly #waiting = new Map<number, Waiter>();
  readonly #reads = new Map<number, { readonly resolve: () => void; logIndex: number }>();
  #node: RaftNode | undefined;
  #appliedIndex = 0;
  #nextId = 1;
  #ticksWithoutLeadership = 0;
  #onCommitted: (batch: CommittedBatch) => void = () => undefined;

  constructor(process: SimProcess, pump: () => void) {
    this.#process = process;
    this.#pump = pump;
  }

  propose(
    data: Uint8Array,
    options: { readonly timeoutMs: number; readonly term?: number | undefined },
  ): Promise<{ readonly logIndex: number }> {
    if (options.term !== undefined && options.term !== this.#node?.term) {
      return Promise.reject(staleTermError());
    }
    const proposed = this.#node?.proposeBatch([data]);
    if (proposed?.ok !== true) {
      return Promise.reject(proposed?.error ?? new SwarmError('unavailable', 'this manager is not up'));
    }
    const id = this.#nextId;
    this.#nextId += 1;
    this.#pending.add(id, 1, proposed.value);
    this.#process.post(0, this.#pump);
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
      this.#process.after(options.timeoutMs, () => {
        this.#reject([id], new SwarmError('deadline_exceeded', 'the change was not confirmed in time'));
      });
    });
  }

  /** Resolves when all entries that were committed before the call are applied (ReadIndex). A lost read times out. */
  catchUp(): Promise<void> {
    const context = this.#nextId;
    this.#nextId += 1;
    this.#node?.readIndex(context);
    this.#process.post(0, this.#pump);
    return new Promise((resolve, reject) => {
      this.#reads.set(context, { resolve, logIndex: Infinity });
      this.#process.after(READ_TIMEOUT_MS, () => {
        this.#reads.delete(context);
        reject(new SwarmError('unavailable', 'the cluster has no leader with a quorum'));
      });
    });
  }

  onRead(context: number, logIndex: number): void {
    const read = this.#reads.get(context);
    if (read !== undefined) {
      read.logIndex = logIndex;
    }
  }

  onCommitted(callback: (batch: CommittedBatch) => void): void {
    this.#onCommitted = callback;
  }

  applied(): void {
    // Entries are applied synchronously.
  }

  snapshotNeeded(): void {
    // The member takes snapshots from the store directly.
  }

  status(): RaftStatus {
    throw new SwarmError('internal', 'status requests are not simulated');
  }

  /** Applies a committed entry, then notifies its proposer. */
  commit(entry: Entry, data: Uint8Array): void {
    const { logIndex, term } = entry;
    this.#appliedIndex = logIndex;
    this.#onCommitted({ entries: [{ logIndex, term, data }] });
    const { resolved, lost } = this.#pending.settle([entry]);
    for (let i = 0; i < resolved.length; i += 2) {
      this.#take(resolved[i])?.resolve({ logIndex: resolved[i + 1] ?? 0 });
    }
    if (lost.length > 0) {
      this.#reject(lost, lostProposalError());
    }
  }

  restore({ meta, data }: Snapshot): void {
    this.#onCommitted({ entries: [], snapshot: { logIndex: meta.logIndex, data } });
  }

  onReady(node: RaftNode): void {
    this.#node = node;
    for (const [context, { resolve, logIndex }] of this.#reads) {
      if (logIndex <= this.#appliedIndex) {
        this.#reads.delete(context);
        resolve();
      }
    }
  }

  onTick(node: RaftNode): void {
    this.#ticksWithoutLeadership = node.isLeader ? 0 : this.#ticksWithoutLeadership + 1;
    if (this.#ticksWithoutLeadership > LOST_TICKS && this.#pending.size > 0) {
      this.#reject(
        this.#pending.takeAll(),
        new SwarmError('unavailable', 'the leadership was lost before the change was confirmed'),
      );
    }
  }

  #take(id: number | undefined): Waiter | undefined {
    const waiting = this.#waiting.get(id ?? 0);
    this.#waiting.delete(id ?? 0);
    return waiting;
  }

  #reject(ids: readonly number[], error: SwarmError): void {
    ids.forEach((id) => this.#take(id)?.reject(error));
  }
}
