import { ControllerLoop } from '@skep/controlplane';
import { DeploymentController } from '@skep/controlplane/deployments';
import {
  ReleaseController,
  StackDeployer,
  inProcessStackPorts,
  type Requester,
} from '@skep/controlplane/stacks';
import { isSwarmError } from '@skep/kernel';
import type { Stack } from '@skep/model';
import { Violation } from '@skep/orchestrator/checkers';
import { deploymentOfRevision } from '@skep/orchestrator/core/commands/deployments';
import type { AppliedEntry, Kind, ReadTx, WriteTx } from '@skep/store';

import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import { NO_REPAIR_LABEL } from '../swarm/workload.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

const STACK = 'blog';
const MIGRATION = `${STACK}_migrate`;
const DEPLOYS_PER_MINUTE = 12;

const callerOf = (name: string): Requester => ({
  actor: { name, from: 'sim', via: 'system' },
  requestId: name,
});

/** Each release renames the worker. The service `broken` cannot start. */
function composeFile(release: number, broken: string | undefined): string {
  const image = (key: string, name: string): string =>
    `${key === broken ? 'nostart' : name}:${String(release)}`;
  const common = { labels: { [NO_REPAIR_LABEL]: 'true' }, restart_policy: { delay: '100ms' } };
  const deploy = { ...common, update_config: { monitor: '1s' } };
  return JSON.stringify({
    'x-skep': { failure_action: 'rollback' },
    services: {
      migrate: { image: image('migrate', 'done'), deploy: { ...common, mode: 'replicated-job' } },
      app: {
        image: image('app', 'good'),
        deploy,
        depends_on: { migrate: { condition: 'service_completed_successfully' } },
      },
      [`worker${String(release)}`]: { image: image('worker', 'good'), deploy },
    },
  });
}

/** Users deploy good and bad releases of a stack that rolls back automatically. */
export class RollbackExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly figures = { stackRollbacks: 0 };
  /** The latest process of each manager. */
  readonly #managers = new Map<
    string,
    ManagerParts & { readonly life: number; readonly stacks: StackDeployer<Requester> }
  >();
  readonly #liveSources = new Set<string | undefined>();
  /** The versions of the migration that rollbacks have restored. */
  readonly #restoredVersions = new Set<number | undefined>();
  #release = 0;
  #isInProgress = false;
  #isSettled = true;

  constructor(context: ExtensionContext) {
    this.#context = context;
  }

  duties(manager: ManagerParts): Duties {
    const { ports, watch, nodeId, process } = manager;
    const parse = (): Promise<void> =>
      new Promise((resolve) => void ports.timers.after(this.#context.random.nextInt(500), resolve));
    const stacks = new StackDeployer(inProcessStackPorts(ports, parse));
    this.#managers.set(nodeId, { ...manager, life: process.life, stacks });
    const all = { ...ports, watch, stacks, systemCaller: () => callerOf('system') };
    return {
      leader: [
        new ControllerLoop(ports, (term) => new DeploymentController(all, term)),
        new ControllerLoop(ports, (term) => new ReleaseController(all, term)),
      ],
    };
  }

  start(): void {
    const { world, random } = this.#context;
    schedulePoisson({ queue: world.queue, random, isOn: () => world.isSafetyPhase }, DEPLOYS_PER_MINUTE, () =>
      this.#deploy(),
    );
  }

  #deploy(): void {
    const { random } = this.#context;
    const leader = [...this.#managers.values()].find(
      ({ life, process, isLeader }) => life === process.life && isLeader(),
    );
    const hasServed = this.#liveSources.size > 0;
    if (this.#isInProgress && (!hasServed || random.chance(0.8))) {
      return;
    }
    this.#release += 1;
    const source = composeFile(
      this.#release,
      hasServed ? random.pick(['migrate', 'app', 'worker', undefined]) : undefined,
    );
    leader?.process.whenAwake(() => {
      void leader.stacks.deploy(STACK, { source }, callerOf('user')).catch((error: unknown) => {
        if (!isSwarmError(error) || error.code === 'invalid_argument') {
          throw error;
        }
      });
    });
  }

  /** Planted bug: the loops do not see that a rollback restored the migration. */
  loopTx(tx: WriteTx): WriteTx {
    const get = (kind: Kind, id: string): unknown => {
      const object = tx.get(kind, id);
      return object !== undefined && 'skippedRun' in object ? { ...object, skippedRun: undefined } : object;
    };
    return this.#context.plant === 'runRestoredJob' ? withOverrides(tx, { get } as Partial<WriteTx>) : tx;
  }

  onApplied(tx: ReadTx, { events }: AppliedEntry): void {
    const stack = tx.byName('stack', STACK);
    if (stack === undefined) {
      return;
    }
    this.#observe(tx, stack);
    for (const event of events) {
      if (
        event.kind === 'stack' &&
        event.old !== undefined &&
        event.old.revision < stack.revision &&
        stack.deployedBy === 'system'
      ) {
        this.#onRollback(tx, event.old, stack);
      } else if (
        event.kind === 'task' &&
        event.new?.serviceName === MIGRATION &&
        this.#restoredVersions.has(event.new.specVersion)
      ) {
        throw new Violation(
          'anytime_rollbackRunsNoMigration',
          `task ${event.id} runs ${event.new.spec.container.image}`,
        );
      }
    }
  }

  #observe(tx: ReadTx, stack: Stack): void {
    const state = deploymentOfRevision(tx, stack)?.state;
    this.#isInProgress = state === 'inProgress';
    // Start failures of the engine can also fail a first release or a rollback, which then stays failed.
    this.#isSettled =
      state === 'live'
        ? stack.releases.good[0]?.revision === stack.revision && stack.releases.deferredIds === undefined
        : state === 'failed' && (stack.deployedBy === 'system' || this.#liveSources.size === 0);
    if (state === 'live') {
      this.#liveSources.add(stack.source);
    }
  }

  #onRollback(tx: ReadTx, before: Stack, after: Stack): void {
    this.figures.stackRollbacks += 1;
    this.#restoredVersions.add(tx.byName('service', MIGRATION)?.specVersion);
    const isOfFailure =
      after.message?.startsWith(`automatic rollback of revision ${String(before.revision)}:`) === true;
    if (!isOfFailure || before.deployedBy === 'system' || !this.#liveSources.has(after.source)) {
      throw new Violation(
        'anytime_stackRollsBackToGood',
        `revision ${String(after.revision)}: ${after.message ?? ''}`,
      );
    }
  }

  problem(): Problem | undefined {
    return this.#isSettled
      ? undefined
      : { property: 'eventually_stackIsSettled', text: `stack ${STACK} is neither live nor rolled back` };
  }
}
