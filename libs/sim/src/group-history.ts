import { CLOSE_REMOVED, RAFT_WIRE_VERSION, admit } from '@skep/controlplane/parts';
import { present } from '@skep/kernel';
import type { Message } from '@skep/raft';

import { RaftSafety } from './checkers/raft-safety.ts';
import type { RaftPlant } from './plants.ts';
import type { SimApplication } from './sim-application.ts';
import type { SimMember } from './sim-member.ts';

type Way = Pick<Message, 'from' | 'to'>;

interface Known {
  /** Place of its group in the history. */
  readonly group: number;
  /** When the member believes its group was begun; undefined until another one tells it. */
  readonly begunMs: number | undefined;
}

/**
 * The groups of one world, each begun anew from a member of the one before: who is in which, what each must keep for
 * itself, and whom its members let in.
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

  /** Everything that is checked about the newest group. */
  get safety(): RaftSafety {
    return present(this.#safeties.at(-1), 'group');
  }

  safetyOf(raftId: number): RaftSafety {
    return present(this.#safeties[this.#knownOf(raftId).group], 'group');
  }

  isOfNewest(raftId: number): boolean {
    return this.#knownOf(raftId).group === this.#safeties.length - 1;
  }

  /** Whether a member was told that the group goes on without it: it takes part no more. */
  isLeftBehind(raftId: number): boolean {
    return this.#leftBehind.has(raftId);
  }

  /** One that begins with its group. */
  found(raftId: number): void {
    this.#known.set(raftId, { group: 0, begunMs: 0 });
  }

  /** One that a member has taken in. */
  join(raftId: number, takenInBy: number): void {
    this.#known.set(raftId, { group: this.#knownOf(takenInBy).group, begunMs: undefined });
  }

  /** A member goes on alone. */
  beginAnew(raftId: number, nowMs: number): void {
    this.#known.set(raftId, { group: this.#safeties.push(new RaftSafety()) - 1, begunMs: nowMs });
  }

  /**
   * Whether the receiver lets the sender in; one that was removed is told so, and stops. Before a group is begun anew
   * everybody is let in: those who were removed may disturb the others here, which no connection lets them.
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

  /** Members connect to all that they know of, also when they have nothing to say. */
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
   * Who goes on with a group that was given up, although it knows somebody who could have told it. One that knows only
   * others who stopped leads nobody; and who had removed the one that began anew was told to.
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
