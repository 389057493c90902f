import { sidecarNetwork, type ServiceSpec, type Task } from '@skep/model';
import { Violation, isWanted } from '@skep/orchestrator/checkers';
import {
  createService,
  removeService,
  restartService,
  scaleService,
  updateService,
  withImage,
} from '@skep/orchestrator/features/services/service';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import type { Command } from '../swarm/requests.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import type { ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

const TARGET = 'tunnel';
const SIDECARS = ['client', 'exporter'];

export const SIDECAR_EXTENSIONS: Extensions = {
  'sidecar workload': (context) => new SidecarExtension(context),
};

/** Users release, restart, scale and remove a target and its two sidecars. */
class SidecarExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly figures = { sidecarStarts: 0 };
  readonly #tasks = new Map<string, Task>();
  /** The host of each task that has started. */
  readonly #hosts = new Map<string, number>();
  #count = 0;

  constructor(context: ExtensionContext) {
    this.#context = context;
  }

  nextCommand(): Command {
    const { random } = this.#context;
    const service = random.pick([TARGET, TARGET, ...SIDECARS]);
    const order = random.pick(['start-first', 'stop-first'] as const);
    const update = { order, failureAction: 'rollback', monitorNs: 1e9 } as const;
    const image = `${random.pick(['good', 'good', 'crash', 'absent'])}:${String(random.nextInt(9))}`;
    const replicas = 1 + random.nextInt(3);
    const release: Command = (tx) => {
      const stored = tx.byName('service', service);
      return stored && updateService(tx, { service, spec: { ...withImage(stored.spec, image), update } });
    };
    const change = random.pick<Command>([
      release,
      release,
      (tx) => restartService(tx, { service }),
      (tx) => scaleService(tx, { service: TARGET, replicas }),
      service === TARGET ? release : (tx) => removeService(tx, service),
    ]);
    return (tx) => {
      const missing = [TARGET, ...SIDECARS].filter((name) => tx.byName('service', name) === undefined);
      const env = { newId: () => `shared${String((this.#count += 1))}` };
      return missing.length === 0
        ? change(tx)
        : missing.map((name) => createService(tx, { ...specOf(name), update }, env));
    };
  }

  /** Planted bug: the leader does not reconcile the sidecars when their target changes. */
  loopTx(tx: WriteTx): WriteTx {
    return this.#context.plant === 'forgetSidecars' ? withOverrides(tx, { sidecarsOf: () => [] }) : tx;
  }

  onApplied(tx: ReadTx, { events }: AppliedEntry): void {
    for (const event of events) {
      if (event.kind === 'task' && event.new !== undefined) {
        this.#tasks.set(event.id, event.new);
      }
    }
    const active = tx.sidecarsOf(TARGET).flatMap(({ id }) => tx.tasksByService(id).filter(isWanted));
    for (const { id, targetTaskId = '' } of active) {
      const target = tx.get('task', targetTaskId);
      if (target === undefined || !isWanted(target)) {
        throw new Violation(
          'anytime_sidecarStopsWithTarget',
          `task ${id} is active after ${targetTaskId} was stopped`,
        );
      }
    }
  }

  onContainer(host: number, { state, taskId }: SimContainer): void {
    if (state !== 'running') {
      return;
    }
    this.#hosts.set(taskId, host);
    const { targetTaskId } = this.#tasks.get(taskId) ?? {};
    if (targetTaskId !== undefined && this.#hosts.get(targetTaskId) !== host) {
      throw new Violation(
        'anytime_sidecarStartsAfterTarget',
        `task ${taskId} started on a host where ${targetTaskId} had not`,
      );
    }
    this.figures.sidecarStarts += Number(targetTaskId !== undefined);
  }
}

function specOf(name: string): ServiceSpec {
  const networks = name === TARGET ? [] : [{ target: sidecarNetwork(TARGET) }];
  return {
    name,
    mode: { type: 'replicated', replicas: 2 },
    task: { container: { image: 'good:1' }, networks },
  };
}
