import { ControllerLoop } from '@skep/controlplane';
import { CanaryController } from '@skep/controlplane/canary';
import { isUpdatePaused, isUpdateUnfinished, type Service, type Task } from '@skep/model';
import { isShownRunning, pendingStageOf } from '@skep/orchestrator/checkers';
import { promoteUpdate } from '@skep/orchestrator/features/canary/staged-update';
import { pauseRollout, resumeRollout } from '@skep/orchestrator/features/rollouts/rollout';
import {
  createService,
  rollbackService,
  scaleService,
  updateService,
} from '@skep/orchestrator/features/services/service';
import { startStack, stopStack } from '@skep/orchestrator/features/stacks/stack-stop';
import type { ReadTx, WriteTx } from '@skep/store';
import type { WireEndpoint } from '@skep/wire';

import { AvailabilityExtension } from '../combined/availability-extension.ts';
import type { CombinedScenario } from '../combined/combined-scenario.ts';
import { SimProxy, type ProxyAssignment, type Response, type WorkerProxy } from '../proxy/sim-proxy.ts';
import { hasPassedMonitor } from '../releases/release-checker.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { Command } from '../swarm/requests.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import type { ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import { send, setAvailability, temporarily, type Steps } from '../swarm/user-steps.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { CanaryChecker } from './canary-checker.ts';
import { plantedAssignment, plantedLoopTx, plantedPorts } from './canary-plants.ts';
import {
  drawApp,
  drawRelease,
  imageOf,
  isGood,
  isStable,
  responseOf,
  specOf,
  type Release,
} from './canary-specs.ts';

const NAMES = ['shop', 'blog'];
const TICK_MS = 250;
/** Requests per tick. */
const TRAFFIC = { much: 12, little: 0.5, none: 0 } as const;

export const canaryExtensions = (scenario: CombinedScenario): Extensions => ({
  canary: (context) => new CanaryExtension(context),
  availability: (context) => new AvailabilityExtension(context, scenario),
});

/** Users deploy good and bad releases with canary and blue-green updates, while clients send requests through the proxies. */
class CanaryExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #checkers: readonly CanaryChecker[];
  readonly #proxies: ReadonlyMap<string, SimProxy>;
  readonly #containers = new Map<string, SimContainer>();
  readonly #traffic = new Map<CanaryChecker, number>();
  /** The applications whose first revision has served. Before that, an update is a rolling one. */
  readonly #established = new Set<CanaryChecker>();
  readonly #endings: readonly Steps[];

  constructor(context: ExtensionContext) {
    const { world, random } = context;
    const observer = {
      respond: (endpoint: WireEndpoint) => this.#respond(endpoint),
      onAssignment: (assignment: ProxyAssignment) => this.#onAssignment(assignment),
    };
    this.#context = context;
    this.#checkers = NAMES.map((name) => new CanaryChecker(drawApp(name, random)));
    this.#proxies = new Map(
      world.hosts.map((host) => [host.nodeId, new SimProxy(host, random.fork(host.nodeId), observer)]),
    );
    this.#endings = this.#checkers.map((checker) => this.#finish(checker));
  }

  proxyOf(nodeId: string): WorkerProxy | undefined {
    return this.#proxies.get(nodeId)?.attach();
  }

  duties({ ports, dispatcher }: ManagerParts): Duties {
    const planted = plantedPorts(this.#context.plant, { ...ports, proxies: () => dispatcher.proxies });
    return { leader: [new ControllerLoop(planted, (term) => new CanaryController(planted, term))] };
  }

  loopTx(tx: WriteTx): WriteTx {
    return plantedLoopTx(this.#context.plant, tx);
  }

  start(): void {
    const { world, random } = this.#context;
    for (const checker of this.#checkers) {
      const create: Command = (tx) => checker.service ?? this.#deploy(tx, checker, { image: 'good' });
      world.queue.after(1_000, () => world.requests.retryUntilAcknowledged(create, () => undefined));
      this.#drawTraffic(checker);
    }
    const proxies = [...this.#proxies.values()];
    world.queue.every(TICK_MS, () => {
      proxies.forEach((proxy) => proxy.tick(world.queue.nowMs));
      for (const [{ app }, rate] of this.#traffic) {
        for (let left = rate - random.nextFloat(); left > 0; left -= 1) {
          random.pick(proxies).request(app.name, world.queue.nowMs);
        }
      }
    });
  }

  #drawTraffic(checker: CanaryChecker): void {
    const { world, random } = this.#context;
    if (world.isSafetyPhase) {
      this.#traffic.set(
        checker,
        TRAFFIC[random.pick(['much', 'much', 'much', 'little', 'little', 'none'] as const)],
      );
      world.queue.after(10_000 + random.nextInt(60_000), () => this.#drawTraffic(checker));
    }
  }

  #respond(endpoint: WireEndpoint): Response {
    const container = this.#containers.get(endpoint.taskId);
    const response =
      container?.state === 'running' ? responseOf(container.image, this.#context.random) : 'refused';
    this.#checkers.find(({ app }) => app.name === endpoint.serviceId)?.onResponse(endpoint, response);
    return response;
  }

  #onAssignment(received: ProxyAssignment): ProxyAssignment {
    const { world, plant } = this.#context;
    const assignment = plantedAssignment(plant, received);
    world.check(() => this.#checkers.forEach((checker) => checker.onAssignment(assignment)));
    return assignment;
  }

  /** Returns the image. */
  #deploy(tx: WriteTx, checker: CanaryChecker, release: Release): string {
    const { name } = checker.app;
    const current = tx.get('service', name)?.spec;
    const spec = specOf(checker.app, release, tx.logIndex, current);
    const service =
      current === undefined
        ? createService(tx, spec, { newId: () => name })
        : updateService(tx, { service: name, spec });
    // Nothing is known to serve, so the update is a rolling one.
    if (pendingStageOf(service) === undefined && !tx.tasksByService(name).some(isShownRunning)) {
      checker.release(imageOf(service));
    }
    return imageOf(service);
  }

  nextCommand(): Command {
    const { random } = this.#context;
    const checker = random.pick(this.#checkers);
    const release = drawRelease(random);
    const operation = this.#drawOperation(checker);
    const draw = random.nextFloat();
    return (tx) => {
      if (tx.tasksByService(checker.app.name).some((task) => hasPassedMonitor(task, tx.nowMs))) {
        this.#established.add(checker);
      }
      // Most releases wait for the end of the previous one.
      const isRelease = draw < (tx.get('service', checker.app.name)?.stagedUpdate === undefined ? 0.8 : 0.2);
      return (
        this.#established.has(checker) && (isRelease ? this.#deploy(tx, checker, release) : operation(tx))
      );
    };
  }

  #drawOperation(checker: CanaryChecker): Command {
    const { random, world } = this.#context;
    const service = checker.app.name;
    const replicas = 1 + random.nextInt(4);
    const { nodeId } = random.pick(world.hosts);
    const by = 'user';
    return random.pick<Command>([
      (tx) => promote(tx, checker),
      (tx) => checker.stage?.waitsFor === 'promotion' && promote(tx, checker),
      (tx) => checker.stage?.waitsFor === 'promotion' && promote(tx, checker),
      (tx) => rollBack(tx, checker),
      (tx) => checker.stage === undefined && rollBack(tx, checker),
      (tx) => scaleService(tx, { service, replicas }),
      temporarily(
        this.#context,
        (tx) => pauseRollout(tx, { service, by }),
        (tx) => resumeRollout(tx, { service, by }),
      ),
      temporarily(this.#context, setAvailability(nodeId, 'drain'), setAvailability(nodeId, 'active')),
      temporarily(
        this.#context,
        (tx) => stopStack(tx, service, by),
        (tx) => startStack(tx, service),
      ),
    ]);
  }

  onContainer(_host: number, container: SimContainer): void {
    this.#containers.set(container.taskId, container);
  }

  onApplied(tx: ReadTx): void {
    const { world, random } = this.#context;
    for (const checker of this.#checkers) {
      const { switches } = checker.figures;
      checker.onApplied(tx, world.queue.nowMs);
      // A rollback during the keep period would otherwise be rare.
      if (checker.figures.switches > switches && random.chance(0.3)) {
        const command: Command = (each) => world.isSafetyPhase && rollBack(each, checker);
        world.queue.after(random.nextInt(checker.app.keepMs + 500), () =>
          world.guard(world.requests.command(command)),
        );
      }
    }
  }

  problem(): Problem | undefined {
    return this.#endings.map((steps) => steps.next().value).find((problem) => problem !== undefined);
  }

  /** The live set must be complete without any help. With traffic, the last update must end, and a good one must go live. */
  *#finish(checker: CanaryChecker): Steps {
    const { world } = this.#context;
    const { name } = checker.app;
    const problem = (property: string): Problem => {
      const { updateStatus, stagedUpdate } = checker.service ?? {};
      const text = `${name} with ${checker.liveImage}: ${JSON.stringify({ updateStatus, stagedUpdate })}`;
      return { property: `eventually_${property}`, text };
    };
    this.#traffic.set(checker, TRAFFIC.none);
    yield* send(world, (tx) => startStack(tx, name));
    while (checker.stage !== undefined && isStable(checker.liveImage) && !this.#isLiveSetComplete(checker)) {
      yield problem('liveSetIsComplete');
    }
    this.#traffic.set(checker, TRAFFIC.much);
    // A canary that is as bad as the live revision neither passes nor fails.
    const mustEnd = (): boolean => checker.service?.stagedUpdate !== undefined && isGood(checker.liveImage);
    while (mustEnd()) {
      yield* this.#assist(checker);
      yield problem('stagedUpdateEnds');
    }
    let image = '';
    yield* send(world, (tx) => (image = this.#deploy(tx, checker, { image: 'good' })));
    while (
      checker.liveImage !== image ||
      checker.service === undefined ||
      isUpdateUnfinished(checker.service)
    ) {
      yield* this.#assist(checker);
      yield problem('goodReleaseGoesLive');
    }
    while (mustEnd()) {
      yield problem('stagedUpdateEnds');
    }
    this.#traffic.set(checker, TRAFFIC.none);
  }

  /** Does what only a user can do. */
  *#assist(checker: CanaryChecker): Steps {
    const isPaused = checker.service !== undefined && isUpdatePaused(checker.service);
    if (isPaused || checker.stage?.waitsFor === 'promotion') {
      yield* send(this.#context.world, (tx) => {
        const service = tx.get('service', checker.app.name);
        return service !== undefined && isUpdatePaused(service)
          ? resumeRollout(tx, { service: service.id, by: 'user' })
          : checker.stage?.waitsFor === 'promotion' && promote(tx, checker);
      });
    }
  }

  #isLiveSetComplete({ app, service, liveReplicas }: CanaryChecker): boolean {
    const tx = this.#context.world.leader?.manager.plane?.replica.store.view();
    const isLive = (task: Task): boolean =>
      task.specVersion !== service?.specVersion &&
      isShownRunning(task) &&
      this.#containers.get(task.id)?.state === 'running';
    const slots = new Set(
      tx
        ?.tasksByService(app.name)
        .filter(isLive)
        .map(({ slot }) => slot),
    );
    return slots.size >= liveReplicas;
  }

  get figures(): Record<string, number> {
    const totals: Record<string, number> = {};
    for (const [name, count] of this.#checkers.flatMap(({ figures }) => Object.entries(figures))) {
      totals[name] = (totals[name] ?? 0) + count;
    }
    return totals;
  }
}

function promote(tx: WriteTx, checker: CanaryChecker): Service {
  const service = promoteUpdate(tx, { service: checker.app.name, by: 'user' });
  checker.approve(service.specVersion);
  return service;
}

function rollBack(tx: WriteTx, checker: CanaryChecker): void {
  checker.release(imageOf(rollbackService(tx, { service: checker.app.name })));
}
