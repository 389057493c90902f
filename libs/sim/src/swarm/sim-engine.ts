import type { Readable } from 'node:stream';

import { TASK_ID_LABEL, type WorkerOptions } from '@skep/agent/worker';
import { SwarmError, type Prng } from '@skep/kernel';

import type { EventQueue } from '../core/event-queue.ts';
import type { Plant } from '../core/plants.ts';
import type { SimProcess } from '../core/sim-process.ts';

type EngineApi = WorkerOptions['engine'];
type ContainerApi = EngineApi['containers'];
type Summary = Awaited<ReturnType<ContainerApi['list']>>[number];
type Exit = Awaited<ReturnType<ContainerApi['wait']>>;

const STOP_GRACE_MS = 1_500;
const OOM_EXIT_CODE = 137;
const START_FAILED_EXIT_CODE = 128;
/** Delay between a call's effect and its response. The caller can crash in this window. */
const RESPONSE_MS = 1;

/** The images whose containers exit without a signal. */
const EXITS: Readonly<Record<string, { readonly code: number; readonly withinMs: number }>> = {
  crash: { code: 1, withinMs: 8_000 },
  abort: { code: 1, withinMs: 400 },
  done: { code: 0, withinMs: 8_000 },
};

/** A container with this label has no health check. Its readiness check passes when it would be healthy. */
export const PROBED_LABEL = 'sim.probed';

/** A container of a simulated host. */
export interface SimContainer {
  readonly id: string;
  readonly taskId: string;
  readonly image: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The names of the local volumes and data directories that it mounts. */
  readonly volumes: readonly string[];
  state: 'created' | 'running' | 'exited';
  exitCode: number;
  /** The start error, if any. */
  error: string;
  isOomKilled: boolean;
  isKilled?: boolean;
  health: Health | undefined;
  /** The simulated time at which it started or, with a health check, became healthy. */
  healthySinceMs?: number;
  endedMs?: number;
  /** Its readiness check fails for a reason that a restart would not remove. */
  isOverloaded?: boolean;
  waiting: (() => void)[];
}

export const isHealthy = (container: SimContainer | undefined): boolean =>
  container?.state === 'running' && (container.health ?? 'healthy') === 'healthy';

type Health = 'starting' | 'healthy' | 'unhealthy';
type Listener = Parameters<EngineApi['events']['subscribe']>[0];

export interface SimEngineOptions {
  readonly host: number;
  readonly queue: EventQueue;
  readonly random: Prng;
  readonly engineMs: readonly [number, number];
  readonly pullFailureShare: number;
  readonly startFailureShare: number;
  readonly plant: Plant | undefined;
  readonly onCreated: (host: number, container: SimContainer) => void;
  readonly onStarted: (host: number, container: SimContainer) => void;
  readonly onStopping: (container: SimContainer) => void;
  readonly onEnded: (host: number, container: SimContainer) => void;
}

/**
 * Fake container engine of one host. The image name determines a container's behaviour: `good:1` runs forever,
 * `crash:1` fails after a while, `done:1` exits with 0, `nostart:1` fails to start, and `absent:1` fails to pull. Two
 * have a health check: `slow:1` becomes healthy after a delay, and `sick:1` never does. An image whose digest ends in
 * `-nostart` also fails to start. `abort:1` fails right after its start, `invalid:1` cannot be created, and the health
 * check of `hung:1` never has a result.
 */
export class SimEngine {
  readonly containers = new Map<string, SimContainer>();
  /** The `absent` images that have reached the registry. They run forever. */
  readonly pushedImages = new Set<string>();
  /** Whether the node refuses to start a task on its copy of a volume. */
  isFenced: (volume: string) => boolean = () => false;
  readonly #options: SimEngineOptions;
  readonly #images = new Set<string>();
  readonly #listeners = new Set<Listener>();
  #count = 0;
  #isFaultFree = false;
  /** Incremented on power loss, which cancels the calls in flight. */
  #bootCount = 0;

  constructor(options: SimEngineOptions) {
    this.#options = options;
  }

  get running(): readonly SimContainer[] {
    return [...this.containers.values()].filter(({ state }) => state === 'running');
  }

  /** Stops injecting random failures. Broken images still fail. */
  stopFaults(): void {
    this.#isFaultFree = true;
  }

  /** Stops all containers without notifying waiters. */
  powerLoss(): void {
    this.#bootCount += 1;
    for (const container of this.running) {
      container.waiting = [];
      this.#end(container, OOM_EXIT_CODE, false);
    }
    this.containers.forEach((container) => (container.waiting = []));
  }

  /** OOM-kills a random one of the containers. */
  oomKill(among = this.running): void {
    if (among.length > 0) {
      this.#end(this.#options.random.pick(among), OOM_EXIT_CODE, true);
    }
  }

  /** Kills the process of a container, which may be about to start. Returns false if it has none. */
  kill(id: string): boolean {
    const container = this.containers.get(id);
    if (container === undefined || container.state === 'exited') {
      return false;
    }
    container.isKilled = true;
    this.#end(container, OOM_EXIT_CODE, false);
    return true;
  }

  /** Calls `run` after `delayMs` of simulated time, whatever happens to the agent. */
  after(delayMs: number, run: () => void): void {
    this.#options.queue.after(delayMs, run);
  }

  /** Returns the engine API for the current incarnation of a process. Responses are dropped once it crashes. */
  api(process: SimProcess): EngineApi {
    const call = <T>(effect: () => T, delayMs = this.#callMs()): Promise<T> =>
      this.#call(process, delayMs, effect);
    const containers: Partial<ContainerApi> = {
      create: (config) => call(() => ({ id: this.#create(config).id, warnings: [] })),
      prepare: (ref) =>
        call(() => {
          this.#find(ref);
        }),
      check: () => Promise.resolve(),
      start: (ref, { guard } = {}) => {
        const start = (): Promise<boolean> => call(() => this.#start(this.#find(ref)));
        return guard === undefined ? start() : call(() => this.#find(ref)).then(() => guard(ref).then(start));
      },
      stop: (ref) => call(() => this.#find(ref)).then((found) => this.#stop(process, found)),
      remove: (ref) =>
        call(() => {
          this.#remove(this.#find(ref));
        }),
      attach: () =>
        call(() => ({ stdout: noOutput(), stderr: undefined, stdin: undefined, detach: () => undefined })),
      wait: (ref) => this.#wait(process, ref),
      inspect: (ref) => call(() => summaryOf(this.#find(ref))) as ReturnType<ContainerApi['inspect']>,
      list: () => call(() => this.#list()),
    };
    const images: Partial<EngineApi['images']> = {
      repoDigest: () => undefined,
      has: (reference) => call(() => this.#images.has(reference), 1),
      pull: (reference) => call(() => this.#pull(reference)),
    };
    const { life } = process;
    const events: Partial<EngineApi['events']> = {
      subscribe: (notify) => {
        const listener: Listener = (event) => {
          process.whenAwake(() => {
            notify(event);
          }, life);
        };
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
    };
    const execs: Partial<EngineApi['execs']> = {
      run: (ref) =>
        call(() => ({ exitCode: this.#probe(this.#find(ref)), output: Buffer.alloc(0), isTimedOut: false })),
    };
    return { containers, images, events, execs } as unknown as EngineApi;
  }

  /** Returns the exit code of a readiness check. */
  #probe(container: SimContainer): number {
    const isReady = isHealthy(container) && container.isOverloaded !== true;
    return isReady || this.#options.plant === 'ignoreReadinessResult' ? 0 : 1;
  }

  #list(): readonly Summary[] {
    const listed = [...this.containers.values()];
    switch (this.#options.plant) {
      // Planted bugs: a restarted agent does not see existing containers, or treats exited ones as new.
      case 'forgetContainers':
        return [];
      case 'restartEndedTask':
        return listed.map((item) =>
          summaryOf(item.state === 'exited' ? { ...item, state: 'created' } : item),
        );
      default:
        return listed.map(summaryOf);
    }
  }

  #callMs(): number {
    const [low, high] = this.#isFaultFree ? [1, 20] : this.#options.engineMs;
    return low + this.#options.random.nextInt(high - low + 1);
  }

  #call<T>(process: SimProcess, delayMs: number, effect: () => T): Promise<T> {
    const { life } = process;
    const bootCount = this.#bootCount;
    return new Promise((resolve, reject) => {
      this.#options.queue.after(delayMs, () => {
        // The engine runs in the caller's process, and rolls back incomplete operations when it restarts.
        if (bootCount !== this.#bootCount || life !== process.life) {
          return;
        }
        let respond: () => void;
        try {
          const value = effect();
          respond = () => {
            resolve(value);
          };
        } catch (error) {
          respond = () => {
            reject(error instanceof Error ? error : new Error(String(error)));
          };
        }
        this.#options.queue.after(RESPONSE_MS, () => {
          process.whenAwake(respond, life);
        });
      });
    });
  }

  #find(ref: string): SimContainer {
    const found = this.containers.get(ref);
    if (found === undefined) {
      throw new SwarmError('not_found', `No such container: ${ref}`);
    }
    return found;
  }

  #fails(share: number): boolean {
    return !this.#isFaultFree && this.#options.random.chance(share);
  }

  #pull(reference: string): Awaited<ReturnType<EngineApi['images']['pull']>> {
    if (reference.startsWith('absent:') && !this.pushedImages.has(reference)) {
      throw new SwarmError('not_found', `No such image: ${reference}`);
    }
    if (this.#fails(this.#options.pullFailureShare)) {
      throw new SwarmError('unavailable', 'the registry did not respond');
    }
    const isNew = !this.#images.has(reference);
    this.#images.add(reference);
    return { digest: '', imageId: reference, isNew, reference };
  }

  #create({ image, labels = {}, mounts = [] }: Parameters<ContainerApi['create']>[0]): SimContainer {
    if (image.startsWith('invalid:')) {
      throw new SwarmError('invalid_argument', 'the engine does not support this configuration');
    }
    this.#count += 1;
    const container: SimContainer = {
      id: `c${String(this.#options.host)}-${String(this.#count)}`,
      taskId: labels[TASK_ID_LABEL] ?? '',
      image,
      labels,
      volumes: mounts.flatMap((mount) =>
        mount.type === 'bind' || (mount.type === 'volume' && mount.driverOptions?.['type'] === undefined)
          ? (mount.source ?? [])
          : [],
      ),
      state: 'created',
      exitCode: 0,
      error: '',
      isOomKilled: false,
      health: undefined,
      waiting: [],
    };
    this.containers.set(container.id, container);
    this.#options.onCreated(this.#options.host, container);
    return container;
  }

  #start(container: SimContainer): boolean {
    if (container.state === 'running') {
      return false;
    }
    const isBroken =
      container.isKilled === true ||
      container.image.startsWith('nostart:') ||
      container.image.endsWith('-nostart');
    if (isBroken || container.volumes.some(this.isFenced) || this.#fails(this.#options.startFailureShare)) {
      container.exitCode = START_FAILED_EXIT_CODE;
      container.error = 'the runtime could not start the container';
      throw new SwarmError('internal', container.error);
    }
    container.state = 'running';
    this.#options.onStarted(this.#options.host, container);
    this.#checkHealth(container);
    const exit = EXITS[container.image.split(':')[0] ?? ''];
    if (exit !== undefined) {
      this.#options.queue.after(100 + this.#options.random.nextInt(exit.withinMs), () => {
        this.#end(container, exit.code, false);
      });
    }
    return true;
  }

  #checkHealth(container: SimContainer): void {
    const [name] = container.image.split(':');
    if (name !== 'slow' && name !== 'sick' && name !== 'hung') {
      container.healthySinceMs = this.#options.queue.nowMs;
      return;
    }
    container.health = 'starting';
    if (name === 'hung') {
      return;
    }
    this.#options.queue.after(200 + this.#options.random.nextInt(4_000), () => {
      if (container.state !== 'running') {
        return;
      }
      container.health = name === 'slow' ? 'healthy' : 'unhealthy';
      if (name === 'slow') {
        container.healthySinceMs = this.#options.queue.nowMs;
      }
      if (PROBED_LABEL in container.labels) {
        return;
      }
      const event = {
        kind: 'container',
        action: `health_status: ${container.health}`,
        attributes: container.labels,
      } as unknown as Parameters<Listener>[0];
      this.#listeners.forEach((notify) => {
        notify(event);
      });
    });
  }

  async #stop(process: SimProcess, container: SimContainer): Promise<boolean> {
    if (container.state !== 'running') {
      return false;
    }
    this.#options.onStopping(container);
    const { life } = process;
    const bootCount = this.#bootCount;
    // The signal has been sent, so the container stops even if the engine crashes.
    return new Promise((resolve) => {
      this.#options.queue.after(this.#options.random.nextInt(STOP_GRACE_MS), () => {
        if (bootCount === this.#bootCount) {
          this.#end(container, 143, false);
          process.whenAwake(() => {
            resolve(true);
          }, life);
        }
      });
    });
  }

  #end(container: SimContainer, exitCode: number, isOomKilled: boolean): void {
    if (container.state === 'running') {
      Object.assign(container, {
        state: 'exited',
        exitCode,
        isOomKilled,
        endedMs: this.#options.queue.nowMs,
      });
      this.#options.onEnded(this.#options.host, container);
      const waiting = container.waiting;
      container.waiting = [];
      waiting.forEach((notify) => {
        notify();
      });
    }
  }

  #remove(container: SimContainer): void {
    if (container.state === 'running') {
      this.#options.onStopping(container);
    }
    if (this.#options.plant !== 'leakContainers' || this.#options.random.chance(0.9)) {
      this.#end(container, OOM_EXIT_CODE, false);
      this.containers.delete(container.id);
    }
  }

  #wait(process: SimProcess, ref: string): Promise<Exit> {
    const { life } = process;
    return new Promise((resolve, reject) => {
      const container = this.containers.get(ref);
      if (container === undefined) {
        reject(new SwarmError('not_found', `No such container: ${ref}`));
        return;
      }
      const notify = (): void => {
        const { exitCode, isOomKilled } = container;
        process.whenAwake(() => {
          resolve({ exitCode, isOomKilled, finishedAtMs: 0, error: '' });
        }, life);
      };
      if (container.state === 'exited') {
        notify();
      } else {
        container.waiting.push(notify);
      }
    });
  }
}

/** An empty stream without Node's own scheduling, which the simulator does not control. */
function noOutput(): Readable {
  const iterator = { next: () => Promise.resolve({ done: true, value: undefined }) };
  return { [Symbol.asyncIterator]: () => iterator } as unknown as Readable;
}

function summaryOf(container: SimContainer): Summary {
  const { id, image, labels, state, exitCode, error, isOomKilled } = container;
  const health = PROBED_LABEL in labels ? undefined : container.health;
  return {
    id,
    image,
    labels,
    ports: [],
    mounts: [],
    state: {
      status: state,
      pid: state === 'running' ? 7 : 0,
      exitCode,
      isOomKilled,
      error,
      startedAtMs: 0,
      finishedAtMs: 0,
      health: health && { status: health, failingStreak: 0, log: [] },
    },
  } as unknown as Summary;
}
