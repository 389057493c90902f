import type { Prng } from '@skep/kernel';

import type { Partition } from '../raft/sim-network.ts';
import type { SimHost } from '../swarm/sim-host.ts';
import type { SwarmWorld } from '../swarm/swarm-world.ts';
import type { CombinedScenario, InterruptionKind } from './combined-scenario.ts';

type Kind = InterruptionKind | 'handover';

const SAMPLE_MS = 250;
/** A cluster counts as healthy when all nodes have been ready for this long. */
const HEALTHY_MS = 4_000;
/** Covers the detection of the silent nodes, and the grace that the followers give a leader. */
const HANDOVER_CUT_MS = 25_000;

/** An interruption that began in a healthy cluster. Nothing else has failed since, but it may have ended. */
export interface SingleFault {
  readonly startedMs: number;
  /** Undefined for a stalled leader. */
  readonly partition: Partition | undefined;
}

/** Injects faults that last 1 to 60 s, and that no container notices. */
export class Interruptions {
  readonly figures = { interruptions: 0, singleFaults: 0 };
  readonly #world: SwarmWorld;
  readonly #random: Prng;
  readonly #scenario: CombinedScenario;
  #singleFault: SingleFault | undefined;
  #stalled: SimHost | undefined;
  #activeCount = 0;
  #healthySinceMs = 0;
  #processStates = '';

  constructor(world: SwarmWorld, random: Prng, scenario: CombinedScenario) {
    this.#world = world;
    this.#random = random;
    this.#scenario = scenario;
  }

  get singleFault(): SingleFault | undefined {
    return this.#singleFault;
  }

  start(): void {
    this.#world.queue.every(SAMPLE_MS, () => this.#sample());
    for (let i = 0; i < this.#scenario.concurrentInterruptions; i += 1) {
      this.#scheduleNext(i === 0 && this.#scenario.hasHandover);
    }
  }

  #sample(): void {
    const { hosts, queue, leader, sessions } = this.#world;
    const processes = hosts.flatMap(({ agent, manager }) => [agent.process, manager.process]);
    const states = processes.map(({ life }) => life).join();
    const hasOtherFault =
      states !== this.#processStates ||
      processes.some((each) => each.isPaused && each !== this.#stalled?.manager.process);
    this.#processStates = states;
    if (hasOtherFault) {
      this.#singleFault = undefined;
    }
    const tx = leader?.manager.plane?.replica.store.view();
    const isReady = ({ nodeId }: SimHost): boolean =>
      tx?.get('node', nodeId)?.status.state === 'ready' && sessions.of(nodeId)?.manager === leader;
    if (hasOtherFault || this.#activeCount > 0 || !hosts.every(isReady)) {
      this.#healthySinceMs = queue.nowMs;
    }
  }

  #scheduleNext(isHandover = false): void {
    const world = this.#world;
    const random = this.#random;
    world.queue.after(2_000 + random.nextInt(18_000), () => {
      if (!world.isSafetyPhase) {
        return;
      }
      const end = this.#begin(isHandover ? 'handover' : random.pick(this.#scenario.interruptions));
      this.#activeCount += 1;
      const durationMs = 1_000 + random.nextInt(random.pick([6_000, 12_000, 12_000, 59_000]));
      world.queue.after(isHandover ? HANDOVER_CUT_MS : durationMs, () => {
        end();
        this.#activeCount -= 1;
        this.#scheduleNext();
      });
    });
  }

  /** Returns a function that ends the interruption. */
  #begin(kind: Kind): () => void {
    const { queue, network, trace, hosts, leader = this.#random.pick(hosts) } = this.#world;
    const partition = kind === 'stalledLeader' ? undefined : this.#drawPartition(kind, leader);
    this.#sample();
    const isSingle = queue.nowMs - this.#healthySinceMs >= HEALTHY_MS;
    this.#singleFault = isSingle ? { startedMs: queue.nowMs, partition } : undefined;
    this.figures.interruptions += 1;
    this.figures.singleFaults += Number(isSingle);
    trace.record(queue.nowMs, kind, JSON.stringify(partition ?? leader.number));
    if (partition !== undefined) {
      return network.partition(partition);
    }
    this.#stalled = leader;
    leader.manager.pause();
    return () => {
      this.#stalled = undefined;
      leader.manager.resume();
    };
  }

  #drawPartition(kind: Exclude<Kind, 'stalledLeader'>, leader: SimHost): Partition {
    const { hosts } = this.#world;
    const random = this.#random;
    const numbers = hosts.map(({ number }) => number);
    const group = random.shuffle([...numbers]).slice(0, 1 + random.nextInt(hosts.length - 1));
    const isolate = (side: readonly number[], from = numbers): Partition => ({
      side,
      others: from.filter((number) => !side.includes(number)),
    });
    switch (kind) {
      case 'partition':
        return { ...isolate(group), isOneWay: random.chance(0.2) };
      case 'controlCut':
        return { ...isolate(group), isControlOnly: true };
      case 'handover':
      case 'leaderLinkCut': {
        // A leader that keeps one follower stays in office, so a wide cut calls for a handover.
        const follower = hosts.find((host) => host !== leader && host.role === 'manager');
        const isWide = follower !== undefined && (kind === 'handover' || group.length > hosts.length / 2);
        return isolate(
          [leader.number],
          isWide ? numbers.filter((number) => number !== follower.number) : group,
        );
      }
      case 'isolatedLeader':
        return isolate([leader.number]);
      case 'isolatedManagers':
        return isolate(hosts.flatMap(({ number, role }) => (role === 'manager' ? number : [])));
    }
  }
}
