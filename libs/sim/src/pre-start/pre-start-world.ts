import type { ServiceSpec, Task } from '@skep/model';
import { Violation } from '@skep/orchestrator/checkers';
import { resumeRollout } from '@skep/orchestrator/features/rollouts/rollout';
import {
  createService,
  removeService,
  restartService,
  rollbackService,
  scaleService,
  updateService,
} from '@skep/orchestrator/features/services/service';
import type { Kind, WriteTx } from '@skep/store';

import type { Command } from '../swarm/requests.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import type { ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

const WEB = { service: 'web' };
const STEP_COUNT = 2;

export const PRE_START_EXTENSIONS: Extensions = {
  'pre_start workload': (context) => new PreStartExtension(context),
};

/** Users release a service with steps. The tag of each image is `<release>.<position in the start order>`. */
class PreStartExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly figures = { succeededSteps: 0, failedSteps: 0 };
  /** The number of steps that have succeeded, by release. */
  readonly #progress = new Map<number, number>();
  /** The releases of which a task has started. */
  readonly #started = new Set<number>();
  #runningStep: SimContainer | undefined;
  #releases = 0;

  constructor(context: ExtensionContext) {
    this.#context = context;
  }

  nextCommand(): Command {
    const { random } = this.#context;
    const deploy = this.#deploy(random.pick(['done', 'done', 'done', 'crash', 'absent']));
    const replicas = 1 + random.nextInt(3);
    const change = random.pick<Command>([
      deploy,
      deploy,
      (tx) => resumeRollout(tx, { ...WEB, by: 'sim' }),
      (tx) => rollbackService(tx, WEB),
      (tx) => restartService(tx, WEB),
      (tx) => scaleService(tx, { ...WEB, replicas }),
      random.chance(0.3) ? (tx) => removeService(tx, WEB.service) : deploy,
    ]);
    return (tx) => (tx.byName('service', WEB.service) === undefined ? deploy : change)(tx);
  }

  /** Each attempt of the command is a new release, because a retry can follow a commit whose response was lost. */
  #deploy(secondStep: string): Command {
    const failureAction = this.#context.random.pick(['pause', 'rollback'] as const);
    return (tx) => {
      const release = String((this.#releases += 1));
      const preStart = [{ image: `done:${release}.0` }, { image: `${secondStep}:${release}.1` }];
      const spec: ServiceSpec = {
        name: WEB.service,
        mode: { type: 'replicated', replicas: 2 },
        update: { failureAction, monitorNs: 1e9 },
        task: { container: { image: `good:${release}.${String(STEP_COUNT)}`, hooks: { preStart } } },
      };
      return tx.byName('service', WEB.service) === undefined
        ? createService(tx, spec, { newId: () => `web${release}` })
        : updateService(tx, { ...WEB, spec });
    };
  }

  /** Planted bugs: the leader does not see a step that is running, or a run that is due. */
  loopTx(tx: WriteTx): WriteTx {
    const { plant } = this.#context;
    const tasksByService = (id: string): Task[] =>
      tx
        .tasksByService(id)
        .filter(({ oneOff, status }) => oneOff === undefined || status.state !== 'running');
    const get = (kind: Kind, id: string): unknown => {
      const service = kind === 'service' ? tx.get(kind, id) : undefined;
      return service === undefined ? tx.get(kind, id) : { ...service, preStart: undefined };
    };
    if (plant === 'forgetRunningSteps') {
      return withOverrides(tx, { tasksByService });
    }
    return plant === 'ignorePreStart' ? withOverrides(tx, { get } as Partial<WriteTx>) : tx;
  }

  onContainer(_host: number, container: SimContainer): void {
    const [, release, position = 0] = /:(\d+)\.(\d+)/.exec(container.image)?.map(Number) ?? [];
    if (release === undefined) {
      return;
    }
    if (container.state === 'running') {
      this.#onStart(container, release, position);
    } else if (container.state === 'exited' && position < STEP_COUNT) {
      this.figures[container.exitCode === 0 ? 'succeededSteps' : 'failedSteps'] += 1;
      this.#progress.set(release, position + Number(container.exitCode === 0));
    }
  }

  #onStart(container: SimContainer, release: number, position: number): void {
    const { image } = container;
    if ((this.#progress.get(release) ?? 0) < position) {
      throw new Violation(
        'anytime_stepsPrecedeTasks',
        `${image} started before the earlier steps had succeeded`,
      );
    }
    if (position === STEP_COUNT) {
      this.#started.add(release);
      return;
    }
    if (this.#runningStep?.state === 'running') {
      throw new Violation(
        'anytime_oneStepRuns',
        `${image} started while ${this.#runningStep.image} was running`,
      );
    }
    if (this.#started.has(release)) {
      throw new Violation('anytime_stepsRunOnce', `${image} started after a task of its release`);
    }
    this.#runningStep = container;
  }
}
