import { defined } from '@skep/kernel';
import type { Prng } from '@skep/kernel';

import { InterruptedError, type EngineClient } from './engine-client.ts';
import type { ExpectedContainer, InspectedContainer, Outcome, Role } from './expectations.ts';

const ROLES: readonly Role[] = ['sleeper', 'sleeper', 'ender', 'keeper', 'finisher'];
const SCRIPTS: Record<Role, (code: number) => string> = {
  sleeper: () => 'echo up; exec sleep 100000',
  ender: (code) => `echo begin; sleep 0.${String(code % 10)}; echo end; exit ${String(code)}`,
  keeper: () => 'echo up; sleep 1; exit 1',
  finisher: () => 'echo begin; sleep 0.2; echo end',
};

export interface ActorOptions {
  readonly engine: EngineClient;
  readonly prng: Prng;
  readonly images: readonly string[];
  /** Image of the containers. It is never removed. */
  readonly baseImage: string;
  /** Called for each image whose pull succeeded. */
  readonly onPulled: (image: string) => void;
  /** Called for each image before it is removed. */
  readonly onForgotten: (image: string) => void;
  /** False once a power loss has begun. The host's network goes down first, and swarmd notices that. */
  readonly hasPower: () => boolean;
  /**
   * True if the engine was killed in this round. A client that connects afterwards waits for the next engine instead of
   * being interrupted.
   */
  readonly wasKilled: () => boolean;
}

/** Client that sends random requests until the engine is killed, and tracks the acknowledged state. */
export class Actor {
  readonly containers: ExpectedContainer[] = [];
  readonly #name: string;
  readonly #options: ActorOptions;
  #count = 0;
  /** Number of completed steps. */
  stepCount = 0;

  constructor(name: string, options: ActorOptions) {
    this.#name = name;
    this.#options = options;
  }

  /** Runs until the engine is killed. Throws on any other failure. */
  async work(): Promise<void> {
    try {
      while (!this.#options.wasKilled()) {
        await this.#step();
        this.stepCount += 1;
      }
    } catch (error: unknown) {
      if (!(error instanceof InterruptedError)) {
        throw error;
      }
    }
  }

  async #step(): Promise<void> {
    const { prng } = this.#options;
    const existing = this.containers.filter(({ created, removed }) => created === 'yes' && removed !== 'yes');
    const container = existing.length === 0 ? undefined : prng.pick(existing);
    const roll = prng.nextInt(10);
    if (roll === 0) {
      await this.#pull();
    } else if (container === undefined || (roll < 4 && existing.length < 6)) {
      await this.#create();
    } else if (container.started !== 'yes') {
      await this.#start(container);
    } else if (roll < 7) {
      await this.#exec(container);
    } else if (roll < 8) {
      await this.#stop(container);
    } else {
      await this.#remove(container);
    }
  }

  async #create(): Promise<void> {
    const { prng, baseImage } = this.#options;
    this.#count += 1;
    const role = prng.pick(ROLES);
    const exitCode = role === 'ender' ? 1 + prng.nextInt(9) : 0;
    const name = `${this.#name}-${String(this.#count)}`;
    const container: ExpectedContainer = {
      name,
      role,
      exitCode,
      pid: 0,
      isEndUnknown: false,
      created: 'no',
      started: 'no',
      stopped: 'no',
      removed: 'no',
    };
    this.containers.push(container);
    const restart = { sleeper: 'no', ender: 'no', keeper: 'always', finisher: 'on-failure' }[role];
    await this.#attempt(container, 'created', {
      path: `/containers/create?name=${name}`,
      body: {
        Image: baseImage,
        Cmd: ['sh', '-c', SCRIPTS[role](exitCode)],
        ExposedPorts: { '80/tcp': {} },
        HostConfig: {
          RestartPolicy: { Name: restart },
          NetworkMode: prng.chance(0.4) ? 'bridge' : 'none',
          PublishAllPorts: true,
          Tmpfs: { '/scratch': '' },
          Mounts: prng.chance(0.3) ? [{ Type: 'volume', Source: `v-${name}`, Target: '/data' }] : [],
        },
      },
    });
  }

  async #start(container: ExpectedContainer): Promise<void> {
    await this.#attempt(container, 'started', { path: `/containers/${container.name}/start` });
    const found = await this.#inspect(container);
    container.pid = container.role === 'sleeper' ? (found?.State.Pid ?? 0) : 0;
  }

  async #stop(container: ExpectedContainer): Promise<void> {
    await this.#attempt(container, 'stopped', { path: `/containers/${container.name}/stop?t=0` });
  }

  async #remove(container: ExpectedContainer): Promise<void> {
    const path = `/containers/${container.name}?force=1&v=1`;
    await this.#attempt(container, 'removed', { method: 'DELETE', path });
  }

  async #exec(container: ExpectedContainer): Promise<void> {
    const { engine } = this.#options;
    const created = await engine.call({
      method: 'POST',
      path: `/containers/${container.name}/exec`,
      body: { Cmd: ['sh', '-c', 'echo hello; sleep 0.05'], AttachStdout: true },
    });
    // The status is 409 if the container has exited.
    if (created.status === 201) {
      const { Id: id } = JSON.parse(created.text) as { Id: string };
      await engine.call({ method: 'POST', path: `/exec/${id}/start`, body: { Detach: false, Tty: false } });
    }
  }

  async #pull(): Promise<void> {
    const { engine, prng, images, onPulled, onForgotten, hasPower } = this.#options;
    const image = prng.pick(images);
    if (prng.chance(0.6)) {
      onForgotten(image);
      await engine.call({ method: 'DELETE', path: `/images/${image}?force=1` });
    }
    const colon = image.lastIndexOf(':');
    const query = `fromImage=${image.slice(0, colon)}&tag=${image.slice(colon + 1)}`;
    const response = await engine.call({ method: 'POST', path: `/images/create?${query}` });
    if (response.status !== 200 || response.text.includes('"error"')) {
      if (!hasPower()) {
        throw new InterruptedError(`pulling ${image} during the power loss`);
      }
      throw new Error(`pulling ${image}: ${String(response.status)} ${response.text.slice(-300)}`);
    }
    // Another client may be removing the image concurrently.
    onPulled(image);
  }

  async #attempt(
    container: ExpectedContainer,
    operation: 'created' | 'started' | 'stopped' | 'removed',
    { method = 'POST', path, body }: { method?: string; path: string; body?: unknown },
  ): Promise<void> {
    const before: Outcome = container[operation];
    container[operation] = 'maybe';
    const { status, text } = await this.#options.engine.call(
      defined({
        method,
        path,
        body,
      }),
    );
    if (status >= 400) {
      container[operation] = before;
      throw new Error(`${method} ${path}: ${String(status)} ${text.slice(0, 300)}`);
    }
    container[operation] = 'yes';
  }

  async #inspect({ name }: ExpectedContainer): Promise<InspectedContainer | undefined> {
    const response = await this.#options.engine.call({ method: 'GET', path: `/containers/${name}/json` });
    return response.status === 404 ? undefined : (JSON.parse(response.text) as InspectedContainer);
  }

  /** Drops the containers that are known to be gone. */
  tidy(): void {
    const remaining = this.containers.filter(
      ({ created, removed }) => created === 'yes' && removed !== 'yes',
    );
    this.containers.splice(0, this.containers.length, ...remaining);
  }
}
