import type { Prng } from '@skep/kernel';
import {
  STACK_LABEL,
  START_AFTER_LABEL,
  isTerminalState,
  type Service,
  type ServiceSpec,
  type Task,
} from '@skep/model';
import { Violation, desiredStateOf, isLost } from '@skep/orchestrator/checkers';
import { createService, restartService, scaleService } from '@skep/orchestrator/features/services/service';
import { startStack, stopStack } from '@skep/orchestrator/features/stacks/stack-stop';
import type { AppliedEntry, Kind, ReadTx, WriteTx } from '@skep/store';

import type { Plant } from '../core/plants.ts';
import type { Command } from '../swarm/requests.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import { drawSwarmScenario, type SwarmScenario } from '../swarm/swarm-scenario.ts';
import type { ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

const STACK = 'shop';

function specOf(name: string, mode: ServiceSpec['mode'], labels: ServiceSpec['labels'] = {}): ServiceSpec {
  const task = { container: { image: 'good:1' }, restart: { delayNs: 1e8 } };
  return { name, labels: { [STACK_LABEL]: STACK, ...labels }, mode, task, update: { monitorNs: 1e9 } };
}

const SERVICES = [
  specOf('pg', { type: 'replicated', replicas: 1 }),
  specOf('web', { type: 'replicated', replicas: 2 }, { [START_AFTER_LABEL]: 'pg:started' }),
  specOf('exporter', { type: 'global' }),
];

/** A swarm scenario with frequent commands and failovers. */
export function drawStacksScenario(random: Prng): SwarmScenario {
  return {
    ...drawSwarmScenario(random.fork('swarm')),
    managers: random.pick([1, 3, 3]),
    hosts: 3,
    commandsPerMinute: 20 + random.nextInt(30),
    transferPerMinute: 2 + random.nextInt(8),
    roleChangesPerMinute: 0,
  };
}

export const STACK_EXTENSIONS: Extensions = { 'stacks workload': (context) => new StacksExtension(context) };

/** What a pass of the loops could read. A change that commits while the pass is in flight counts as later. */
interface PassView {
  readonly stoppedServiceIds: readonly string[];
  readonly readyNodeIds: readonly string[];
}

function viewOf(tx: ReadTx): PassView {
  return {
    stoppedServiceIds: tx.list('service').flatMap(({ id, stopped }) => (stopped === undefined ? [] : id)),
    readyNodeIds: tx.list('node').flatMap(({ id, status }) => (status.state === 'ready' ? id : [])),
  };
}

/** Users stop, change and start a stack. */
class StacksExtension implements WorldExtension {
  readonly figures = { interruptedTasks: 0 };
  readonly #random: Prng;
  readonly #plant: Plant | undefined;
  /** By the time of the pass, which its entry stores. */
  readonly #passes = new Map<number, PassView>();
  /** By service: the leader's time when its stop was applied. Other controllers can see the stop from then on. */
  readonly #stoppedAtMs = new Map<string, number>();
  readonly #world: ExtensionContext['world'];

  constructor({ world, random, plant }: ExtensionContext) {
    this.#world = world;
    this.#random = random;
    this.#plant = plant;
  }

  nextCommand(): Command {
    const { name: service } = this.#random.pick(SERVICES);
    const replicas = 1 + this.#random.nextInt(3);
    const change = this.#random.pick<(tx: WriteTx) => unknown>([
      (tx) => stopStack(tx, STACK, 'user'),
      (tx) => startStack(tx, STACK),
      (tx) => startStack(tx, STACK),
      (tx) => restartService(tx, { service }),
      (tx) => scaleService(tx, { service: 'web', replicas }),
    ]);
    return (tx) => {
      if (tx.get('service', service) === undefined) {
        SERVICES.forEach((each) => createService(tx, each, { newId: () => each.name }));
      } else {
        change(tx);
      }
    };
  }

  /** Planted bugs: the loops do not see that a service is stopped, or that its dependents are. */
  loopTx(tx: WriteTx): WriteTx {
    this.#passes.set(tx.nowMs, viewOf(tx));
    const running = ({ stopped: _hidden, ...service }: Service): Service => service;
    const get = (kind: Kind, id: string): unknown => {
      const service = kind === 'service' ? tx.get(kind, id) : undefined;
      return service === undefined ? tx.get(kind, id) : running(service);
    };
    const list = (kind: Kind): unknown => (kind === 'service' ? tx.list(kind).map(running) : tx.list(kind));
    return this.#plant !== 'ignoreStop' && this.#plant !== 'ignoreDependents'
      ? tx
      : withOverrides(tx, (this.#plant === 'ignoreStop' ? { get } : { list }) as Partial<WriteTx>);
  }

  onApplied(tx: ReadTx, { events }: AppliedEntry): void {
    for (const event of events) {
      if (event.kind === 'task' && event.new !== undefined) {
        this.#onTask(tx, event.old, event.new);
      } else if (event.kind === 'service' && event.new?.stopped && !event.old?.stopped) {
        this.#stoppedAtMs.set(event.id, this.#world.leader?.clock.nowMs() ?? 0);
      }
    }
  }

  #racedWithStop({ updatedAtMs, serviceId }: Task): boolean {
    return !this.#passes.has(updatedAtMs) && updatedAtMs <= (this.#stoppedAtMs.get(serviceId) ?? 0);
  }

  #onTask(tx: ReadTx, before: Task | undefined, task: Task): void {
    const { stoppedServiceIds, readyNodeIds } = this.#passes.get(task.updatedAtMs) ?? viewOf(tx);
    const isStopped = stoppedServiceIds.includes(task.serviceId);
    if (
      isStopped &&
      !this.#racedWithStop(task) &&
      desiredStateOf(task) === 'running' &&
      (before && desiredStateOf(before)) !== 'running'
    ) {
      throw new Violation(
        'anytime_stoppedStackStartsNothing',
        `task ${task.id} of ${task.serviceName} started`,
      );
    }
    if (task.isInterrupted !== true || before?.isInterrupted === true) {
      return;
    }
    this.figures.interruptedTasks += 1;
    // A task that is stuck in its shutdown delays its dependencies for more than a minute.
    const isServing = ({ status, nodeId = '', updatedAtMs }: Task): boolean =>
      !isTerminalState(status.state) &&
      readyNodeIds.includes(nodeId) &&
      task.updatedAtMs - updatedAtMs < 60_000;
    // The cluster has already withdrawn the traffic of a lost task.
    const wasLost = before !== undefined && isLost(before);
    if (isStopped && !wasLost && task.serviceName === 'pg' && tx.tasksByService('web').some(isServing)) {
      throw new Violation(
        'anytime_dependentsStopFirst',
        `task ${task.id} of pg stopped while web was running`,
      );
    }
  }
}
