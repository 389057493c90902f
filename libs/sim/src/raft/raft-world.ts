import { Prng } from '@skep/kernel';
import { Violation } from '@skep/orchestrator/checkers';
import { bootstrapState, type Member, type MemberChange, type RaftNode } from '@skep/raft';

import { startUnlessDamaged } from '../checkers/anytime-damage-is-refused.ts';
import { checkOneGroup } from '../checkers/eventually-one-group.ts';
import { EventQueue } from '../core/event-queue.ts';
import type { RaftPlant } from '../core/plants.ts';
import { schedulePoisson } from '../core/poisson.ts';
import { SimApplication } from '../core/sim-application.ts';
import { TraceHash } from '../core/trace-hash.ts';
import { recoverByForce } from './forced-recovery.ts';
import { GroupHistory } from './group-history.ts';
import { drawMemberChange } from './member-change.ts';
import { drawScenario, type Scenario } from './scenario.ts';
import { SimMember } from './sim-member.ts';
import { SimNetwork } from './sim-network.ts';

const MEMBERS_MAX = 14;
const LOG_CHECK_MS = 500;
const LIVENESS_CHECK_MS = 200;
const LIVENESS_PROPOSAL_MS = 1000;
const RECOVERY_MS = 30_000;
const CONNECT_MS = 1000;
/** Number of membership changes while one member is isolated. */
const CHANGES_WHILE_ISOLATED = 5;

/** Statistics of one run. */
export interface RaftRun {
  readonly seed: number;
  readonly scenario: Scenario;
  readonly simulatedMs: number;
  readonly committed: number;
  readonly leaders: number;
  readonly messages: number;
  readonly crashes: number;
  readonly reads: number;
  readonly membershipChanges: number;
  /** Torn tails that were repaired at startup, and corrupt logs that were rejected. */
  readonly repairs: number;
  readonly corruptLogs: number;
  /** Simulated time from the end of fault injection to convergence. */
  readonly convergedAfterMs: number;
  readonly traceHash: string;
}

function memberOf(raftId: number): Member {
  return { raftId, nodeId: `node-${String(raftId)}`, addr: `10.0.0.${String(raftId)}:2377` };
}

/** Simulates a Raft group with its network, disks, workload and nemesis, all driven by one seed. */
export class RaftWorld {
  readonly seed: number;
  readonly scenario: Scenario;
  readonly #queue = new EventQueue();
  readonly #random: Prng;
  readonly #network: SimNetwork;
  readonly #members = new Map<number, SimMember<SimApplication>>();
  readonly #groups: GroupHistory;
  readonly #trace = new TraceHash();
  readonly #plant: RaftPlant | undefined;
  #corruptLogCount = 0;
  #crashCount = 0;
  #proposalCount = 0;
  #membershipCount = 0;
  #lastRaftId: number;
  #isSafetyPhase = true;

  constructor(seed: number, plant?: RaftPlant) {
    this.seed = seed;
    this.#plant = plant;
    this.#groups = new GroupHistory(this.#members, plant);
    const root = new Prng(seed);
    this.scenario = drawScenario(root.fork('scenario'));
    this.#random = root.fork('world');
    this.#network = new SimNetwork({
      queue: this.#queue,
      random: root.fork('network'),
      faults: this.scenario,
      memberOf: (raftId) => this.#members.get(raftId),
      admits: (message) => this.#groups.accepts(message),
    });
    const founders = Array.from({ length: this.scenario.voters }, (_, i) => memberOf(i + 1));
    this.#lastRaftId = founders.length;
    const stored = bootstrapState(founders);
    for (const { raftId } of founders) {
      this.#groups.addFounder(raftId);
      this.#addMember(raftId).disk.format(stored);
    }
  }

  #addMember(raftId: number): SimMember<SimApplication> {
    const member = new SimMember<SimApplication>(raftId, {
      queue: this.#queue,
      random: new Prng(this.seed).fork(`member ${String(raftId)}`),
      scenario: this.scenario,
      clockDriftShare: this.scenario.clockDriftShare,
      newApplication: () => new SimApplication(),
      plant: this.#plant,
      observer: {
        onSend: (message) => {
          this.#groups.safetyOf(raftId).onMessage(message);
          this.#trace.record(this.#queue.nowMs, message.type, message.from, message.to, message.term);
          return this.#network.send(message);
        },
        onLeader: (leader) => {
          this.#groups.safetyOf(raftId).onLeader(leader.running);
          this.#huntLeader(leader);
        },
        onCommitted: (source, entry) => {
          this.#groups.safetyOf(raftId).onCommitted(source.running, entry);
        },
        onApplied: (source) => {
          this.#onApplied(source);
        },
        onRead: (_who, context, logIndex) => {
          this.#groups.safetyOf(raftId).reads.onRead(context, logIndex);
        },
      },
    });
    this.#members.set(raftId, member);
    return member;
  }

  #onApplied({ raftId, application }: SimMember<SimApplication>): void {
    const { logIndex, digest } = application;
    this.#trace.record(raftId, logIndex, digest);
    this.#groups.safetyOf(raftId).onApplied(raftId, logIndex, digest);
  }

  /**
   * Runs the safety phase, then the liveness phase.
   * @throws Violation if an invariant is violated, or any error that the code under test throws.
   */
  run(): RaftRun {
    for (const member of this.#members.values()) {
      member.start();
    }
    this.#startWorkload();
    this.#startNemesis();
    this.#queue.every(LOG_CHECK_MS, () => {
      this.#checkLogs();
    });
    this.#runUntil(this.scenario.safetyMs);
    if (this.scenario.isRecoveredByForce) {
      this.#recover();
    }
    const convergedAfterMs = this.#converge();
    return {
      seed: this.seed,
      scenario: this.scenario,
      simulatedMs: this.#queue.nowMs,
      committed: this.#groups.safety.lastCommitted,
      leaders: this.#groups.safety.leaderCount,
      messages: this.#network.sentCount,
      crashes: this.#crashCount,
      reads: this.#groups.safety.reads.count,
      membershipChanges: this.#membershipCount,
      repairs: [...this.#members.values()].reduce((sum, { disk }) => sum + disk.repairCount, 0),
      corruptLogs: this.#corruptLogCount,
      convergedAfterMs,
      traceHash: this.#trace.value,
    };
  }

  #runUntil(untilMs: number): void {
    while (this.#queue.step(untilMs)) {
      // The events do all the work.
    }
  }

  /** Forces a recovery on one member. The others restart, at first partitioned from the survivor. */
  #recover(): void {
    if (this.#random.chance(0.5)) {
      this.#isolateOneMember();
    }
    const recovery = recoverByForce([...this.#members.values()], this.#random, memberOf);
    if (recovery === undefined) {
      return;
    }
    const { survivor, lost } = recovery;
    this.#groups.startEpoch(survivor.raftId, this.#queue.nowMs);
    survivor.start();
    this.#network.partition({ side: [survivor.raftId], others: lost.map(({ raftId }) => raftId) });
    this.#queue.after(this.#random.nextInt(20_000), () => {
      this.#network.heal();
    });
    lost.forEach((member) => {
      this.#startLater(member);
    });
    this.#queue.every(CONNECT_MS, () => {
      this.#groups.connectAll((from, to) => this.#network.isCut(from, to));
    });
    this.#runUntil(this.#queue.nowMs + RECOVERY_MS);
  }

  /** Isolates one member during membership changes. If it becomes the survivor, it does not know the new members. */
  #isolateOneMember(): void {
    const ids = this.#random.shuffle([...this.#members.keys()]);
    this.#network.partition({ side: ids.slice(0, 1), others: ids.slice(1) });
    for (let i = 0; i < CHANGES_WHILE_ISOLATED; i += 1) {
      this.#runUntil(this.#queue.nowMs + 1000);
      this.#changeMembership();
    }
  }

  #checkLogs(): void {
    const running = this.#running().filter(({ raftId }) => this.#groups.isInNewestEpoch(raftId));
    this.#groups.safety.checkLogs(running.map((member) => member.running));
  }

  #scheduleRandomly(perMinute: number, run: () => void): void {
    schedulePoisson(
      { queue: this.#queue, random: this.#random, isOn: () => this.#isSafetyPhase },
      perMinute,
      run,
    );
  }

  #startWorkload(): void {
    const periodMs = Math.ceil(1000 / this.scenario.proposalsPerSecond);
    this.#queue.every(periodMs, () => {
      if (this.#isSafetyPhase) {
        this.#propose();
      }
    });
    // Propose slowly in the liveness phase: a group with tight flow-control limits must first drain its backlog.
    this.#queue.every(LIVENESS_PROPOSAL_MS, () => {
      if (!this.#isSafetyPhase) {
        this.#propose();
      }
    });
    this.#scheduleRandomly(this.scenario.readsPerSecond * 60, () => {
      this.#read();
    });
  }

  #running(): readonly SimMember<SimApplication>[] {
    return [...this.#members.values()].filter((member) => member.isUp);
  }

  /** Picks a member that considers itself the leader. There may be several, or none. */
  #anyLeader(): SimMember<SimApplication> | undefined {
    const leaders = this.#running().filter((member) => member.node?.isLeader === true);
    return leaders.length === 0 ? undefined : this.#random.pick(leaders);
  }

  #propose(): void {
    const leader = this.#anyLeader();
    if (leader?.node === undefined) {
      return;
    }
    const count = 1 + this.#random.nextInt(3);
    const items = Array.from({ length: count }, () => {
      this.#proposalCount += 1;
      return new TextEncoder().encode(`p${String(this.#proposalCount)}`);
    });
    leader.node.proposeBatch(items);
    leader.pump();
  }

  #read(): void {
    const running = this.#running();
    if (running.length === 0) {
      return;
    }
    const member = this.#random.pick(running);
    const safety = this.#groups.safetyOf(member.raftId);
    member.read(safety.reads.begin(safety.lastCommitted));
  }

  #startNemesis(): void {
    const { scenario } = this;
    this.#scheduleRandomly(scenario.crashPerMinute, () => {
      this.#crash();
    });
    this.#scheduleRandomly(scenario.partitionPerMinute, () => {
      this.#partition();
    });
    this.#scheduleRandomly(scenario.pausePerMinute, () => {
      this.#pause();
    });
    this.#scheduleRandomly(scenario.membershipPerMinute, () => {
      this.#changeMembership();
    });
    this.#scheduleRandomly(scenario.clockJumpPerMinute, () => {
      const running = this.#running();
      if (running.length > 0) {
        this.#random.pick(running).jump(1 + this.#random.nextInt(60));
      }
    });
    this.#scheduleRandomly(scenario.transferPerMinute, () => {
      this.#transfer();
    });
  }

  #crash(): void {
    const running = this.#running();
    if (running.length === 0) {
      return;
    }
    // A blackout crashes all members at once.
    const isBlackout = this.#random.chance(this.scenario.blackoutShare);
    for (const member of isBlackout ? running : [this.#random.pick(running)]) {
      this.#crashMember(member);
    }
  }

  #crashMember(member: SimMember<SimApplication>): void {
    this.#crashCount += 1;
    member.crash();
    this.#trace.record(this.#queue.nowMs, 'crash', member.raftId);
    if (this.#random.chance(this.scenario.flipShare)) {
      member.disk.flipBit(this.#random);
    }
    this.#startLater(member);
  }

  /** Restarts a member after a delay. A corrupt log fails the start, and is restored for the next attempt. */
  #startLater(member: SimMember<SimApplication>): void {
    this.#queue.after(50 + this.#random.nextInt(8_000), () => {
      if (member.isUp || this.#groups.isEvicted(member.raftId)) {
        return;
      }
      if (!startUnlessDamaged(member)) {
        this.#corruptLogCount += 1;
        member.disk.unflip();
        this.#startLater(member);
      }
    });
  }

  /** Crashes a new leader soon after its election, which leaves uncommitted entries on some members. */
  #huntLeader(leader: SimMember<SimApplication>): void {
    if (this.#isSafetyPhase && this.#random.chance(this.scenario.huntedLeaderShare)) {
      this.#queue.after(this.#random.nextInt(1_000), () => {
        if (leader.isUp && this.#isSafetyPhase) {
          this.#crashMember(leader);
        }
      });
    }
  }

  #partition(): void {
    const ids = this.#random.shuffle([...this.#members.keys()]);
    const leader = this.#anyLeader();
    const isLeaderAlone = leader !== undefined && this.#random.chance(0.4);
    const size = 1 + this.#random.nextInt(Math.max(1, ids.length - 1));
    const side = isLeaderAlone ? [leader.raftId] : ids.slice(0, size);
    const others = ids.filter((raftId) => !side.includes(raftId));
    this.#network.partition({ side, others, isOneWay: this.#random.chance(0.3) });
    this.#queue.after(1_000 + this.#random.nextInt(12_000), () => {
      this.#network.heal();
    });
  }

  #pause(): void {
    const running = this.#running();
    if (running.length === 0) {
      return;
    }
    const member = this.#random.pick(running);
    member.pause();
    this.#queue.after(500 + this.#random.nextInt(6_000), () => {
      member.resume();
      member.pump();
    });
  }

  #transfer(): void {
    const running = this.#running();
    const member = running.length === 0 ? undefined : this.#random.pick(running);
    if (member?.node !== undefined) {
      member.transferLeadership(this.#random.pick([...this.#members.keys()]));
    }
  }

  #changeMembership(): void {
    const leader = this.#anyLeader();
    if (leader?.node === undefined) {
      return;
    }
    const count = this.#random.chance(0.3) ? 2 + this.#random.nextInt(2) : 1;
    const changes = new Map<number, MemberChange>();
    for (let i = 0; i < count; i += 1) {
      const change = this.#drawChange(leader.node);
      if (change !== undefined) {
        changes.set(change.kind === 'remove' ? change.raftId : change.member.raftId, change);
      }
    }
    if (changes.size === 0) {
      return;
    }
    const transition = this.#random.pick(['auto', 'auto', 'joint'] as const);
    const proposed = leader.node.proposeMembership({ transition, changes: [...changes.values()] });
    if (proposed.ok) {
      this.#membershipCount += 1;
      for (const raftId of changes.keys()) {
        if (!this.#members.has(raftId)) {
          this.#groups.join(raftId, leader.raftId);
          this.#addMember(raftId).start();
        }
      }
    }
    leader.pump();
  }

  #drawChange({ membership }: RaftNode): MemberChange | undefined {
    const { voters, spares } = this.scenario;
    const hasCapacity = this.#lastRaftId < MEMBERS_MAX && membership.members.length < voters + spares;
    const newcomer = hasCapacity ? memberOf(this.#lastRaftId + 1) : undefined;
    const change = drawMemberChange(this.#random, membership, { newcomer, memberOf });
    if (newcomer !== undefined && change?.kind !== 'remove' && change?.member === newcomer) {
      this.#lastRaftId = newcomer.raftId;
    }
    return change;
  }

  /** The liveness phase. Stops all faults and checks eventually_allAgree: all members reach the same state. */
  #converge(): number {
    this.#isSafetyPhase = false;
    this.#network.stopFaults();
    for (const member of this.#members.values()) {
      member.stopFaults();
      member.resume();
      member.disk.unflip();
      if (!member.isUp && !this.#groups.isEvicted(member.raftId)) {
        member.start();
      }
      member.pump();
    }
    const startedMs = this.#queue.nowMs;
    const committedBefore = this.#groups.safety.lastCommitted;
    const deadlineMs = startedMs + this.scenario.livenessMs;
    while (this.#queue.nowMs < deadlineMs) {
      this.#runUntil(this.#queue.nowMs + LIVENESS_CHECK_MS);
      if (this.#isConverged(committedBefore)) {
        this.#checkLogs();
        return this.#queue.nowMs - startedMs;
      }
    }
    const details = this.#describe();
    checkOneGroup(this.#groups.staleMembers(), details);
    throw new Violation('eventually_allAgree', details);
  }

  #isConverged(committedBefore: number): boolean {
    const leaders = this.#running().filter(
      ({ raftId, node }) => node?.isLeader === true && this.#groups.isInNewestEpoch(raftId),
    );
    const leader = leaders[0]?.node;
    if (
      leader === undefined ||
      this.#groups.staleMembers().length > 0 ||
      leaders.length > 1 ||
      this.#groups.safety.lastCommitted <= committedBefore
    ) {
      return false;
    }
    const { membership, commit, term } = leader.status();
    const isSettled = membership.votersOutgoing.length === 0;
    return (
      isSettled &&
      membership.members.every(({ raftId }) => {
        const member = this.#members.get(raftId);
        const status = member?.node?.status();
        // The workload continues, so a member only has to be in the leader's term and close to its commit index.
        return status?.term === term && (member?.application.logIndex ?? 0) + 10 >= commit;
      })
    );
  }

  #describe(): string {
    const lines = [...this.#members.values()].map((member) => {
      const status = member.node?.status();
      return `${String(member.raftId)}: ${JSON.stringify(status)}`;
    });
    return `no agreement after ${String(this.scenario.livenessMs)} ms without faults\n${lines.join('\n')}`;
  }
}
