import { Prng, assert } from '@skep/kernel';
import { Violation } from '@skep/orchestrator/checkers';
import type { Message } from '@skep/raft';
import type { ReadTx } from '@skep/store';
import { SimDataPath } from './sim-data-path.ts';

import { RaftSafety } from '../checkers/raft-safety.ts';
import { EventQueue } from '../core/event-queue.ts';
import { isRaftPlant, type Plant } from '../core/plants.ts';
import { schedulePoisson } from '../core/poisson.ts';
import { SimProcess } from '../core/sim-process.ts';
import { TraceHash } from '../core/trace-hash.ts';
import type { RaftRun } from '../raft/raft-world.ts';
import { SimMember } from '../raft/sim-member.ts';
import { SimNetwork } from '../raft/sim-network.ts';
import { describeManagers, convergenceFailure, findProblem } from './convergence.ts';
import { createSimCluster } from './create-sim-cluster.ts';
import { requestJoin, type JoinNetwork } from './joining.ts';
import { ManagerProcess } from './manager-process.ts';
import { startNemesis } from './nemesis.ts';
import { Requests } from './requests.ts';
import { restoredStore } from './restored-store.ts';
import { followRole } from './roles.ts';
import { SimAgent } from './sim-agent.ts';
import { SimConnections } from './sim-connections.ts';
import { SimEngine } from './sim-engine.ts';
import { HostClock, type SimHost } from './sim-host.ts';
import { SimManager, addressOf } from './sim-manager.ts';
import { SimSessions } from './sim-sessions.ts';
import { SwarmCheckers } from './swarm-checkers.ts';
import type { SwarmScenario } from './swarm-scenario.ts';
import { repairAll } from './workload.ts';
import type { WorldContext } from './world-context.ts';
import { combine, type CombinedExtension, type WorldExtension } from './world-extension.ts';

export interface ExtensionContext {
  readonly world: SwarmWorld;
  /** A random stream that no other extension uses. */
  readonly random: Prng;
  readonly plant: Plant | undefined;
}

/** The extensions of a world. The key names the extension's random stream. */
export type Extensions = Readonly<Record<string, (context: ExtensionContext) => WorldExtension>>;

const SETUP_MS = 60_000;
const DRAIN_TIMEOUT_MS = 20_000;
const LOG_CHECK_MS = 1_000;
const LIVENESS_CHECK_MS = 500;
const CHECKPOINT_MS = 1_000;
const JOINED_RAFT_IDS = 100;
/** The managers' states are compared at every multiple of this index. */
const DIGEST_EVERY = 3;

/** Statistics of one run. */
export interface SwarmRun extends Omit<RaftRun, 'scenario' | 'reads' | 'membershipChanges'> {
  readonly scenario: SwarmScenario;
  /** User commands that were acknowledged. */
  readonly changes: number;
  /** Tasks whose process ran. */
  readonly tasks: number;
  readonly sessions: number;
  /** Managers that joined the group. */
  readonly joins: number;
}

/**
 * Simulates a cluster in one process, driven by one seed: managers with the real Raft, store, control loops and
 * dispatcher, hosts with the real worker on a simulated engine, a workload and a nemesis.
 */
export class SwarmWorld implements WorldContext {
  readonly seed: number;
  readonly scenario: SwarmScenario;
  readonly queue = new EventQueue();
  readonly random: Prng;
  readonly network: SimNetwork;
  readonly hosts: readonly SimHost[];
  readonly connections: SimConnections;
  readonly sessions: SimSessions;
  readonly trace = new TraceHash();
  readonly requests: Requests = new Requests(this);
  readonly #root: Prng;
  readonly #dataPath: SimDataPath;
  #safety = new RaftSafety();
  #checkers = new SwarmCheckers();
  readonly #plant: Plant | undefined;
  readonly #extensions: readonly WorldExtension[];
  readonly #extension: CombinedExtension;
  isSafetyPhase = true;
  crashCount = 0;
  corruptLogCount = 0;
  /** The host of each member. Joining members get IDs far above the founder's. */
  readonly #hostOfMember = new Map<number, SimHost>();
  #lastRaftId = JOINED_RAFT_IDS;
  #appliedIndex = 0;
  #failure: unknown;

  constructor(seed: number, scenario: SwarmScenario, extensions: Extensions, plant?: Plant) {
    this.seed = seed;
    this.scenario = scenario;
    this.#plant = plant;
    this.#root = new Prng(seed);
    this.random = this.#root.fork('swarm world');
    this.network = new SimNetwork({
      queue: this.queue,
      random: this.#root.fork('network'),
      faults: this.scenario,
      memberOf: (raftId) => this.#memberOf(raftId),
      hostOf: (raftId) => this.#hostOfMember.get(raftId)?.number ?? 0,
    });
    this.connections = new SimConnections({
      queue: this.queue,
      random: this.#root.fork('connections'),
      latencyMs: this.scenario.latencyMs,
      isCut: (from, to) => this.network.isCut(from, to),
      trace: (from, to, bytes) => this.trace.record(this.queue.nowMs, from, to, bytes),
    });
    this.#dataPath = new SimDataPath(this, this.#root.fork('data path'));
    this.sessions = new SimSessions(this, plant);
    this.hosts = Array.from({ length: this.scenario.hosts }, (_, i) => this.#newHost(i + 1));
    this.#extensions = Object.entries(extensions).map(([name, create]) =>
      create({ world: this, random: this.#root.fork(name), plant }),
    );
    this.#extension = combine(this.#extensions);
  }

  #newHost(number: number): SimHost {
    const random = this.#root.fork(`host ${String(number)}`);
    const jitter = random.fork('timers');
    const newProcess = (): SimProcess => new SimProcess(this.queue, () => jitter.nextInt(3));
    const process = newProcess();
    const clock = new HostClock(process);
    const nodeId = `node${String(number)}`;
    const address = `10.1.0.${String(number)}`;
    process.setClockRate(1 + (random.nextFloat() * 2 - 1) * this.scenario.clockDriftShare);
    const managerProcess = newProcess();
    const agent: SimAgent = new SimAgent({
      host: number,
      nodeId,
      address,
      describeEngine: () => this.#extension.engineOf(nodeId),
      proxy: () => this.#extension.proxyOf(nodeId),
      role: () => host.role,
      onDesiredRole: (role) => {
        followRole(this, host, role);
      },
      process,
      engine: this.#newEngine(number, random.fork('engine')),
      random: random.fork('agent'),
      plant: this.#plant,
      nowMs: () => clock.nowMs(),
      managers: this.#managerAddresses(),
      dial: this.sessions.dialerOf(nodeId, this.#root.fork(`plants ${String(number)}`)),
      openProbeLink: () => this.#dataPath.open(host),
      onSession: () => {
        this.sessions.opened(nodeId);
        this.#extension.onSession(nodeId);
      },
      onNetworks: (assigned) => {
        const running = agent.engine.running.map(({ taskId }) => taskId);
        this.check(() => this.#checkers.onNetworks(assigned, running));
      },
    });
    const manager = new ManagerProcess({
      process: managerProcess,
      newMember: (raftId) => this.#newMember(host, raftId),
      requestJoin: (onJoined) => {
        requestJoin(this.#joinNetwork, host, onJoined);
      },
    });
    const role = number <= this.scenario.managers ? 'manager' : 'worker';
    const host: SimHost = { number, nodeId, address, clock, agent, manager, role };
    return host;
  }

  get #joinNetwork(): JoinNetwork {
    const { queue, random, hosts } = this;
    const isCut = (from: number, to: number): boolean => this.network.isCut(from, to);
    return { queue, random, latencyMs: this.scenario.latencyMs, hosts, isCut };
  }

  #newEngine(host: number, random: Prng): SimEngine {
    const { engineMs, pullFailureShare, startFailureShare } = this.scenario;
    return new SimEngine({
      host,
      queue: this.queue,
      random,
      engineMs,
      pullFailureShare,
      startFailureShare,
      plant: this.#plant,
      onCreated: (_host, container) => this.#extension.onContainer(host, container),
      onStarted: (_host, container) => {
        const { taskId } = container;
        this.check(() => this.#extension.onContainer(host, container));
        this.trace.record(this.queue.nowMs, 'start', taskId);
        this.check(() => this.#checkers.onStarted(host, taskId));
      },
      onStopping: (container) => this.check(() => this.#extension.onStopping(container)),
      onEnded: (_host, container) => {
        const { taskId, exitCode } = container;
        this.#extension.onContainer(host, container);
        this.trace.record(this.queue.nowMs, 'end', taskId, exitCode);
        this.#checkers.onEnded(taskId);
      },
    });
  }

  /** Returns the initial manager addresses of an agent. */
  #managerAddresses(): { readonly nodeId: string; readonly addr: string }[] {
    return Array.from({ length: this.scenario.managers }, (_, i) => ({
      nodeId: `node${String(i + 1)}`,
      addr: addressOf(i + 1),
    }));
  }

  #newMember(host: SimHost, raftId: number): SimMember<SimManager> {
    const random = this.#root.fork(`manager ${String(raftId)}`);
    const { process } = host.manager;
    this.#hostOfMember.set(raftId, host);
    const member: SimMember<SimManager> = new SimMember<SimManager>(raftId, {
      queue: this.queue,
      random,
      scenario: this.scenario,
      clockDriftShare: this.scenario.clockDriftShare,
      plant: isRaftPlant(this.#plant) ? this.#plant : undefined,
      process,
      newApplication: () =>
        new SimManager({
          nodeId: host.nodeId,
          addr: addressOf(host.number),
          process,
          clock: host.clock,
          random: random.fork(`control plane ${String(process.life)}`),
          plant: this.#plant,
          extension: this.#extension,
          newRaftId: () => {
            this.#lastRaftId += 1;
            return this.#lastRaftId;
          },
          pump: () => {
            member.pump();
          },
          onApplied: (store, applied) => {
            if (applied.logIndex > this.#appliedIndex) {
              this.#appliedIndex = applied.logIndex;
              this.check(() => this.#checkers.onApplied(store.view(), applied.events));
              this.check(() => this.#extension.onApplied(store.view(), applied));
            }
          },
          onFatal: (error) => this.#fail(error),
        }),
      observer: {
        onSend: (message) => this.#onSend(message),
        onLeader: ({ running }) => {
          this.#safety.onLeader(running);
        },
        onCommitted: ({ running }, entry) => {
          this.#safety.onCommitted(running, entry);
        },
        onApplied: (source) => {
          this.#compareState(source);
        },
        onRead: ({ application }, context, logIndex) => application.onRead(context, logIndex),
      },
    });
    return member;
  }

  #compareState({ raftId, application }: SimMember<SimManager>): void {
    const { logIndex, replica } = application;
    if (logIndex % DIGEST_EVERY === 0) {
      const digest = replica.store.digest();
      this.trace.record(raftId, logIndex, digest);
      this.#safety.onApplied(raftId, logIndex, digest);
    }
  }

  hostOf(nodeId: string): SimHost {
    const host = this.hosts.find((each) => each.nodeId === nodeId);
    assert(host !== undefined, `${nodeId} is not a host`);
    return host;
  }

  /** Runs a checker, and fails the run even if the calling code under test catches errors. */
  check(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Fails the run if a background promise rejects. */
  guard(work: Promise<unknown>): void {
    work.catch((error: unknown) => {
      this.#fail(error);
    });
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
  }

  #onSend(message: Message): boolean {
    this.#safety.onMessage(message);
    this.trace.record(this.queue.nowMs, message.type, message.from, message.to, message.term);
    return this.network.send(message);
  }

  /** Returns the member with this ID, or undefined if its disk was discarded. */
  #memberOf(raftId: number): SimMember<SimManager> | undefined {
    const member = this.#hostOfMember.get(raftId)?.manager.member;
    return member?.raftId === raftId ? member : undefined;
  }

  /**
   * Sets up the cluster, runs the safety phase, then the liveness phase.
   * @throws Violation if an invariant is violated, or any error that the code under test throws.
   */
  async run(): Promise<SwarmRun> {
    await this.#setUp();
    this.#startWorkload();
    this.#extension.start();
    startNemesis(this);
    const endMs = this.queue.nowMs + this.scenario.safetyMs;
    await this.#runUntil(endMs);
    const convergedAfterMs = await this.#converge();
    return {
      ...this.#extension.figures,
      seed: this.seed,
      scenario: this.scenario,
      simulatedMs: this.queue.nowMs,
      committed: this.#safety.lastCommitted,
      leaders: this.#safety.leaderCount,
      messages: this.network.sentCount,
      crashes: this.crashCount,
      changes: this.requests.acknowledgedCount,
      tasks: this.#checkers.taskCount,
      sessions: this.connections.count,
      joins: this.#lastRaftId - JOINED_RAFT_IDS,
      repairs: this.hosts.reduce((sum, { manager }) => sum + (manager.member?.disk.repairCount ?? 0), 0),
      corruptLogs: this.corruptLogCount,
      convergedAfterMs,
      traceHash: this.trace.value,
    };
  }

  /** Runs all events up to `untilMs`, and drains the microtasks after each. */
  async #runUntil(untilMs: number): Promise<void> {
    while (this.queue.step(untilMs)) {
      await drainMicrotasks();
      if (this.#failure !== undefined) {
        throw this.#failure as Error;
      }
    }
  }

  async #setUp(): Promise<void> {
    this.queue.every(LOG_CHECK_MS, () => {
      const nodes = this.hosts
        .map(({ manager }) => manager.member?.node)
        .filter((node) => node !== undefined);
      this.#safety.checkLogs(nodes);
    });
    this.queue.every(CHECKPOINT_MS, () => {
      this.hosts.forEach(({ agent }) => agent.checkpoint());
    });
    const [first, ...others] = this.hosts;
    first?.manager.bootstrap({ raftId: 1, nodeId: first.nodeId, addr: addressOf(first.number) });
    let isCreated = false;
    this.requests.retryUntilAcknowledged(
      (tx) => {
        createSimCluster(tx, this.hosts);
        this.#extension.setUp(tx);
      },
      () => {
        isCreated = true;
      },
    );
    await this.#runUntilTrue('clusterIsSetUp', () => isCreated);
    others.filter(({ role }) => role === 'manager').forEach(({ manager }) => manager.start());
    await this.#runUntilTrue('managersHaveJoined', () => {
      const members = this.anyLeader()?.members ?? [];
      return members.filter(({ role }) => role === 'voter').length === this.scenario.managers;
    });
    this.hosts.forEach(({ agent }) => agent.start());
  }

  /** @throws Violation on timeout. */
  async #runUntilTrue(property: string, isTrue: () => boolean): Promise<void> {
    const deadlineMs = this.queue.nowMs + SETUP_MS;
    while (!isTrue()) {
      if (this.queue.nowMs >= deadlineMs) {
        const managers = describeManagers(this.hosts);
        throw new Violation(`eventually_${property}`, `not within ${String(SETUP_MS)} ms\n${managers}`);
      }
      await this.#runUntil(this.queue.nowMs + LIVENESS_CHECK_MS);
    }
  }

  #startWorkload(): void {
    const schedule = { queue: this.queue, random: this.random, isOn: () => this.isSafetyPhase };
    for (const extension of this.#extensions) {
      const next = extension.nextCommand?.bind(extension);
      if (next !== undefined) {
        schedulePoisson(schedule, this.scenario.commandsPerMinute, () =>
          this.guard(this.requests.command(next())),
        );
      }
    }
  }

  /** Discards all managers, and restores a backup on the first. The others join it again. Returns the restored state. */
  restore(backup: Uint8Array): ReadTx {
    const store = restoredStore(backup);
    this.trace.record(this.queue.nowMs, 'restore', store.logIndex);
    this.#safety = new RaftSafety();
    this.#checkers = this.#checkers.afterRestore(store.view());
    this.#appliedIndex = store.logIndex;
    this.#lastRaftId += 1;
    for (const { number, nodeId, manager } of this.hosts.filter(({ role }) => role === 'manager')) {
      this.connections.died(manager.process, true);
      manager.discard();
      if (number === 1) {
        manager.restore(
          { raftId: this.#lastRaftId, nodeId, addr: addressOf(number) },
          store.logIndex,
          store.snapshot(),
        );
      } else {
        manager.start();
      }
    }
    return store.view();
  }

  /** The host of the leader with the highest term. */
  get leader(): SimHost | undefined {
    const termOf = ({ manager }: SimHost): number => manager.member?.node?.term ?? 0;
    return this.hosts
      .filter(({ manager }) => manager.plane?.isLeading === true)
      .sort((a, b) => termOf(b) - termOf(a))[0];
  }

  /** Picks a manager that considers itself the leader. There may be several, or none. */
  anyLeader(): SimManager | undefined {
    const leading = this.hosts
      .filter(({ manager }) => !manager.process.isPaused)
      .map(({ manager }) => manager.plane)
      .filter((plane) => plane?.isLeading === true);
    return leading.length === 0 ? undefined : this.random.pick(leading);
  }

  /** The liveness phase. Stops all faults, then waits for the cluster to converge without leaks. */
  async #converge(): Promise<number> {
    this.isSafetyPhase = false;
    this.network.stopFaults();
    for (const { agent, manager } of this.hosts) {
      agent.engine.stopFaults();
      agent.process.resume();
      if (!agent.process.isUp) {
        agent.start();
      }
      manager.member?.disk.unflip();
      manager.member?.stopFaults();
      if (manager.isEnabled && !manager.process.isUp) {
        manager.start();
      }
      manager.resume();
    }
    // Drain pending requests, so that none commits after the repair. Requests to crashed managers never settle.
    const drainDeadlineMs = this.queue.nowMs + DRAIN_TIMEOUT_MS;
    while (!this.requests.areSettled && this.queue.nowMs < drainDeadlineMs) {
      await this.#runUntil(this.queue.nowMs + LIVENESS_CHECK_MS);
    }
    const startedMs = this.queue.nowMs;
    const repair = { isDone: false };
    this.requests.retryUntilAcknowledged(repairAll, () => {
      repair.isDone = true;
    });
    const deadlineMs = startedMs + this.scenario.livenessMs;
    while (this.queue.nowMs < deadlineMs) {
      await this.#runUntil(this.queue.nowMs + LIVENESS_CHECK_MS);
      if (repair.isDone && (this.#extension.problem() ?? findProblem(this.hosts)) === undefined) {
        return this.queue.nowMs - startedMs;
      }
    }
    throw convergenceFailure(this.hosts, this.scenario.livenessMs, this.#extension.problem());
  }
}

/** Resolves once all pending microtasks have run. */
function drainMicrotasks(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
