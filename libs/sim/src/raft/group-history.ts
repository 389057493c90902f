import { CLOSE_REMOVED, RAFT_WIRE_VERSION, admit, epochToAdopt } from '@skep/controlplane/parts';
import { present } from '@skep/kernel';
import type { Member, Message } from '@skep/raft';

import { RaftSafety } from '../checkers/raft-safety.ts';
import type { RaftPlant } from '../core/plants.ts';
import type { SimApplication } from '../core/sim-application.ts';
import type { SimMember } from './sim-member.ts';

type Route = Pick<Message, 'from' | 'to'>;

interface MemberEpoch {
  /** Index of the member's group in the history. */
  readonly group: number;
  /** Start time of the member's cluster epoch. Undefined until it learns the epoch from a peer. */
  readonly epochMs: number | undefined;
}

const FIRST_EPOCH: MemberEpoch = { group: 0, epochMs: 0 };

/**
 * Tracks the cluster epochs of one run. Each forced recovery starts a new group with separate safety checkers. Also
 * simulates connection admission between members.
 */
export class GroupHistory {
  readonly #members: ReadonlyMap<number, SimMember<SimApplication>>;
  readonly #plant: RaftPlant | undefined;
  readonly #safeties = [new RaftSafety()];
  readonly #epochs = new Map<number, MemberEpoch>();
  readonly #evicted = new Set<number>();

  constructor(members: ReadonlyMap<number, SimMember<SimApplication>>, plant: RaftPlant | undefined) {
    this.#members = members;
    this.#plant = plant;
  }

  /** The safety checkers of the newest group. */
  get safety(): RaftSafety {
    return present(this.#safeties.at(-1), 'group');
  }

  safetyOf(raftId: number): RaftSafety {
    return present(this.#safeties[this.#epochOf(raftId).group], 'group');
  }

  isInNewestEpoch(raftId: number): boolean {
    return this.#epochOf(raftId).group === this.#safeties.length - 1;
  }

  /** Reports whether a member has stopped after learning that it was removed. */
  isEvicted(raftId: number): boolean {
    return this.#evicted.has(raftId);
  }

  /** Registers a founding member. */
  addFounder(raftId: number): void {
    this.#epochs.set(raftId, FIRST_EPOCH);
  }

  /** Registers a member that `addedBy` has added. */
  join(raftId: number, addedBy: number): void {
    this.#epochs.set(raftId, { group: this.#epochOf(addedBy).group, epochMs: undefined });
  }

  /** Starts a new epoch whose only member is `raftId`. */
  startEpoch(raftId: number, nowMs: number): void {
    this.#epochs.set(raftId, { group: this.#safeties.push(new RaftSafety()) - 1, epochMs: nowMs });
  }

  /** Reports whether the receiver accepts a message. If so, it adopts a newer epoch of the sender. */
  accepts({ from, to }: Route): boolean {
    const isAdmitted = this.#admits({ from, to });
    const epochMs = epochToAdopt(this.#announcedEpochMs(from), this.#epochOf(to).epochMs);
    if (isAdmitted && epochMs !== undefined) {
      this.#epochs.set(to, { ...this.#epochOf(to), epochMs });
    }
    return isAdmitted;
  }

  /**
   * Reports whether the receiver admits the sender. A removed sender is notified and stops. Before the first recovery
   * all senders are admitted, so removed members can disrupt the group, which real connections would prevent.
   */
  #admits({ from, to }: Route): boolean {
    const receiver = this.#members.get(to);
    if (receiver?.isUp !== true || this.#safeties.length === 1) {
      return true;
    }
    const { members, removed } = receiver.running.membership;
    const nodeId = members.find(({ raftId }) => raftId === from)?.nodeId ?? '';
    const admission = admit(
      {
        version: String(RAFT_WIRE_VERSION),
        nodeId,
        remoteAddress: '',
        from,
        to,
        epochMs: this.#announcedEpochMs(from),
      },
      {
        raftId: to,
        isClosed: false,
        members,
        removed,
        clones: new Map(),
        epochMs: this.#epochOf(to).epochMs,
      },
    );
    if (!admission.isAccepted && admission.code === CLOSE_REMOVED && this.#plant !== 'ignoreRemoval') {
      this.#evicted.add(from);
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
          this.#admits({ from, to });
        }
      }
    }
  }

  /**
   * Returns the members that still run in an old epoch although they know a member of the newest one that can notify
   * them. A survivor that either group has removed cannot.
   */
  staleMembers(): readonly number[] {
    const canNotify = ({ raftId }: Member): boolean =>
      this.isInNewestEpoch(raftId) && !this.isEvicted(raftId);
    return [...this.#members.values()]
      .filter(({ raftId, node }) => {
        const peers = node?.membership.members ?? [];
        return !this.isInNewestEpoch(raftId) && peers.some(canNotify);
      })
      .map(({ raftId }) => raftId);
  }

  #announcedEpochMs(raftId: number): number | undefined {
    return this.#plant === 'forgetNewEpoch' ? undefined : this.#epochOf(raftId).epochMs;
  }

  #epochOf(raftId: number): MemberEpoch {
    return present(this.#epochs.get(raftId), `member ${String(raftId)}`);
  }
}
