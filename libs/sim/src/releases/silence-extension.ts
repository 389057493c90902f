import type { Task } from '@skep/model';
import type { AppliedEntry, ReadTx } from '@skep/store';

import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { MONITOR_MS, isCrashing } from './release-specs.ts';

/** The share of new tasks whose node is cut off. */
const CRASHING_SHARE = 0.7;
const OTHER_SHARE = 0.05;
const EXTRA_SILENCE_MS_MAX = 12_000;

/**
 * Cuts off the node of a new task as soon as the leader knows that it runs, for longer than the monitor period. The node
 * loses only its session, or its data path too.
 */
export class SilenceExtension implements WorldExtension {
  /** `unseenCrashes` counts the cuts that hide the exit of a new task. */
  readonly figures = { silences: 0, unseenCrashes: 0 };
  readonly #context: ExtensionContext;
  #isCutting = false;

  constructor(context: ExtensionContext) {
    this.#context = context;
  }

  onApplied(tx: ReadTx, { events }: AppliedEntry): void {
    for (const event of events) {
      if (
        event.kind === 'task' &&
        event.new?.status.state === 'running' &&
        event.old?.status.state !== 'running'
      ) {
        const service = tx.get('service', event.new.serviceId);
        if (service?.updateStatus?.state === 'updating' && service.specVersion === event.new.specVersion) {
          this.#onNewTask(event.new);
        }
      }
    }
  }

  #onNewTask({ id, nodeId = '', spec }: Task): void {
    const { world, random } = this.#context;
    const { number, agent } = world.hostOf(nodeId);
    const willCrash =
      isCrashing(spec.container.image) && agent.engine.running.some(({ taskId }) => taskId === id);
    if (this.#isCutting || !world.isSafetyPhase || !random.chance(willCrash ? CRASHING_SHARE : OTHER_SHARE)) {
      return;
    }
    const others = world.hosts.map((host) => host.number).filter((each) => each !== number);
    const heal = world.network.partition({ side: [number], others, isControlOnly: random.chance(0.5) });
    this.#isCutting = true;
    this.figures.silences += 1;
    this.figures.unseenCrashes += Number(willCrash && world.leader?.number !== number);
    world.queue.after(MONITOR_MS + random.nextInt(EXTRA_SILENCE_MS_MAX), () => {
      this.#isCutting = false;
      heal();
    });
  }
}
