import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { ImageWatchController, type ImageWatchPorts } from '@skep/controlplane/redeploy';
import { SwarmError, defined, isDeepEqual } from '@skep/kernel';
import { IMAGE_WATCH_LABEL, pinnedDigestOf, type Service, type ServiceSpec } from '@skep/model';
import { Violation } from '@skep/orchestrator/checkers';
import { createService, rollbackService } from '@skep/orchestrator/features/services/service';
import type { ReadTx, WriteTx } from '@skep/store';

import { FastTime } from '../core/fast-time.ts';
import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import { withDistortedServices } from '../swarm/distorted-services.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

/** The interval of one minute elapses in 3 simulated seconds. */
const SPEED = 20;
const PUSHES_PER_MINUTE = 12;
const ROLLBACKS_PER_MINUTE = 2;
const SERVICE_ID = 'watched';
/** The simulated engine cannot start an image whose digest ends like this. */
const BROKEN = '-nostart';

const SPEC: ServiceSpec = {
  name: 'watched',
  mode: { type: 'replicated', replicas: 1 },
  task: { container: { image: 'good:1@sha256:0' } },
  update: { failureAction: 'rollback', monitorNs: 1e9 },
  rollback: { monitorNs: 1e9 },
};

const imageOf = ({ task }: ServiceSpec): string => task.container.image;

/**
 * Runs the image watch for one service whose tag moves to new digests. Some of them do not start, and users roll others
 * back. Each digest must be deployed at most once, never during an update, and the last one must be deployed in the end.
 */
export class ImageWatchExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #time: FastTime;
  readonly figures = { watchUpdates: 0, watchRollbacks: 0, watchFailures: 0 };
  readonly #deployed = new Set([imageOf(SPEC)]);
  #pushes = 0;
  #head = 'sha256:0';
  /** The service after the latest committed entry. */
  #service: Service | undefined;

  constructor(context: ExtensionContext) {
    this.#context = context;
    this.#time = new FastTime(context.world.queue, SPEED);
  }

  setUp(tx: WriteTx): void {
    createService(tx, { ...SPEC, labels: { [IMAGE_WATCH_LABEL]: '1m' } }, { newId: () => SERVICE_ID });
  }

  start(): void {
    const { world, random } = this.#context;
    const schedule = { queue: world.queue, random, isOn: () => world.isSafetyPhase };
    schedulePoisson(schedule, PUSHES_PER_MINUTE, () => {
      this.#pushes += 1;
      this.#head = `sha256:${String(this.#pushes)}${random.chance(0.3) ? BROKEN : ''}`;
    });
    schedulePoisson(schedule, ROLLBACKS_PER_MINUTE, () => world.guard(world.requests.command(rollBack)));
  }

  duties(manager: ManagerParts): Duties {
    const ports = (): ImageWatchPorts => ({
      ...manager.ports,
      ...this.#state(manager),
      ...this.#time.ports(manager.ports),
      random: () => this.#context.random.nextInt(1000) / 1000,
      images: {
        originOf: () => Promise.resolve({ type: 'registry' }),
        registryDigest: () => this.#respond(manager),
        registryTags: () => Promise.resolve([]),
        compareTasks: () => Promise.resolve({ isCurrent: false }),
      },
    });
    return { leader: [new ControllerLoop(ports(), (term) => new ImageWatchController(ports(), term))] };
  }

  /** Planted faults: a new leader does not see the digests that its predecessors recorded, or that an update is running. */
  #state({ ports }: ManagerParts): Pick<ControlPlane, 'view' | 'update'> {
    const { plant } = this.#context;
    if (plant !== 'forgetWatchedDigests' && plant !== 'watchIgnoresUpdates') {
      return ports;
    }
    const inherited = this.#service?.redeploy;
    const distort = ({ redeploy, updateStatus, ...service }: Service): Service =>
      plant === 'watchIgnoresUpdates'
        ? defined({ ...service, redeploy })
        : defined({
            ...service,
            updateStatus,
            redeploy: isDeepEqual(redeploy, inherited) ? undefined : redeploy,
          });
    return withDistortedServices(ports, distort);
  }

  /** One request to the registry. While faults are injected, it may fail, or return a digest that is outdated by then. */
  async #respond({ process }: ManagerParts): Promise<string> {
    const { world, random } = this.#context;
    const digest = this.#head;
    const isSlow = world.isSafetyPhase && random.chance(0.2);
    await new Promise<void>((resolve) => {
      process.post(isSlow ? 1_000 + random.nextInt(4_000) : 1 + random.nextInt(50), resolve);
    });
    if (world.isSafetyPhase && random.chance(0.1)) {
      this.figures.watchFailures += 1;
      throw new SwarmError(random.chance(0.1) ? 'resource_exhausted' : 'unavailable', 'the registry failed');
    }
    return digest;
  }

  onApplied(tx: ReadTx): void {
    const before = this.#service;
    const after = tx.get('service', SERVICE_ID);
    this.#service = after;
    if (before === undefined || after === undefined || before.specVersion === after.specVersion) {
      return;
    }
    if (after.updateStatus?.state === 'rollback_started') {
      this.figures.watchRollbacks += 1;
    } else if (pinnedDigestOf(imageOf(after.spec)) !== undefined) {
      // The repairs of the liveness phase set no digest, so this is an update by the watch.
      this.#onUpdate(before, imageOf(after.spec));
    }
  }

  #onUpdate({ updateStatus }: Service, image: string): void {
    const { queue, trace } = this.#context.world;
    const text = `the image watch deployed ${image}`;
    trace.record(queue.nowMs, text);
    if (this.#deployed.has(image)) {
      throw new Violation('anytime_oneUpdatePerDigest', `${text} again`);
    }
    if (updateStatus?.state === 'updating' || updateStatus?.state === 'rollback_started') {
      throw new Violation('anytime_watchWaitsForUpdate', `${text} in the state ${updateStatus.state}`);
    }
    this.#deployed.add(image);
    this.figures.watchUpdates += 1;
  }

  problem(): Problem | undefined {
    return [...this.#deployed].some((image) => pinnedDigestOf(image) === this.#head)
      ? undefined
      : { property: 'eventually_digestIsDeployed', text: `the image watch has not deployed ${this.#head}` };
  }
}

/** A user rolls back, unless that would restore an image that does not start. */
function rollBack(tx: WriteTx): void {
  const { previousSpec } = tx.get('service', SERVICE_ID) ?? {};
  if (previousSpec !== undefined && !imageOf(previousSpec).endsWith(BROKEN)) {
    rollbackService(tx, { service: SERVICE_ID });
  }
}
