import type { Prng } from '@skep/kernel';

import type { SimHost } from '../swarm/sim-host.ts';
import type { SwarmWorld } from '../swarm/swarm-world.ts';

/** No lease may end because of one of these. */
export const HARMLESS_FAULTS = ['leaderCrash', 'agentRestart', 'shortAgentCrash', 'shortPartition'] as const;
/** The task must fail over. */
export const FATAL_FAULTS = ['powerLoss', 'partition', 'agentFreeze', 'agentCrash'] as const;
/** Each of these aims at one rule of the protocol. */
export const TARGETED_FAULTS = [
  'quorumLoss',
  'delayedGrant',
  'staleLeader',
  'partitionWithLeader',
  'partitionAfterRestart',
  'restartAndElection',
] as const;

export type LeaseFault = (typeof HARMLESS_FAULTS | typeof FATAL_FAULTS | typeof TARGETED_FAULTS)[number];

/** Long enough for a lease to expire, and for the replacement to start. */
export const OUTAGE_MS = 35_000;

/** Injects faults into the host of a task with a lease, and into the managers. Each fault ends automatically. */
export class LeaseFaults {
  readonly #world: SwarmWorld;
  readonly #random: Prng;
  readonly #onRequest = new Map<string, () => void>();
  readonly #onSession = new Map<string, () => void>();

  constructor(world: SwarmWorld, random: Prng) {
    this.#world = world;
    this.#random = random;
  }

  /** Call it when a leader receives a lease request. */
  requested(nodeId: string): void {
    this.#trigger(this.#onRequest, nodeId);
  }

  sessionOpened(nodeId: string): void {
    this.#trigger(this.#onSession, nodeId);
  }

  inject(fault: LeaseFault, victim: SimHost): void {
    const { leader = victim, hosts, queue } = this.#world;
    const faults: Record<LeaseFault, () => void> = {
      leaderCrash: () => this.#crashManager(leader, 3_000),
      agentRestart: () => this.#restartAgent(victim, 1_000 + this.#random.nextInt(40_000)),
      shortAgentCrash: () => this.#crashAgent(victim, 6_000),
      shortPartition: () => this.isolate([victim], 6_000),
      powerLoss: () => this.#powerOff(victim),
      partition: () => this.isolate([victim], OUTAGE_MS),
      agentFreeze: () => this.#pauseAgent(victim, OUTAGE_MS),
      agentCrash: () => this.#crashAgent(victim, OUTAGE_MS),
      quorumLoss: () => hosts.slice(0, 2).forEach((host) => this.#crashManager(host, OUTAGE_MS)),
      delayedGrant: () =>
        this.#onRequest.set(victim.nodeId, () => {
          this.#pauseAgent(victim, 12_000);
          queue.after(500, () => this.isolate([victim], OUTAGE_MS));
        }),
      staleLeader: () => {
        // Its Raft thread stalls, so it does not notice that it has lost the quorum.
        leader.manager.process.setClockRate(0.02);
        this.isolate([leader, victim], OUTAGE_MS);
        queue.after(OUTAGE_MS, () => {
          leader.manager.process.setClockRate(1);
          this.#crashManager(leader, 100);
        });
      },
      partitionWithLeader: () => this.isolate([leader, victim], OUTAGE_MS),
      partitionAfterRestart: () => {
        this.#onSession.set(victim.nodeId, () => this.isolate([victim], OUTAGE_MS));
        this.#restartAgent(victim, 1_000);
      },
      restartAndElection: () => {
        this.#restartAgent(victim, OUTAGE_MS);
        queue.after(1_000, () => this.#crashManager(leader, 3_000));
      },
    };
    this.#world.trace.record(queue.nowMs, fault, victim.number);
    faults[fault]();
  }

  isolate(side: readonly SimHost[], durationMs: number): void {
    const { network, hosts, queue } = this.#world;
    const others = hosts.filter((host) => !side.includes(host));
    const numbersOf = (group: readonly SimHost[]): number[] => group.map(({ number }) => number);
    const isControlOnly = this.#random.chance(0.3);
    const heal = network.partition({ side: numbersOf(side), others: numbersOf(others), isControlOnly });
    queue.after(durationMs, heal);
  }

  #trigger(traps: Map<string, () => void>, nodeId: string): void {
    const trap = traps.get(nodeId);
    traps.delete(nodeId);
    if (this.#world.isSafetyPhase) {
      trap?.();
    }
  }

  #crashManager({ manager }: SimHost, downtimeMs: number, isHostAlive = true): void {
    if (!manager.process.isUp) {
      return;
    }
    this.#world.connections.died(manager.process, isHostAlive);
    manager.crash();
    this.#world.queue.after(downtimeMs, () => {
      if (manager.isEnabled && !manager.process.isUp) {
        manager.start();
      }
    });
  }

  #crashAgent(host: SimHost, downtimeMs: number): void {
    this.#world.connections.died(host.agent.process, true);
    host.agent.crash();
    this.#startAgentAfter(host, downtimeMs);
  }

  #restartAgent(host: SimHost, downtimeMs: number): void {
    if (host.agent.process.isUp) {
      this.#world.guard(host.agent.stopForRestart().then(() => this.#startAgentAfter(host, downtimeMs)));
    }
  }

  #powerOff(host: SimHost): void {
    this.#crashManager(host, OUTAGE_MS, false);
    this.#world.connections.died(host.agent.process, false);
    host.agent.powerLoss();
    this.#startAgentAfter(host, OUTAGE_MS);
  }

  #startAgentAfter({ agent }: SimHost, downtimeMs: number): void {
    this.#world.queue.after(downtimeMs, () => {
      if (!agent.process.isUp) {
        agent.start();
      }
    });
  }

  #pauseAgent({ agent }: SimHost, durationMs: number): void {
    agent.process.pause();
    this.#world.queue.after(durationMs, () => agent.process.resume());
  }
}
