import { CLOSE_REMOVED, RAFT_WIRE_VERSION, admit } from '@skep/controlplane/parts';
import { present } from '@skep/kernel';
import type { Message } from '@skep/raft';

import { RaftSafety } from './checkers/raft-safety.ts';
import type { RaftPlant } from './plants.ts';
import type { SimApplication } from './sim-application.ts';
import type { SimMember } from './sim-member.ts';

type Way = Pick<Message, 'from' | 'to'>;

interface Known {
  /** Index of the member's group in the history. */
  readonly group: number;
  /** Start time of the member's cluster epoch. Undefined until it learns the epoch from a peer. */
  readonly begunMs: number | undefined;
}

/**
 * Tracks the cluster epochs of one run. Each forced recovery starts a new group with separate safety checkers. Also
 * simulates connection admission between members.
 */
export class GroupHistory {
  readonly #members: ReadonlyMap<number, SimMember<SimApplication>>;
  readonly #plant: RaftPlant | undefined;
  readonly #safeties = [new RaftSafety()];
  readonly #known = new Map<number, Known>();
  readonly #leftBehind = new Set<number>();

  constructor(members: ReadonlyMap<number, SimMember<SimApplication>>, plant: RaftPlant | undefined) {
    this.#members = members;
    this.#plant = plant;
  }

  /** The safety checkers of the newest group. */
  get safety(): RaftSafety {
    return present(this.#safeties.at(-1), 'group');
  }

  safetyOf(raftId: number): RaftSafety {
    return present(this.#safeties[this.#knownOf(raftId).group], 'group');
  }

  isOfNewest(raftId: number): boolean {
    return this.#knownOf(raftId).group === this.#safeties.length - 1;
  }

  /** Reports whether a member has stopped after learning that it was removed. */
  isLeftBehind(raftId: number): boolean {
    return this.#leftBehind.has(raftId);
  }

  /** Registers a founding member. */
  found(raftId: number): void {
    this.#known.set(raftId, { group: 0, begunMs: 0 });
  }

  /** Registers a member that `addedBy` has added. */
  join(raftId: number, takenInBy: number): void {
    this.#known.set(raftId, { group: this.#knownOf(takenInBy).group, begunMs: undefined });
  }

  /** Starts a new epoch whose only member is `raftId`. */
  beginAnew(raftId: number, nowMs: number): void {
    this.#known.set(raftId, { group: this.#safeties.push(new RaftSafety()) - 1, begunMs: nowMs });
  }

  /**
   * Reports whether the receiver admits the sender. A removed sender is notified and stops. Before the first recovery
   * all senders are admitted, so removed members can disrupt the group, which real connections would prevent.
   */
  lets({ from, to }: Way): boolean {
    const receiver = this.#members.get(to);
    if (this.#safeties.length === 1 || receiver?.isUp !== true) {
      return true;
    }
    const { members, removed } = receiver.running.membership;
    const own = this.#knownOf(to);
    const nodeId = members.find(({ raftId }) => raftId === from)?.nodeId ?? '';
    const begunMs = this.#plant === 'forgetNewBeginning' ? undefined : this.#knownOf(from).begunMs;
    const admission = admit(
      { version: String(RAFT_WIRE_VERSION), nodeId, from, to, begunMs },
      { raftId: to, isClosed: false, members, removed, begunMs: own.begunMs },
    );
    if (admission.isAccepted) {
      this.#known.set(to, { ...own, begunMs: admission.begunMs ?? own.begunMs });
    } else if (admission.code === CLOSE_REMOVED && this.#plant !== 'ignoreRemoval') {
      this.#leftBehind.add(from);
      const sender = this.#members.get(from);
      if (sender?.isUp === true) {
        sender.crash();
      }
    }
    return admission.isAccepted;
  }

  /** Simulates the connections that members open to all known peers, even without messages to send. */
  connectAll(isCut: (from: number, to: number) => boolean): void {
    for (const { raftId: from, node } of this.#members.values()) {
      for (const { raftId: to } of node?.membership.members ?? []) {
        if (!isCut(from, to)) {
          this.lets({ from, to });
        }
      }
    }
  }

  /**
   * Returns the members that still run in an old epoch although they know a member of the newest one. A member whose
   * peers have all stopped cannot lead, and one that had removed the survivor was instructed to.
   */
  leftOver(): readonly number[] {
    return [...this.#members.values()]
      .filter(({ raftId, node }) => {
        const known = node?.membership.members ?? [];
        return !this.isOfNewest(raftId) && known.some((member) => this.isOfNewest(member.raftId));
      })
      .map(({ raftId }) => raftId);
  }

  #knownOf(raftId: number): Known {
    return present(this.#known.get(raftId), `member ${String(raftId)}`);
  }
}
