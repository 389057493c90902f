import { Violation } from '@skep/orchestrator/checkers';
import type { AppliedEntry, ReadTx } from '@skep/store';

import { schedulePoisson } from '../core/poisson.ts';
import { isHealthy, type SimContainer } from '../swarm/sim-engine.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

const OVERLOADS_PER_MINUTE = 30;
const OVERLOAD_MS_MAX = 10_000;

/**
 * Makes the readiness checks of healthy containers fail for a while.
 *
 * anytime_readyTaskHasPassed: a task is reported as ready only if its container has been ready.
 */
export class OverloadExtension implements WorldExtension {
  readonly figures = { unreadyTasks: 0 };
  readonly #context: ExtensionContext;
  readonly #containers = new Map<string, SimContainer>();

  constructor(context: ExtensionContext) {
    this.#context = context;
  }

  start(): void {
    const { world, random } = this.#context;
    const schedule = { queue: world.queue, random, isOn: () => world.isSafetyPhase };
    schedulePoisson(schedule, OVERLOADS_PER_MINUTE, () => {
      const container = random.pick([undefined, ...[...this.#containers.values()].filter(isHealthy)]);
      if (container !== undefined) {
        container.isOverloaded = true;
        world.queue.after(random.nextInt(OVERLOAD_MS_MAX), () => (container.isOverloaded = false));
      }
    });
  }

  onContainer(_host: number, container: SimContainer): void {
    this.#containers.set(container.taskId, container);
  }

  onApplied(_tx: ReadTx, { events }: AppliedEntry): void {
    for (const event of events) {
      if (event.kind !== 'task' || event.new?.status.readiness === event.old?.status.readiness) {
        continue;
      }
      const readiness = event.new?.status.readiness;
      this.figures.unreadyTasks += Number(readiness === 'failing');
      const { health = 'healthy', image = '' } = this.#containers.get(event.id) ?? {};
      if (readiness === 'ready' && health !== 'healthy') {
        throw new Violation('anytime_readyTaskHasPassed', `a task of ${image} is ready, but is ${health}`);
      }
    }
  }
}
