import { hash, randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';

import { sleep } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';
import { HOST_METRICS, TASK_METRICS } from '@skep/wire';

import type { ContainerApi } from '../engine/api/container-api.ts';
import type { EngineApi } from '../engine/api/engine-api.ts';
import { TASK_ID_LABEL } from '../engine/api/task-label.ts';
import { containerMac, endpointIdOf } from '../network/state/naming.ts';
import type { LocalContainer } from '../network/state/state.ts';
import type { FakeKernel } from './fake-kernel.ts';

const START_MS = 100;
const STOP_MS = 50;

type Config = Parameters<ContainerApi['create']>[0];
type Exit = Awaited<ReturnType<ContainerApi['wait']>>;

interface Container {
  readonly config: Config;
  readonly exit: PromiseWithResolvers<Exit>;
  status: 'created' | 'running' | 'exited';
}

const digestOf = (reference: string): string =>
  /@(.*)/.exec(reference)?.[1] ?? `sha256:${hash('sha256', reference)}`;
const metricsOf = (names: readonly string[], value: number): Record<string, number> =>
  Object.fromEntries(names.map((name) => [name, value]));

/** The engine of one node. All images are present, and containers run until they are stopped. */
export class FakeEngine {
  readonly #containers = new Map<string, Container>();
  readonly #kernel: FakeKernel | undefined;
  readonly #onChange: () => void;

  constructor(kernel: FakeKernel | undefined, onChange: () => void) {
    this.#kernel = kernel;
    this.#onChange = onChange;
  }

  get running(): { readonly taskId: string; readonly image: string }[] {
    return [...this.#containers.values()].flatMap(({ config: { image, labels }, status }) =>
      status === 'running' ? [{ taskId: labels?.[TASK_ID_LABEL] ?? '', image }] : [],
    );
  }

  api(): EngineApi {
    const containers: Partial<Record<keyof ContainerApi, (ref: never) => unknown>> = {
      create: (config: Config) => {
        const id = randomBytes(32).toString('hex');
        this.#containers.set(id, { config, exit: Promise.withResolvers(), status: 'created' });
        return Promise.resolve({ id, warnings: [] });
      },
      prepare: () => Promise.resolve(),
      check: () => Promise.resolve(),
      start: (id: string) => this.#start(id),
      stop: (id: string) => this.#stop(id),
      remove: (id: string) => this.#stop(id).then(() => this.#containers.delete(id)),
      attach: () => Promise.resolve({ stdout: Readable.from([]), detach: () => undefined }),
      wait: (id: string) => this.#find(id).exit.promise,
      inspect: (id: string) => Promise.resolve().then(() => this.#inspect(id)),
      list: () => Promise.resolve([...this.#containers.keys()].map((id) => this.#inspect(id))),
      usage: () => metricsOf(TASK_METRICS, 0),
    };
    const images: Partial<Record<keyof EngineApi['images'], (reference: string) => unknown>> = {
      has: () => Promise.resolve(true),
      pull: (reference) =>
        Promise.resolve({ digest: digestOf(reference), imageId: reference, isNew: false, reference }),
      repoDigest: digestOf,
      registryDigest: (reference) => Promise.resolve(digestOf(reference)),
    };
    const hostUsage = () =>
      Promise.resolve({ ...metricsOf(HOST_METRICS, 2 ** 36), cpus: 8, atSeconds: performance.now() / 1000 });
    const events = { subscribe: () => () => undefined };
    return { containers, images, events, hostUsage } as unknown as EngineApi;
  }

  #find(id: string): Container {
    const container = this.#containers.get(id);
    if (container === undefined) {
      throw new SwarmError('not_found', `No such container: ${id}`);
    }
    return container;
  }

  #inspect(id: string): object {
    const { config, status } = this.#find(id);
    const { image, labels } = config;
    const state = {
      status,
      pid: 1,
      exitCode: 0,
      isOomKilled: false,
      error: '',
      startedAtMs: 0,
      finishedAtMs: 0,
    };
    return { id, image, imageId: image, labels, ports: [], mounts: [], shown: { exposedPorts: [] }, state };
  }

  async #start(id: string): Promise<boolean> {
    const container = this.#find(id);
    await this.#kernel?.putContainer(localContainerOf(id, container.config));
    await sleep(START_MS);
    container.status = 'running';
    this.#onChange();
    return true;
  }

  async #stop(id: string): Promise<boolean> {
    const container = this.#find(id);
    if (container.status !== 'running') {
      return false;
    }
    await sleep(STOP_MS);
    await this.#kernel?.removeContainer(id);
    container.status = 'exited';
    container.exit.resolve({ exitCode: 0, isOomKilled: false, finishedAtMs: Date.now(), error: '' });
    this.#onChange();
    return true;
  }
}

function localContainerOf(containerId: string, { name = '', labels = {}, network }: Config): LocalContainer {
  return {
    containerId,
    name,
    hostname: containerId.slice(0, 12),
    taskId: labels[TASK_ID_LABEL] ?? '',
    serviceId: labels['com.docker.swarm.service.id'],
    isRunning: true,
    publications: [],
    attachments: (network?.attachments ?? []).map(
      ({ network: networkId, ipv4Address: address = '' }, index) => ({
        containerId,
        networkId,
        endpointId: endpointIdOf(containerId, networkId),
        interfaceName: `eth${String(index)}`,
        macAddress: containerMac(address),
        address,
        aliases: [],
      }),
    ),
  };
}
