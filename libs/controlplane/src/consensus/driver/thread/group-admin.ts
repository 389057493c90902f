import type { Logger } from 'pino';

import { SwarmError, errorMessage } from '@skep/kernel';
import { isJoint, type Member, type MembershipChange, type RaftNode } from '@skep/raft';
import type { RpcRequest, RpcResponse } from '@skep/wire';

import { learnerToPromote, planJoin, planMembershipRequest } from '../group/membership-plan.ts';
import type { MembershipRequest } from '../raft-handle.ts';
import type { RaftLoop } from './raft-loop.ts';

export interface GroupAdminOptions {
  readonly node: RaftNode;
  readonly loop: Pick<RaftLoop, 'requests' | 'schedule' | 'withLeader'>;
  readonly self: () => Member;
  readonly newRaftId: () => number;
  /** Sends this member's address to the leader. */
  readonly reportAddress: (leader: Member, self: Member) => Promise<unknown>;
  /** If true, any node with a manager certificate may join. Otherwise only those passed to {@link GroupAdmin.admit}. */
  readonly admitsAll: boolean;
  readonly logger: Logger;
}

/** The intervals of the learner promotion check and of the address check. */
const PROMOTION_TICKS = 3;
const ADDRESS_TICKS = 60;
const TRANSFER_TICKS = 100;
const MEMBERSHIP_TICKS = 200;

/** Administers the Raft group: joins, promotions, removals, address changes and leadership transfers. */
export class GroupAdmin {
  readonly #options: GroupAdminOptions;
  #tick = 0;
  #isUpdatingAddress = false;
  #admitted: ReadonlySet<string> | undefined;

  constructor(options: GroupAdminOptions) {
    this.#options = options;
  }

  get #isLeader(): boolean {
    return this.#options.node.isLeader;
  }

  /** Replaces the allowlist of nodes that may join. */
  admit(nodeIds: readonly string[]): void {
    this.#admitted = new Set(nodeIds);
  }

  #assertAdmitted(nodeId: string): void {
    if (this.#options.admitsAll || this.#admitted?.has(nodeId) === true) {
      return;
    }
    if (this.#admitted === undefined) {
      throw new SwarmError('unavailable', 'this manager is still starting; try again');
    }
    throw new SwarmError(
      'permission_denied',
      `node ${nodeId} does not have the manager role; promote it first`,
    );
  }

  /** @throws SwarmError `not_leader`, with the leader's address if it is known. */
  assertLeader(): void {
    if (!this.#isLeader) {
      throw this.#options.loop.withLeader(new SwarmError('not_leader', 'this manager is not the leader'));
    }
  }

  async setMemberAddress(
    { raftId, addr }: RpcRequest<'setMemberAddress'>,
    nodeId: string,
  ): Promise<RpcResponse<'setMemberAddress'>> {
    const { node } = this.#options;
    if (node.membership.members.find((member) => member.raftId === raftId)?.nodeId !== nodeId) {
      throw new SwarmError('permission_denied', 'a manager may only change its own address');
    }
    await this.#change({ kind: 'updateAddress', nodeId, addr });
    return { raftId, members: [...node.membership.members] };
  }

  async addMember({ addr }: RpcRequest<'addMember'>, nodeId: string): Promise<RpcResponse<'addMember'>> {
    const { node, logger, newRaftId } = this.#options;
    this.#assertAdmitted(nodeId);
    const joining: Member = { raftId: newRaftId(), nodeId, addr };
    logger.info({ peer: nodeId, addr }, 'received a join request from a manager');
    await this.#change({ kind: 'change', change: planJoin(node.membership, joining) });
    return { raftId: joining.raftId, members: [...node.membership.members] };
  }

  /** Proposes a membership change and waits until it is applied. */
  async #change(request: MembershipRequest): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.change(request, (error) => {
        if (error === undefined) {
          resolve();
        } else {
          reject(error instanceof Error ? error : new SwarmError('internal', errorMessage(error)));
        }
      });
    });
  }

  /**
   * Proposes a membership change. Calls `done` when it is applied or has failed.
   * @throws SwarmError if it is rejected immediately.
   */
  change(request: MembershipRequest, done: (error?: unknown) => void): void {
    const { node } = this.#options;
    const status = node.status();
    const active = new Set(
      status.followers.filter((item) => item.isRecentlyActive).map((item) => item.raftId),
    );
    const isReachable = (raftId: number): boolean => raftId === node.raftId || active.has(raftId);
    this.assertLeader();
    this.#propose(
      planMembershipRequest({ membership: status.membership, leaderId: node.raftId, isReachable }, request),
      done,
    );
  }

  #propose(change: MembershipChange, done: (error?: unknown) => void): void {
    const { node, loop } = this.#options;
    const proposed = node.proposeMembership(change);
    if (!proposed.ok) {
      throw loop.withLeader(proposed.error);
    }
    const { logIndex, term } = proposed.value;
    const isDone = (): boolean => {
      const status = node.status();
      if (status.term !== term && status.applied < logIndex) {
        throw new SwarmError('unavailable', 'the leader changed before the membership change was applied');
      }
      return status.applied >= logIndex && !isJoint(status.membership);
    };
    const timeoutError = [
      'deadline_exceeded',
      'timed out waiting for the membership change to be committed',
    ] as const;
    loop.requests.add(MEMBERSHIP_TICKS, { isDone, done, timeoutError });
    loop.schedule();
  }

  /**
   * Transfers leadership. Calls `done` when another member is the leader.
   * @throws SwarmError `not_leader`, `not_found`, `failed_precondition`.
   */
  transfer(nodeId: string | undefined, done: (error?: unknown) => void): void {
    const { node, loop } = this.#options;
    this.assertLeader();
    const { followers, membership, term } = node.status();
    const voters = followers
      .filter((item) => item.raftId !== node.raftId && membership.voters.includes(item.raftId))
      .sort((a, b) => b.match - a.match);
    const requested = membership.members.find((member) => member.nodeId === nodeId)?.raftId;
    const target = nodeId === undefined ? voters.find((item) => item.isRecentlyActive)?.raftId : requested;
    if (target === node.raftId) {
      done();
      return;
    }
    if (target === undefined || !voters.some((item) => item.raftId === target)) {
      throw new SwarmError('failed_precondition', 'no other manager can become the leader');
    }
    node.transferLeadership(target);
    loop.requests.add(TRANSFER_TICKS, {
      isDone: () => node.term > term && node.leaderId !== 0 && node.leaderId !== node.raftId,
      done,
      timeoutError: ['deadline_exceeded', 'the leadership transfer timed out'],
    });
    loop.schedule();
  }

  /** Runs the periodic checks that are due. */
  tick(): void {
    this.#tick += 1;
    if (this.#isLeader && this.#tick % PROMOTION_TICKS === 0) {
      this.#promoteLearner();
    }
    if (this.#tick % ADDRESS_TICKS === 0) {
      this.#checkAddress();
    }
  }

  #promoteLearner(): void {
    const { node, loop, logger } = this.#options;
    const status = node.status();
    const learner = learnerToPromote(status.membership, status.commit, status.followers);
    if (learner === undefined) {
      return;
    }
    const promoted = node.proposeMembership({
      transition: 'auto',
      changes: [{ kind: 'addVoter', member: learner }],
    });
    if (promoted.ok) {
      logger.info({ peer: learner.nodeId }, 'promoted a manager that has caught up');
      loop.schedule();
    }
  }

  /** Reports this member's address to the leader if it differs from the committed one. */
  #checkAddress(): void {
    const { node, logger, reportAddress } = this.#options;
    const self = this.#options.self();
    const committed = node.membership.members.find((member) => member.raftId === self.raftId);
    const leader = node.membership.members.find((member) => member.raftId === node.leaderId);
    if (
      committed === undefined ||
      leader === undefined ||
      committed.addr === self.addr ||
      this.#isUpdatingAddress
    ) {
      return;
    }
    this.#isUpdatingAddress = true;
    const { nodeId, addr } = self;
    const update = this.#isLeader
      ? this.#change({ kind: 'updateAddress', nodeId, addr })
      : reportAddress(leader, self);
    update
      .then(
        () => {
          logger.info({ addr }, "sent this manager's new address to the other managers");
        },
        (error: unknown) => {
          logger.warn(
            { err: error },
            "failed to send this manager's new address to the other managers; retrying",
          );
        },
      )
      .finally(() => {
        this.#isUpdatingAddress = false;
      });
  }
}
