import {
  GroupAdmin,
  PendingRequests,
  toRaftStatus,
  type MembershipRequest,
  type RaftStatus,
} from '@skep/controlplane/parts';
import { SwarmError, errorMessage } from '@skep/kernel';
import type { Member, RaftNode } from '@skep/raft';

import type { SimProcess } from '../core/sim-process.ts';
import { silentLog } from './silent-log.ts';

export interface SimGroupOptions {
  readonly self: { readonly nodeId: string; readonly addr: string };
  readonly process: SimProcess;
  readonly pump: () => void;
  readonly newRaftId: () => number;
  /** Last log index that the store has applied. */
  readonly applied: () => number;
}

/** One manager's view of the Raft group, with the real membership administration. */
export class SimGroup {
  readonly #options: SimGroupOptions;
  readonly #requests = new PendingRequests();
  #node: RaftNode | undefined;
  #admin: GroupAdmin | undefined;
  #admitted: readonly string[] | undefined;

  constructor(options: SimGroupOptions) {
    this.#options = options;
  }

  onReady(node: RaftNode): void {
    this.#node = node;
    this.#requests.check();
  }

  onTick(node: RaftNode): void {
    this.#node = node;
    this.#requests.tick();
    this.#ensureAdmin().tick();
  }

  /** Sets the nodes that may be managers. */
  admit(nodeIds: readonly string[]): void {
    this.#admitted = nodeIds;
    this.#admin?.admit(nodeIds);
  }

  /** @throws SwarmError `unavailable` before the member has started. */
  status(): RaftStatus {
    const node = this.#running();
    return toRaftStatus({
      node: node.status(),
      nodeId: this.#options.self.nodeId,
      applied: this.#options.applied(),
      snapshotIndex: 0,
      hasQuorum: true,
      isRemoved: false,
      disk: 'ok',
    });
  }

  changeMembership(request: MembershipRequest): Promise<void> {
    return this.#promisify((callback) => {
      this.#ensureAdmin().change(request, callback);
    });
  }

  transferLeadership(nodeId?: string): Promise<void> {
    return this.#promisify((callback) => {
      this.#ensureAdmin().transfer(nodeId, callback);
    });
  }

  /** Adds another manager and returns its Raft ID. */
  async addManager(joining: { readonly nodeId: string; readonly addr: string }): Promise<number> {
    const admin = this.#ensureAdmin();
    admin.assertLeader();
    const { raftId } = await admin.addMember({ addr: joining.addr }, joining.nodeId);
    return raftId;
  }

  #promisify(request: (callback: (error?: unknown) => void) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      request((error) => {
        if (error === undefined) {
          resolve();
        } else {
          reject(error instanceof Error ? error : new SwarmError('internal', errorMessage(error)));
        }
      });
    });
  }

  #running(): RaftNode {
    if (this.#node === undefined) {
      throw new SwarmError('unavailable', 'this manager is not up');
    }
    return this.#node;
  }

  #ensureAdmin(): GroupAdmin {
    if (this.#admin === undefined) {
      const { self, process, pump, newRaftId } = this.#options;
      const node = this.#running();
      const schedule = (): void => {
        process.post(0, pump);
      };
      this.#admin = new GroupAdmin({
        node,
        loop: { requests: this.#requests, schedule, withLeader: (error) => error },
        self: (): Member => ({ raftId: node.raftId, ...self }),
        newRaftId,
        reportAddress: () => Promise.reject(new Error('address changes are not simulated')),
        admitsAll: false,
        logger: silentLog,
      });
      if (this.#admitted !== undefined) {
        this.#admin.admit(this.#admitted);
      }
    }
    return this.#admin;
  }
}
