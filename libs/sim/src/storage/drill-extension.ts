import { ControllerLoop } from '@skep/controlplane';
import { DrillRunner, ScratchCollector, type DrillPorts } from '@skep/controlplane/parts';
import type { AppliedEntry, ReadTx } from '@skep/store';

import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import type { StorageParts } from './storage-parts.ts';

const DRILLS_PER_MINUTE = 3;

/** Users run restore drills of the newest backup. No service has a check command. */
export class DrillExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #parts: StorageParts;
  readonly #runners = new WeakMap<ManagerParts, DrillRunner>();
  readonly #drilled = new Set<string>();

  constructor(context: ExtensionContext, parts: StorageParts) {
    this.#context = context;
    this.#parts = parts;
  }

  runnerOf(manager: ManagerParts): DrillRunner {
    const runner = this.#runners.get(manager) ?? new DrillRunner(this.#portsOf(manager));
    this.#runners.set(manager, runner);
    return runner;
  }

  duties(manager: ManagerParts): Duties {
    const ports = this.#portsOf(manager);
    const { activeIds } = this.runnerOf(manager);
    const collector = new ControllerLoop(ports, (term) => new ScratchCollector(ports, term, activeIds));
    // Planted bug: nothing cleans up after an interrupted drill.
    return { leader: this.#context.plant === 'forgetScratch' ? [] : [collector] };
  }

  start(): void {
    const { world, random } = this.#context;
    const { backups } = this.#parts;
    schedulePoisson(
      { queue: world.queue, random, isOn: () => world.isSafetyPhase },
      DRILLS_PER_MINUTE,
      () => {
        const backup = backups.copies.at(-1)?.backup;
        if (backup !== undefined) {
          backups.runNow({ type: 'drill', name: backup });
        }
      },
    );
  }

  onApplied(_tx: ReadTx, { events }: AppliedEntry): void {
    for (const event of events) {
      if (event.kind === 'backup' && event.new?.drill?.outcome === 'passed') {
        this.#drilled.add(event.id);
      }
    }
  }

  get figures(): Record<string, number> {
    return { drilledBackups: this.#drilled.size };
  }

  problem(): Problem | undefined {
    const scratch = [...this.#parts.disks.all.values()]
      .flatMap(({ volumes }) => [...volumes.values()])
      .find(({ storage }) => storage === 'disposable');
    return (
      scratch && { property: 'finally_scratchIsGone', text: `${scratch.nodeId} still has ${scratch.name}` }
    );
  }

  #portsOf(manager: ManagerParts): DrillPorts {
    const { disks, backups } = this.#parts;
    return {
      ...manager.ports,
      reports: manager.dispatcher.volumes,
      request: (nodeId, request) => disks.request(manager, nodeId, request),
      backups: {
        readState: (backup) => Promise.resolve({ state: backups.readState(backup), createdAtMs: 0 }),
        stage: ({ backup, node, name }, to, { signal }) =>
          backups.stage(manager, {
            backup: { name: backup, node },
            sourceName: name,
            to,
            signal,
            onProgress: () => undefined,
          }),
      },
      runOneOff: () => {
        throw new Error('no simulated service has a check command');
      },
    };
  }
}
