import { ControllerLoop } from '@skep/controlplane';
import { SleepController, type SleepPorts } from '@skep/controlplane/sleep';
import type { Prng } from '@skep/kernel';
import { STACK_LABEL, START_AFTER_LABEL, isServingTask, routeIdOf, type ServiceSpec } from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import { Violation } from '@skep/orchestrator/checkers';
import { createService, restartService, scaleService } from '@skep/orchestrator/features/services/service';
import { wakeService } from '@skep/orchestrator/features/sleep/sleep';
import { startStack, stopStack } from '@skep/orchestrator/features/stacks/stack-stop';
import type { ReadTx, WriteTx } from '@skep/store';

import { AvailabilityExtension } from '../combined/availability-extension.ts';
import type { CombinedScenario } from '../combined/combined-scenario.ts';
import { drawProxyScenario } from '../proxy/proxy-scenario.ts';
import { SimProxy, type Response, type WorkerProxy } from '../proxy/sim-proxy.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { Command } from '../swarm/requests.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import type { SimHost } from '../swarm/sim-host.ts';
import type { ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import { send, setAvailability, temporarily, type Steps } from '../swarm/user-steps.ts';
import { NO_REPAIR_LABEL } from '../swarm/workload.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { plantedLoopTx, plantedPorts } from './sleep-plants.ts';

const STACK = 'shop';
const SLEEPERS = ['web', 'db'];
const TICK_MS = 250;
const IDLE_MS = 10_000;
/** The age at which a report is outdated: two intervals, and the time that it can be in transit. */
const SILENT_MS = 30_000;

const COMMON = { [STACK_LABEL]: STACK, [NO_REPAIR_LABEL]: '' };
const SLEEPY = { ...COMMON, 'skep.sleep': `${String(IDLE_MS)}ms` };
const BASE = {
  update: { monitorNs: 1e9 },
  task: { container: { image: 'slow:1' }, restart: { delayNs: 1e9 } },
};
const WEB: ServiceSpec = {
  ...BASE,
  name: 'web',
  mode: { type: 'replicated', replicas: 2 },
  labels: {
    ...SLEEPY,
    'skep.domain': 'shop.example',
    'skep.domain.port': '80',
    [START_AFTER_LABEL]: 'db:healthy',
  },
};
const SPECS: readonly ServiceSpec[] = [
  { ...BASE, name: 'db', mode: { type: 'replicated', replicas: 1 }, labels: SLEEPY },
  WEB,
  {
    name: 'report',
    mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 3 },
    task: { container: { image: 'done:1' }, restart: { condition: 'on-failure', delayNs: 1e9 } },
    labels: COMMON,
  },
];
const ROUTE_ID = routeIdOf(WEB.name, routesOf(WEB)[0]?.name ?? '');

/** Each change by a user starts the idle time again, so there are few. */
export function drawSleepScenario(random: Prng): CombinedScenario {
  return {
    ...drawProxyScenario(random.fork('proxy')),
    safetyMs: 100_000 + random.nextInt(60_000),
    commandsPerMinute: random.pick([0.5, 2, 4]),
  };
}

export const sleepExtensions = (scenario: CombinedScenario): Extensions => ({
  sleep: (context) => new SleepExtension(context),
  availability: (context) => new AvailabilityExtension(context, scenario),
});

/** What the proxy of a host has seen, whether or not its reports have arrived. */
interface Ingress {
  readonly host: SimHost;
  readonly proxy: SimProxy;
  requestMs: number;
  sampleMs: number;
  /** The time of the last sample that followed most of the idle time without requests. */
  quietSampleMs: number;
  /** When the manager of this host was last paused. It then receives old reports as new ones. */
  pausedMs: number;
}

/** Clients send bursts of requests to a stack that sleeps in between, while users change it and run its job. */
class SleepExtension implements WorldExtension {
  readonly figures = { sleeps: 0, wakes: 0, heldRequests: 0, servedRequests: 0 };
  readonly #context: ExtensionContext;
  readonly #ingresses: readonly Ingress[];
  readonly #containers = new Map<string, SimContainer>();
  readonly #ending: Steps;
  #sleeperCount = 0;

  constructor(context: ExtensionContext) {
    const { world, random } = context;
    this.#context = context;
    this.#ingresses = world.hosts.map((host) => {
      const onSample = (): void => {
        ingress.sampleMs = world.queue.nowMs;
        if (ingress.sampleMs - ingress.requestMs >= IDLE_MS / 2) {
          ingress.quietSampleMs = ingress.sampleMs;
        }
      };
      const proxy = new SimProxy(host, random.fork(host.nodeId), {
        respond: ({ taskId }) => this.#respond(taskId),
        onSample,
      });
      const never = -Infinity;
      const ingress = {
        host,
        proxy,
        requestMs: never,
        sampleMs: never,
        quietSampleMs: never,
        pausedMs: never,
      };
      return ingress;
    });
    this.#ending = this.#finish();
  }

  proxyOf(nodeId: string): WorkerProxy | undefined {
    return this.#ingresses.find(({ host }) => host.nodeId === nodeId)?.proxy.attach();
  }

  duties(manager: ManagerParts): Duties {
    const { world, plant } = this.#context;
    const { ports, dispatcher } = manager;
    const update: SleepPorts['update'] = (context, fn) =>
      ports.update(context, (tx) => {
        const before = sleeperCountOf(tx);
        const result = fn(tx);
        if (sleeperCountOf(tx) > before) {
          world.check(() => this.#checkSleep(tx, manager));
        }
        return result;
      });
    const planted = plantedPorts(plant, { ...ports, update, proxies: () => dispatcher.proxies });
    return { leader: [new ControllerLoop(planted, (term) => new SleepController(planted, term))] };
  }

  /** Judges the decision, because its commit can be much later. */
  #checkSleep(tx: ReadTx, { nodeId, ports, dispatcher }: ManagerParts): void {
    const idleMs = ports.clock.monotonicMs() - (dispatcher.proxies.lastRequestMs(ROUTE_ID) ?? -Infinity);
    if (idleMs < IDLE_MS) {
      throw new Violation('anytime_sleepNeedsIdleTime', `a request was reported ${String(idleMs)} ms ago`);
    }
    if (sleeperCountOf(tx) < SLEEPERS.length) {
      throw new Violation('anytime_groupSleepsTogether', 'only a part of the stack sleeps');
    }
    if (tx.tasksByService('report').some(isServingTask)) {
      throw new Violation('anytime_jobKeepsStackAwake', 'the stack sleeps while its job runs');
    }
    const sinceMs = this.#context.world.queue.nowMs - SILENT_MS;
    const wasPaused = this.#ingresses.some(
      ({ host, pausedMs }) => host.nodeId === nodeId && pausedMs > sinceMs,
    );
    for (const { host, sampleMs, quietSampleMs } of wasPaused ? [] : this.#ingresses) {
      const node = tx.get('node', host.nodeId);
      // The drain of a node that is not ready confirms that it is out of service.
      if (
        quietSampleMs < sinceMs &&
        (node?.status.state === 'ready' || node?.spec.availability !== 'drain')
      ) {
        throw sampleMs < sinceMs
          ? new Violation('anytime_sleepNeedsAllProxies', `the proxy of ${host.nodeId} is silent`)
          : new Violation(
              'anytime_sleepNeedsIdleTime',
              `the proxy of ${host.nodeId} has had recent requests`,
            );
      }
    }
  }

  loopTx(tx: WriteTx): WriteTx {
    return plantedLoopTx(this.#context.plant, tx);
  }

  start(): void {
    const { world } = this.#context;
    const create: Command = (tx) =>
      tx.get('service', 'web') ?? SPECS.map((spec) => createService(tx, spec, { newId: () => spec.name }));
    world.queue.after(1_000, () =>
      world.requests.retryUntilAcknowledged(create, () => this.#scheduleBurst()),
    );
    world.queue.every(TICK_MS, () => {
      for (const ingress of this.#ingresses) {
        ingress.proxy.tick(world.queue.nowMs);
        ingress.pausedMs = ingress.host.manager.process.isPaused ? world.queue.nowMs : ingress.pausedMs;
      }
    });
  }

  /** A client uses one proxy. Half of them prefer one that has lost its session. */
  #scheduleBurst(): void {
    const { world, random } = this.#context;
    const next = (ingress: Ingress, left: number): void => {
      if (world.isSafetyPhase && left > 0) {
        this.#request(ingress);
        world.queue.after(random.nextInt(3_000), () => next(ingress, left - 1));
      } else if (world.isSafetyPhase) {
        this.#scheduleBurst();
      }
    };
    world.queue.after(5_000 + random.nextInt(50_000), () => {
      const isolated = this.#ingresses.filter(({ host }) => !host.agent.isConnected);
      const candidates = isolated.length > 0 && random.chance(0.5) ? isolated : this.#ingresses;
      next(random.pick(candidates), random.pick([1, 5, 20]));
    });
  }

  #request(ingress: Ingress): void {
    const { nowMs } = this.#context.world.queue;
    const { heldCount } = ingress.proxy;
    if (ingress.proxy.request('web', nowMs)) {
      ingress.requestMs = nowMs;
      this.figures.heldRequests += ingress.proxy.heldCount - heldCount;
    }
  }

  #respond(taskId: string): Response {
    const isUp = this.#containers.get(taskId)?.state === 'running';
    this.figures.servedRequests += Number(isUp);
    return isUp ? { isError: false, latencyMs: 10 } : 'refused';
  }

  nextCommand(): Command {
    const { world, random } = this.#context;
    const service = random.pick(SLEEPERS);
    const replicas = 1 + random.nextInt(3);
    const { nodeId } = random.pick(world.hosts);
    return random.pick<Command>([
      (tx) => restartService(tx, { service: 'report' }),
      (tx) => restartService(tx, { service: 'report' }),
      (tx) => restartService(tx, { service }),
      (tx) => scaleService(tx, { service: 'web', replicas }),
      (tx) => wakeService(tx, service),
      temporarily(this.#context, setAvailability(nodeId, 'drain'), setAvailability(nodeId, 'active')),
      temporarily(
        this.#context,
        (tx) => stopStack(tx, STACK, 'user'),
        (tx) => startStack(tx, STACK),
      ),
    ]);
  }

  onContainer(_host: number, container: SimContainer): void {
    this.#containers.set(container.taskId, container);
  }

  onApplied(tx: ReadTx): void {
    const count = sleeperCountOf(tx);
    this.figures.sleeps += Number(count > this.#sleeperCount);
    this.figures.wakes += Number(count === 0 && this.#sleeperCount > 0);
    this.#sleeperCount = count;
  }

  problem(): Problem | undefined {
    return this.#ending.next().value;
  }

  /** Without requests the stack must sleep. One request must then wake all of it, and get its response. */
  *#finish(): Steps {
    const { world, random } = this.#context;
    yield* send(world, (tx) => startStack(tx, STACK));
    // A user retries an update that a fault has paused.
    yield* send(world, (tx) =>
      SLEEPERS.filter((id) => tx.get('service', id)?.updateStatus?.state.endsWith('paused')).map((service) =>
        restartService(tx, { service }),
      ),
    );
    const isHolding = (): boolean => this.#ingresses.some(({ proxy }) => proxy.heldCount > 0);
    while (this.#sleeperCount < SLEEPERS.length || isHolding() || this.#running().length > 0) {
      yield this.#sleeperCount < SLEEPERS.length
        ? { property: 'eventually_idleGroupSleeps', text: 'the stack is awake' }
        : { property: 'eventually_sleeperHasNoContainers', text: `${this.#running().join()} still runs` };
    }
    const { servedRequests } = this.figures;
    this.#request(random.pick(this.#ingresses));
    while (this.figures.servedRequests === servedRequests || this.#running().length < SLEEPERS.length) {
      yield { property: 'eventually_requestWakesGroup', text: `running: [${this.#running().join()}]` };
    }
  }

  /** Returns the sleepers that have a running container. */
  #running(): string[] {
    const containers = this.#ingresses.flatMap(({ host }) => host.agent.engine.running);
    return SLEEPERS.filter((name) =>
      containers.some(({ labels }) => labels['com.docker.swarm.service.name'] === name),
    );
  }
}

const sleeperCountOf = (tx: ReadTx): number =>
  SLEEPERS.filter((id) => tx.get('service', id)?.sleeping !== undefined).length;
