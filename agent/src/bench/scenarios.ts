import { freemem, totalmem } from 'node:os';
import { join } from 'node:path';

import { sleep } from '@skep/io/timers';
import { errorMessage, present } from '@skep/kernel';

import type { BenchFleet } from './bench-fleet.ts';
import type { BenchManager } from './bench-manager.ts';
import type { AgentTotals } from './fleet-protocol.ts';
import { MANAGERS, imageOf, type FleetShape } from './fleet-shape.ts';
import { withinLimits } from './run-limits.ts';

/** The agents count as converged after this time without a change, if their state is that of the cluster. */
const QUIET_MS = 2000;
const POLL_MS = 1000;
/** Longer than the pause after which a proxy does a deferred reload. */
const REST_MS = 15_000;

export interface ScenarioResult {
  readonly scenario: string;
  /** An unplanned election took place. The figures are those of the former leader. */
  readonly hasLostLeadership: boolean;
  readonly seconds: number;
  /** The running nodes whose heartbeat timed out. Without peers that reach them, they are marked as down. */
  readonly falseDown: number;
  readonly blockCpuMs: number;
  readonly blockOutsideGcMs: number;
  readonly blockWallMs: number;
  readonly leaderCpuSeconds: number;
  readonly mainThreadSeconds: number;
  readonly leaderMb: number;
  /** The used heap of the main thread at the end, including garbage. */
  readonly heapMb: number;
  /** The size of the leader's data directory at the end. */
  readonly diskMb: number;
  readonly sentMb: number;
  readonly messages: number;
  readonly completeUpdates: number;
  readonly agentCpuSeconds: number;
  /** The longest wait of an agent for the event loop that it shares. It is a cost of the benchmark. */
  readonly agentLagMs: number;
}

export interface ScenarioOptions {
  readonly shape: FleetShape;
  readonly timeoutMs: number;
  readonly profileDirectory: string | undefined;
  readonly onResult: (result: ScenarioResult) => void;
}

const range = (length: number): number[] => Array.from({ length }, (_, index) => index);

/** Runs the scenarios on a fleet. Each ends when every agent has the state of the cluster. */
export class Scenarios {
  readonly #fleet: BenchFleet;
  readonly #options: ScenarioOptions;
  #leaderIndex = 0;
  #lostIndex: number | undefined;
  #release = 1;
  /** Sessions from before this time do not count. */
  #sinceMs = 0;
  #lagMs = 0;
  #lastTotals: AgentTotals | undefined;

  constructor(fleet: BenchFleet, options: ScenarioOptions) {
    this.#fleet = fleet;
    this.#options = options;
  }

  /** All agents connect at once. Then the projects and stacks are created. */
  async coldStart(): Promise<void> {
    const { nodes } = this.#options.shape;
    await this.#measure('cold start', async () => {
      await this.#fleet.powerOn(range(nodes));
      await this.#until(({ assigned }) => assigned === nodes);
      await this.#fleet.createProjects(this.#leader.client);
      await this.#fleet.deploy(this.#leader.client, this.#release);
    });
  }

  /** The leader's host stops responding. Afterwards, it starts again. */
  async loseLeader(): Promise<void> {
    const [lost, index] = [this.#leader, this.#leaderIndex];
    await this.#measure('leader lost', async () => {
      const { client } = this.#follower;
      this.#lostIndex = index;
      this.#sinceMs = Date.now();
      lost.freeze();
      await this.#fleet.powerOff([index]);
      await this.#until(async () => {
        this.#leaderIndex = await this.#fleet.leaderIndex(client).catch(() => index);
        return ![index, -1].includes(this.#leaderIndex);
      });
    });
    await lost.kill();
    await lost.start();
    await this.#fleet.powerOn([index]);
    this.#lostIndex = undefined;
    await this.#limited(this.#converge());
  }

  /** Every third worker loses power. When their tasks run elsewhere, they start again, without their state. */
  async loseNodes(): Promise<void> {
    const lost = range(this.#options.shape.nodes).filter((index) => index >= MANAGERS && index % 3 === 0);
    await this.#measure('third of nodes lost', () => this.#fleet.powerOff(lost));
    await this.#measure('these nodes return', () => this.#fleet.powerOn(lost));
  }

  async updateEverything(): Promise<void> {
    this.#release += 1;
    await this.#measure('rolling update', () => this.#fleet.deploy(this.#leader.client, this.#release));
  }

  get #leader(): BenchManager {
    return present(this.#fleet.managers[this.#leaderIndex], 'the leader');
  }

  get #follower(): BenchManager {
    const isFollower = (index: number): boolean => index !== this.#leaderIndex && index !== this.#lostIndex;
    return present(
      this.#fleet.managers.find((_, index) => isFollower(index)),
      'a follower',
    );
  }

  async #measure(scenario: string, begin: () => Promise<void>): Promise<void> {
    const { managers, processes, falseTimeouts } = this.#fleet;
    const { profileDirectory, onResult } = this.#options;
    const profiled =
      profileDirectory === undefined ? [] : [...managers.map(({ call }) => call), ...processes.slice(0, 1)];
    await this.#limited(this.#rest());
    await Promise.all(profiled.map((call) => (call as BenchManager['call'])('startProfile')));
    const samples = await Promise.all(managers.map(({ call }) => call('sample')));
    const before = await this.#totals();
    const startMs = Date.now();
    falseTimeouts.clear();
    this.#lagMs = 0;
    const after = await this.#limited(begin().then(() => this.#converge()));
    const leader = await this.#leader.call('sample');
    const former = present(samples[this.#leaderIndex], 'the first sample');
    const leaderIndex = await this.#fleet.leaderIndex(this.#leader.client);
    onResult({
      scenario,
      hasLostLeadership: leaderIndex !== this.#leaderIndex,
      seconds: (after.changedAtMs - startMs) / 1000,
      falseDown: falseTimeouts.size,
      blockCpuMs: leader.blockCpuMs,
      blockOutsideGcMs: leader.blockOutsideGcMs,
      blockWallMs: leader.blockWallMs,
      leaderCpuSeconds: (leader.cpuMs - former.cpuMs) / 1000,
      mainThreadSeconds: (leader.mainCpuMs - former.mainCpuMs) / 1000,
      leaderMb: leader.peakBytes / 1e6,
      heapMb: leader.heapBytes / 1e6,
      diskMb: (await this.#leader.diskBytes()) / 1e6,
      sentMb: (after.bytes - before.bytes) / 1e6,
      messages: after.messages - before.messages,
      completeUpdates: after.completeUpdates - before.completeUpdates,
      agentCpuSeconds: (after.cpuMs - before.cpuMs) / 1000,
      agentLagMs: this.#lagMs,
    });
    for (const [index, call] of profiled.entries()) {
      const role = index === leaderIndex ? 'leader' : index < MANAGERS ? 'follower' : 'agents';
      const path = join(profileDirectory ?? '', `${scenario.replaceAll(' ', '-')}-${role}.cpuprofile`);
      await (index === this.#lostIndex ? undefined : (call as BenchManager['call'])('saveProfile', path));
    }
    this.#leaderIndex = leaderIndex;
  }

  /**
   * Waits until the proxies have finished their deferred work, and collects the garbage of the agents. A full collection
   * stops all agents of a process, and they would then miss the few seconds in which they must reconnect.
   */
  async #rest(): Promise<void> {
    let [writes, { proxyWrites }] = [0, await this.#totals()];
    while (writes !== proxyWrites) {
      writes = proxyWrites;
      await sleep(REST_MS);
      ({ proxyWrites } = await this.#totals());
    }
    for (const call of this.#fleet.processes) {
      await call('collectGarbage');
    }
  }

  /** Returns the totals from before the verification, which queries a follower to keep load off the leader. */
  async #converge(): Promise<AgentTotals> {
    const { tasks } = this.#options.shape;
    return this.#until(async ({ assigned, current, running, changedAtMs }) => {
      const isComplete = assigned === this.#fleet.poweredOnCount && current === tasks && running === tasks;
      if (!isComplete || Date.now() - changedAtMs < QUIET_MS) {
        return false;
      }
      const differences = await this.#fleet.verify(this.#follower.client);
      if (differences.length > 0) {
        console.error(`${String(differences.length)} differences, such as ${differences[0] ?? ''}`);
        await sleep(QUIET_MS);
      }
      return differences.length === 0 && (await this.#totals()).changedAtMs === changedAtMs;
    });
  }

  async #totals(): Promise<AgentTotals> {
    const totals = await this.#fleet.totals(imageOf(this.#release), this.#sinceMs);
    this.#lagMs = Math.max(this.#lagMs, totals.lagMs);
    this.#lastTotals = totals;
    return totals;
  }

  async #until(isDone: (totals: AgentTotals) => boolean | Promise<boolean>): Promise<AgentTotals> {
    for (;;) {
      const totals = await this.#totals();
      if (await isDone(totals)) {
        return totals;
      }
      await sleep(POLL_MS);
    }
  }

  /** A failure includes how far the run got. */
  async #limited<T>(work: Promise<T>): Promise<T> {
    const reportProgress = (): void =>
      void this.#totals().then(
        () => console.error(this.#progress()),
        () => undefined,
      );
    const availableShare = (): number => freemem() / totalmem();
    try {
      return await withinLimits(work, { timeoutMs: this.#options.timeoutMs, availableShare, reportProgress });
    } catch (error) {
      throw new Error(`${errorMessage(error)}: ${this.#progress()}`, { cause: error });
    }
  }

  #progress(): string {
    const { assigned = 0, current = 0, completeUpdates = 0 } = this.#lastTotals ?? {};
    const { managers, agents } = this.#fleet.residentMb();
    return (
      `${String(assigned)} agents connected, ${String(current)} tasks up to date, ` +
      `${String(completeUpdates)} complete updates, ${String(this.#fleet.falseTimeouts.size)} false timeouts; ` +
      `managers ${managers.join(', ')} MB, agents ${String(agents)} MB with a lag of up to ${(this.#lagMs / 1000).toFixed(0)} s`
    );
  }
}
