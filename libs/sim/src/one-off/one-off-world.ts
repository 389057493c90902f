import { ControllerLoop, type StreamChannel } from '@skep/controlplane';
import { OneOffController, type OneOffPorts } from '@skep/controlplane/one-off';
import type { Prng } from '@skep/kernel';
import { Violation } from '@skep/orchestrator/checkers';
import type { AppliedEntry, Kind, ReadTx, WriteTx } from '@skep/store';

import type { Plant } from '../core/plants.ts';
import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import { drawSwarmScenario, type SwarmScenario } from '../swarm/swarm-scenario.ts';
import type { SwarmWorld, ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

const RUNS_PER_MINUTE = 40;
const ACTOR = { name: 'user:sim', from: 'sim', via: 'cli' } as const;

/** A swarm scenario with frequent failovers. */
export function drawOneOffScenario(random: Prng): SwarmScenario {
  return {
    ...drawSwarmScenario(random.fork('swarm')),
    managers: 3,
    hosts: 3 + random.nextInt(2),
    safetyMs: 40_000 + random.nextInt(20_000),
    transferPerMinute: 2 + random.nextInt(4),
    roleChangesPerMinute: 0,
  };
}

export const ONE_OFF_EXTENSIONS: Extensions = {
  'one-off clients': (context) => new OneOffExtension(context),
};

/** Clients start one-off tasks of the cluster's services, and then wait, cancel or disappear. */
class OneOffExtension implements WorldExtension {
  readonly #world: SwarmWorld;
  readonly figures = { oneOffTasks: 0, oneOffStarts: 0, oneOffFailovers: 0 };
  readonly #random: Prng;
  readonly #plant: Plant | undefined;
  readonly #managers = new Map<string, { parts: ManagerParts; loop: ControllerLoop<OneOffController> }>();
  /** The one-off tasks after the latest committed entry, and those whose container has started. */
  readonly #stored = new Set<string>();
  readonly #started = new Set<string>();

  constructor({ world, random, plant }: ExtensionContext) {
    this.#world = world;
    this.#random = random;
    this.#plant = plant;
  }

  start(): void {
    const world = this.#world;
    const schedule = { queue: world.queue, random: this.#random, isOn: () => world.isSafetyPhase };
    schedulePoisson(schedule, RUNS_PER_MINUTE, () => {
      this.#run();
    });
  }

  duties(parts: ManagerParts): Duties {
    const ports: OneOffPorts = {
      ...parts.ports,
      openOnNode: (nodeId, open) => parts.dispatcher.openStream(nodeId, open),
    };
    const loop = new ControllerLoop(ports, (term) => new OneOffController(this.#planted(ports), term));
    this.#managers.set(parts.nodeId, { parts, loop });
    return { leader: [loop] };
  }

  /** Planted bug: the control loops do not recognize one-off tasks. */
  loopTx(tx: WriteTx): WriteTx {
    const get = (kind: Kind, id: string): unknown => {
      const task = kind === 'task' ? tx.get(kind, id) : undefined;
      return task === undefined ? tx.get(kind, id) : { ...task, oneOff: undefined };
    };
    return this.#plant === 'loopsSeeOneOffTasks' ? withOverrides(tx, { get } as Partial<WriteTx>) : tx;
  }

  /** Planted bug: a new leader does not see the one-off tasks of its predecessors. */
  #planted(ports: OneOffPorts): OneOffPorts {
    if (this.#plant !== 'forgetOneOffTasks') {
      return ports;
    }
    const inherited = new Set(this.#stored);
    const hiding = (tx: ReadTx): ReadTx => {
      const get = (kind: Kind, id: string): unknown => (inherited.has(id) ? undefined : tx.get(kind, id));
      return withOverrides(tx, { get } as Partial<ReadTx>);
    };
    return {
      ...ports,
      view: (fn) => ports.view((tx) => fn(hiding(tx))),
      update: (context, fn) => ports.update(context, (tx) => fn(hiding(tx) as WriteTx)),
    };
  }

  /** Sends a request to a manager that considers itself the leader. */
  #run(): void {
    const random = this.#random;
    const leaders = [...this.#managers.values()].filter(
      ({ parts }) => parts.process.isUp && parts.isLeader(),
    );
    if (leaders.length === 0) {
      return;
    }
    const { parts, loop } = random.pick(leaders);
    parts.process.post(0, () => {
      const services = parts.ports.view((tx) => tx.list('service'));
      const options = { cmd: ['migrate'], ...(random.chance(0.2) ? { timeoutMs: 2_000 } : {}) };
      const service = services.length === 0 ? 'absent' : random.pick(services).id;
      const channel = loop.current?.open({ service, options, actor: ACTOR, requestId: parts.ports.newId() });
      if (channel !== undefined) {
        this.#serve(channel, parts);
      }
    });
  }

  #serve(channel: StreamChannel, { process }: ManagerParts): void {
    const random = this.#random;
    channel.onItem(() => undefined);
    // Some clients leave before their task exists.
    process.post(random.nextInt(random.chance(0.2) ? 50 : 15_000), () => {
      if (random.chance(0.3)) {
        channel.send({ type: 'hangUp' });
      } else if (this.#plant !== 'missDisconnect') {
        channel.close();
      }
    });
  }

  onContainer(_host: number, { state, taskId, labels }: SimContainer): void {
    if (state === 'running' && labels['skep.one-off'] !== undefined && !this.#started.has(taskId)) {
      this.#started.add(taskId);
      this.figures.oneOffStarts += 1;
    }
  }

  onApplied(tx: ReadTx, { events }: AppliedEntry): void {
    for (const event of events) {
      const task = event.kind === 'task' ? (event.new ?? event.old) : undefined;
      if (task?.oneOff === undefined) {
        continue;
      }
      if (event.new === undefined) {
        this.#stored.delete(task.id);
        this.figures.oneOffFailovers += Number(task.oneOff.stopReason === 'unknown');
      } else if (task.oneOff.preStartStep === undefined && !this.#stored.has(task.id)) {
        // The `pre_start` steps of the latest release stay, because they hold its result.
        this.#stored.add(task.id);
        this.figures.oneOffTasks += 1;
      }
      if (task.desiredState === 'remove' || tx.tasksByService(task.oneOff.serviceId).includes(task)) {
        throw new Violation('anytime_oneOffIsNoReplica', `the control loops manage one-off task ${task.id}`);
      }
    }
  }

  /** The swarm world then checks that no container or address is left. */
  problem(): Problem | undefined {
    const [id] = this.#stored;
    return id === undefined
      ? undefined
      : { property: 'eventually_oneOffTasksAreRemoved', text: `one-off task ${id} has not been removed` };
  }
}
