import { assert, present, type Prng } from '@skep/kernel';
import {
  RAFT_CONFIG_DEFAULTS,
  RaftNode,
  majorityOf,
  type Entry,
  type HardState,
  type Message,
  type Ready,
  type Snapshot,
} from '@skep/raft';

import type { EventQueue } from '../core/event-queue.ts';
import type { RaftPlant } from '../core/plants.ts';
import { SimProcess } from '../core/sim-process.ts';
import { plantedInput, plantedReady } from './raft-plants.ts';
import type { Scenario } from './scenario.ts';
import { SimDisk } from './sim-disk.ts';

/** The state machine of a member. */
export interface MemberApplication {
  readonly logIndex: number;
  apply(entry: Entry): void;
  snapshot(): Uint8Array;
  restore(snapshot: Snapshot): void;
  /** Role, term or membership may have changed. */
  onReady?(node: RaftNode): void;
  onTick?(node: RaftNode): void;
}

/** Callbacks through which a member reports to its world. */
export interface MemberObserver<A extends MemberApplication> {
  readonly onSend: (message: Message) => boolean;
  readonly onLeader: (member: SimMember<A>) => void;
  readonly onCommitted: (member: SimMember<A>, entry: Entry) => void;
  readonly onApplied: (member: SimMember<A>) => void;
  readonly onRead: (member: SimMember<A>, context: number, logIndex: number) => void;
}

/** The scenario parameters that apply to one member. */
export type MemberScenario = Pick<
  Scenario,
  | 'usePreVote'
  | 'inflightMessagesMax'
  | 'messageBytesMax'
  | 'piggybackCommit'
  | 'writeMs'
  | 'slowDiskShare'
  | 'snapshotEveryEntries'
  | 'keepEntries'
  | 'segmentBytes'
>;

const TICK_MS = 100;
const BROADCAST_COMMIT_MS = 5;
const REPORTED_LOSS_SHARE = 0.5;
const FAULT_FREE_WRITE_MS = [1, 2] as const;

/**
 * Drives one {@link RaftNode}. It processes each `Ready` like the real driver, on a simulated disk whose writes take
 * time and can be interrupted by a crash.
 */
export class SimMember<A extends MemberApplication = MemberApplication> {
  readonly raftId: number;
  readonly disk: SimDisk;
  readonly process: SimProcess;
  readonly #random: Prng;
  readonly #scenario: MemberScenario;
  readonly #observer: MemberObserver<A>;
  readonly #newApplication: () => A;
  readonly #plant: RaftPlant | undefined;
  #node: RaftNode | undefined;
  #application: A;
  #writes: Ready[] = [];
  /** Number of entries of `#writes` that the current write covers. */
  #writingCount = 0;
  #isWriting = false;
  /** A hard state that needs no sync. It is included in the next write. */
  #lazyHardState: HardState | undefined;
  #isFaultFree = false;
  /** Entries by index, for the planted bugs that need them. */
  readonly #seen = new Map<number, Entry>();

  constructor(
    raftId: number,
    options: {
      readonly queue: EventQueue;
      readonly random: Prng;
      readonly scenario: MemberScenario;
      readonly clockDriftShare: number;
      readonly observer: MemberObserver<A>;
      readonly newApplication: () => A;
      readonly plant: RaftPlant | undefined;
      readonly process?: SimProcess;
    },
  ) {
    this.raftId = raftId;
    this.#random = options.random;
    this.#scenario = options.scenario;
    this.#observer = options.observer;
    this.#newApplication = options.newApplication;
    this.#application = options.newApplication();
    this.#plant = options.plant;
    this.process = options.process ?? new SimProcess(options.queue);
    this.disk = new SimDisk(options.scenario.segmentBytes, {
      acceptsDamage: options.plant === 'acceptDamage',
    });
    this.process.setClockRate(1 + (this.#random.nextFloat() * 2 - 1) * options.clockDriftShare);
  }

  /** The running node; undefined while the member is down. */
  get node(): RaftNode | undefined {
    return this.#node;
  }

  get application(): A {
    return this.#application;
  }

  get isUp(): boolean {
    return this.#node !== undefined;
  }

  /**
   * Starts from the state on disk.
   * @throws SwarmError `data_loss` if the disk is corrupt.
   */
  start(): void {
    assert(this.#node === undefined, 'the member is already running');
    const stored = this.disk.load();
    this.process.start();
    this.#writes = [];
    this.#writingCount = 0;
    this.#isWriting = false;
    this.#lazyHardState = undefined;
    this.#application = this.#newApplication();
    const { snapshot } = this.disk;
    if (snapshot !== undefined) {
      this.#application.restore(snapshot);
    }
    const { usePreVote, inflightMessagesMax, messageBytesMax, piggybackCommit } = this.#scenario;
    this.#node = new RaftNode(
      {
        ...RAFT_CONFIG_DEFAULTS,
        raftId: this.raftId,
        random: this.#random.fork(`life ${String(this.process.life)}`),
        usePreVote,
        inflightMessagesMax,
        messageBytesMax,
        piggybackCommit,
      },
      stored,
    );
    this.#tickLater();
    this.pump();
  }

  /** Simulates a power loss. A write in progress is completed, lost or torn. */
  crash(): void {
    this.disk.crash(this.#random);
    this.#node = undefined;
    this.process.crash();
  }

  /** Freezes the process like SIGSTOP: no input, no output, no ticks. */
  pause(): void {
    this.process.pause();
  }

  resume(): void {
    this.process.resume();
    this.pump();
  }

  transferLeadership(raftId: number): void {
    this.#node?.transferLeadership(raftId);
    this.pump();
  }

  /** Stops injecting disk latency. */
  stopFaults(): void {
    this.#isFaultFree = true;
  }

  #tickLater(): void {
    this.process.after(TICK_MS, () => {
      this.#tick();
      this.#tickLater();
    });
  }

  #tick(): void {
    const node = this.#node;
    if (node !== undefined) {
      node.tick();
      this.#application.onTick?.(node);
      this.pump();
    }
  }

  /** Simulates a forward clock jump by running `ticks` ticks at once. */
  jump(ticks: number): void {
    this.process.whenAwake(() => {
      for (let i = 0; i < ticks; i += 1) {
        this.#tick();
      }
    });
  }

  receive(message: Message): void {
    this.process.whenAwake(() => {
      const node = this.#node;
      node?.step(plantedInput(this.#plant, node, message));
      this.pump();
    });
  }

  /** Requests a linearizable read. `context` is passed back with the result. */
  read(context: number): void {
    const node = this.#node;
    if (this.#plant === 'readWithoutQuorum' && node?.isLeader === true) {
      this.#observer.onRead(this, context, node.status().commit);
      return;
    }
    node?.readIndex(context);
    this.pump();
  }

  /** Processes all pending `Ready`s. */
  pump(): void {
    const node = this.#node;
    while (node?.hasReady() === true && !this.process.isPaused && node === this.#node) {
      this.#processReady(node, node.ready());
    }
  }

  #processReady(node: RaftNode, ready: Ready): void {
    if (ready.softState?.role === 'leader') {
      this.#observer.onLeader(this);
    }
    this.#send(node, ready.messages);
    for (const entry of ready.committed) {
      this.#observer.onCommitted(this, entry);
      this.#apply(entry);
    }
    if (this.#plant === 'commitOldTermByCounting') {
      this.#countOldTerm(node, ready);
    }
    for (const read of ready.readStates) {
      this.#observer.onRead(this, read.context, read.logIndex);
    }
    this.#application.onReady?.(node);
    this.#writes.push(plantedReady(this.#plant, ready));
    if (this.#plant === 'sendBeforeWrite') {
      this.#send(node, ready.messagesAfterWrite);
    }
    if (this.#plant === 'selfAckBeforeWrite') {
      node.advance();
    }
    this.#startWrite(node);
    this.#maybeSnapshot(node);
    if (this.#scenario.piggybackCommit && ready.hardState !== undefined && node.isLeader) {
      this.process.after(BROADCAST_COMMIT_MS, () => {
        node.broadcastCommit();
        this.pump();
      });
    }
  }

  #apply(entry: Entry): void {
    const chance = this.#plant === undefined ? 1 : this.#random.nextFloat();
    if (this.#plant !== 'skipEntry' || chance > 0.002) {
      this.#application.apply(entry);
    }
    if (this.#plant === 'applyTwice' && chance < 0.002) {
      this.#application.apply(entry);
    }
    this.#observer.onApplied(this);
  }

  /** Planted bug: an entry of an older term counts as committed once a majority has it (Raft paper, figure 8). */
  #countOldTerm(node: RaftNode, ready: Ready): void {
    ready.entries.forEach((entry) => this.#seen.set(entry.logIndex, entry));
    const { followers, commit, term, membership } = node.status();
    if (!node.isLeader || membership.votersOutgoing.length > 0) {
      return;
    }
    const matches = membership.voters
      .map((id) => (id === this.raftId ? node.status().lastIndex : this.#matchOf(followers, id)))
      .sort((a, b) => b - a);
    const counted = matches[majorityOf(matches.length) - 1] ?? 0;
    for (let logIndex = commit + 1; logIndex <= counted; logIndex += 1) {
      const entry = this.#seen.get(logIndex);
      if (entry !== undefined && entry.term < term && node.termAt(logIndex) === entry.term) {
        this.#observer.onCommitted(this, entry);
      }
    }
  }

  #matchOf(followers: readonly { readonly raftId: number; readonly match: number }[], id: number): number {
    return followers.find(({ raftId }) => raftId === id)?.match ?? 0;
  }

  #send(node: RaftNode, messages: readonly Message[]): void {
    for (const message of messages) {
      const isSent = this.#observer.onSend(this.#withData(message));
      if (!isSent && message.type === 'snapshot') {
        node.reportSnapshot(message.to, false);
      } else if (!isSent && message.type === 'append' && this.#random.chance(REPORTED_LOSS_SHARE)) {
        node.reportUnreachable(message.to);
      }
    }
  }

  /** Attaches the snapshot's data from the disk. The Raft core holds only its metadata. */
  #withData(message: Message): Message {
    const { snapshot } = this.disk;
    return message.type === 'snapshot' && snapshot !== undefined ? { ...message, snapshot } : message;
  }

  /** Starts a write unless one is in progress. `Ready`s that arrive meanwhile are batched into the next write. */
  #startWrite(node: RaftNode): void {
    if (this.#isWriting || this.#writes.length === 0) {
      return;
    }
    this.#isWriting = true;
    this.#writingCount = this.#writes.length;
    const batch = this.#writes;
    if (!batch.some((ready) => ready.mustSync)) {
      const last = batch.findLast(({ hardState }) => hardState !== undefined);
      this.#lazyHardState = last?.hardState ?? this.#lazyHardState;
      this.#finishWrite(node);
      return;
    }
    if (this.#plant === 'loseWriteOnCrash') {
      // Planted bug: the previous write becomes durable only now, after it was acknowledged.
      this.disk.sync();
    }
    this.disk.stage(
      this.#plant === 'truncateNothing' ? this.#untruncated(batch) : batch,
      this.#lazyHardState,
    );
    this.#lazyHardState = undefined;
    this.process.post(this.#writeMs(), () => {
      if (this.#plant !== 'loseWriteOnCrash') {
        this.disk.sync();
      }
      this.#finishWrite(node);
      this.pump();
    });
  }

  /** Planted bug: conflicting entries in the log are not overwritten. */
  #untruncated(batch: readonly Ready[]): readonly Ready[] {
    return batch.map((ready) => ({
      ...ready,
      entries: ready.entries.map((entry) => {
        const existing = this.#seen.get(entry.logIndex);
        this.#seen.set(entry.logIndex, existing ?? entry);
        return existing ?? entry;
      }),
    }));
  }

  #writeMs(): number {
    const [low, high] = this.#isFaultFree ? FAULT_FREE_WRITE_MS : this.#scenario.writeMs;
    const isSlow = !this.#isFaultFree && this.#random.chance(this.#scenario.slowDiskShare);
    return (low + this.#random.nextInt(high - low + 1)) * (isSlow ? 100 : 1);
  }

  #finishWrite(node: RaftNode): void {
    const batch = this.#writes.splice(0, this.#writingCount);
    this.#isWriting = false;
    this.#writingCount = 0;
    for (const ready of batch) {
      if (ready.snapshot !== undefined) {
        this.#application.restore(ready.snapshot);
        this.#observer.onApplied(this);
      }
      if (this.#plant !== 'sendBeforeWrite') {
        this.#send(node, ready.messagesAfterWrite);
      }
      if (this.#plant !== 'selfAckBeforeWrite') {
        node.advance();
      }
    }
    this.#startWrite(node);
  }

  /** Takes a snapshot once enough entries have been applied since the last one. */
  #maybeSnapshot(node: RaftNode): void {
    const { logIndex } = this.#application;
    const last = this.disk.snapshot?.meta.logIndex ?? 0;
    const { snapshotEveryEntries, keepEntries } = this.#scenario;
    // Wait while a snapshot from the leader is being installed.
    if (logIndex - last < snapshotEveryEntries || logIndex !== node.status().applied) {
      return;
    }
    const snapshot: Snapshot = { meta: node.snapshotMetaAt(logIndex), data: this.#application.snapshot() };
    this.disk.saveSnapshot(snapshot);
    node.compact(snapshot, Math.max(0, logIndex - keepEntries));
  }

  /** The node. Throws if the member is down. */
  get running(): RaftNode {
    return present(this.#node, 'running member');
  }
}
