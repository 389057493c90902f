import { SwarmError, defined, isSwarmError } from '@skep/kernel';
import { DEFAULT_PROJECT, isAnonymousVolumeName, isPredefinedNetwork } from '@skep/model';

import type { ContainerSummary } from '../../engine/api/container-api.ts';
import type { EngineApi, EngineEvent } from '../../engine/api/engine-api.ts';
import type { ImageSummary } from '../../engine/api/image-api.ts';
import type { VolumeDetails } from '../../engine/api/volume-api.ts';
import type { NetworkDetails } from '../../network/api/network-api.ts';
import type { DockerApiContext } from '../context.ts';
import type { ProjectFilter } from './project-filter.ts';

/** Returns `target` with some members replaced. The others stay bound to it, because they use private fields. */
function override<T extends object>(target: T, members: Partial<T>): T {
  return new Proxy(target, {
    get(_target, key): unknown {
      const value: unknown = Reflect.get(key in members ? members : target, key);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

function ignoreNotFound(error: unknown): undefined {
  if (!isSwarmError(error, 'not_found')) {
    throw error;
  }
}

/** The containers, images, volumes, networks and events of this host that belong to the project of a client. */
export class ProjectHost {
  readonly #context: DockerApiContext;
  readonly #filterOf: () => ProjectFilter;

  constructor(context: DockerApiContext, filterOf: () => ProjectFilter) {
    this.#context = context;
    this.#filterOf = filterOf;
  }

  /** Returns the dependencies of route handlers, whose lists and prunes omit the objects of other projects. */
  context(): DockerApiContext {
    const { engine, networks, findClusterNetwork: _hidden, ...context } = this.#context;
    const { containers } = engine;
    return {
      ...context,
      engine: override(engine, {
        containers: override(containers, {
          list: async (options) =>
            (await this.#containers(options)).map((each) => this.#shortContainer(each)),
          prune: (isPrunable) =>
            containers.prune((each) => this.#filter.seesContainer(each) && isPrunable?.(each) !== false),
        }),
        images: this.#images(),
        volumes: this.#volumes(),
      }),
      networks: override(networks, {
        listNetworks: (scope) => networks.listNetworks(scope).flatMap((each) => this.#visibleNetwork(each)),
        listServices: (networkId) =>
          (networks.listServices?.(networkId) ?? []).filter(({ name }) => this.#filter.sees(name)),
        // A problem can name the networks and services of any project.
        stats: () => ({ ...networks.stats(), problems: [] }),
      }),
    };
  }

  /**
   * Returns the path parameters of a request, with the ID of its container or the qualified name of its volume.
   * @throws SwarmError `not_found` for an object of another project, as for one that does not exist.
   */
  async resolveParams(
    path: string,
    params: Readonly<Record<string, string>>,
  ): Promise<Record<string, string>> {
    const { name = '', id = '' } = params;
    if (path.startsWith('/containers/{name}')) {
      return { ...params, name: await this.#resolveContainer(name, path.endsWith('/stats')) };
    }
    if (path.startsWith('/exec/{id}')) {
      const { containerId } = this.#context.engine.execs.inspect(id);
      if (!(await this.#seesContainer(containerId))) {
        throw new SwarmError('not_found', `No such exec instance: ${id}`);
      }
    }
    if (path.startsWith('/images/{name*}')) {
      await this.#inspectImage(name);
    }
    return path.startsWith('/volumes/{name}') ? { ...params, name: await this.#resolveVolume(name) } : params;
  }

  /** Returns an event with short names, or undefined if it is about another project. */
  async visibleEvent(event: EngineEvent): Promise<EngineEvent | undefined> {
    if (!(await this.#seesEvent(event))) {
      return undefined;
    }
    const filter = this.#filter;
    const { kind, actorId, attributes, labels } = event;
    const name = kind === 'image' || kind === 'node' ? undefined : attributes['name'];
    return defined({
      ...event,
      actorId: kind === 'volume' ? filter.shorten(actorId) : actorId,
      attributes: { ...filter.shortenLabels(attributes), ...(name && { name: filter.shorten(name) }) },
      labels: labels && filter.shortenLabels(labels),
    });
  }

  get #filter(): ProjectFilter {
    return this.#filterOf();
  }

  async #seesEvent({ kind, actorId, attributes }: EngineEvent): Promise<boolean> {
    const filter = this.#filter;
    const { name = '', container } = attributes;
    switch (kind) {
      case 'node':
      case 'daemon':
        return true;
      case 'container':
        return filter.seesContainer({ labels: attributes });
      case 'image':
        // A pull shows what some project is about to run.
        return filter.imageAccess(name) === 'own';
      case 'volume':
        return isAnonymousVolumeName(actorId) ? this.#seesContainer(container) : filter.sees(actorId);
      case 'network':
        // The containers of other projects can be on the ingress network and on a shared one.
        return (
          filter.sees(name) &&
          (container === undefined || !(await this.#isHiddenContainer(container, attributes)))
        );
      case 'service':
      case 'secret':
      case 'config':
        return filter.sees(name);
    }
  }

  /** A removed container has no known owner, so it is hidden on the networks that all projects use. */
  async #isHiddenContainer(id: string, network: EngineEvent['attributes']): Promise<boolean> {
    const container = await this.#findContainer(id);
    return container === undefined
      ? network['type'] !== 'overlay' || network['name'] === 'ingress'
      : !this.#filter.seesContainer(container);
  }

  #findContainer(ref: string): Promise<ContainerSummary | undefined> {
    return this.#context.engine.containers.inspect(ref).catch(ignoreNotFound);
  }

  async #seesContainer(id: string | undefined): Promise<boolean> {
    const container = id === undefined ? undefined : await this.#findContainer(id);
    return container !== undefined && this.#filter.seesContainer(container);
  }

  /** `mayBeRemote`: the managers resolve the name of a task on another node, with the permissions of the client. */
  async #resolveContainer(ref: string, mayBeRemote: boolean): Promise<string> {
    const qualified = this.#filter.qualify(ref);
    const candidates = await Promise.all([qualified, ref].map((each) => this.#findContainer(each)));
    const found = candidates.find((each) => each !== undefined && this.#filter.seesContainer(each));
    if (found === undefined && !(mayBeRemote && candidates.every((each) => each === undefined))) {
      throw new SwarmError('not_found', `No such container: ${ref}`);
    }
    return found?.id ?? ref;
  }

  async #containers(options?: Parameters<EngineApi['containers']['list']>[0]): Promise<ContainerSummary[]> {
    return (await this.#context.engine.containers.list(options)).filter((each) =>
      this.#filter.seesContainer(each),
    );
  }

  #shortContainer(container: ContainerSummary): ContainerSummary {
    const filter = this.#filter;
    const { name, labels, networkMode, attachments, interfaces, mounts } = container;
    return defined<ContainerSummary>({
      ...container,
      name: filter.shorten(name),
      labels: filter.shortenLabels(labels),
      networkMode: filter.shorten(networkMode),
      attachments: attachments?.map((each) => ({ ...each, network: filter.shorten(each.network) })),
      interfaces: interfaces.map((each) => ({ ...each, networkName: filter.shorten(each.networkName) })),
      mounts: mounts.map((each) =>
        each.name === undefined ? each : { ...each, name: filter.shorten(each.name) },
      ),
    });
  }

  #images(): EngineApi['images'] {
    const { images } = this.#context.engine;
    return override(images, {
      list: async () => this.#visibleImages(await images.list()),
      inspect: (ref) => this.#inspectImage(ref),
      has: async (ref) => (await this.#inspectImage(ref).catch(ignoreNotFound)) !== undefined,
    });
  }

  async #inspectImage(ref: string): ReturnType<EngineApi['images']['inspect']> {
    const isHidden = this.#filter.imageAccess(ref) === 'hidden';
    const [image] = isHidden
      ? []
      : await this.#visibleImages([await this.#context.engine.images.inspect(ref)]);
    if (image === undefined) {
      throw new SwarmError('not_found', `No such image: ${ref}`);
    }
    return image;
  }

  /** As in the REST API, an unused image is hidden, because it shows what another project has run. */
  async #visibleImages<T extends ImageSummary>(images: readonly T[]): Promise<T[]> {
    const filter = this.#filter;
    const used = new Set((await this.#containers({ all: true })).map(({ imageId }) => imageId));
    const isShown = (name: string): boolean => filter.imageAccess(name) !== 'hidden';
    return images
      .filter(({ id, tags }) => used.has(id) || tags.some((tag) => filter.imageAccess(tag) === 'own'))
      .map((image) => ({
        ...image,
        tags: image.tags.filter(isShown),
        digests: image.digests.filter(isShown),
      }));
  }

  /** Names stay qualified here, because handlers compare them with the volumes that services need. */
  #volumes(): EngineApi['volumes'] {
    const { volumes } = this.#context.engine;
    return override(volumes, {
      list: async () => (await volumes.list()).filter(await this.#volumeTest()),
      prune: async (options) => {
        const isVisible = await this.#volumeTest();
        return volumes.prune({
          ...options,
          isPrunable: (each) => isVisible(each) && options?.isPrunable?.(each) !== false,
        });
      },
    });
  }

  /** An anonymous volume belongs to the containers that use it. */
  async #volumeTest(): Promise<(volume: VolumeDetails) => boolean> {
    const own = new Set((await this.#containers({ all: true })).map(({ id }) => id));
    return ({ name, isAnonymous, usedBy }) =>
      isAnonymous ? usedBy.some((id) => own.has(id)) : this.#filter.sees(name);
  }

  async #resolveVolume(ref: string): Promise<string> {
    const name = isAnonymousVolumeName(ref) ? ref : this.#filter.qualify(ref);
    const volume = await this.#context.engine.volumes.inspect(name).catch(ignoreNotFound);
    if (!(volume === undefined ? this.#filter.sees(name) : (await this.#volumeTest())(volume))) {
      throw new SwarmError('not_found', `get ${ref}: no such volume`);
    }
    return name;
  }

  /** The managers list the networks that are shared with the project. */
  #visibleNetwork(network: NetworkDetails): NetworkDetails[] {
    const filter = this.#filter;
    const { name, scope, labels, containers } = network;
    const isLocal = scope === 'local';
    // A local network belongs to the default project, whatever its name.
    const isVisible = isLocal
      ? isPredefinedNetwork(name) || (filter.project === DEFAULT_PROJECT && filter.sees(''))
      : filter.sees(name);
    const own = containers
      .filter((each) => filter.sees(each.name))
      .map((each) => ({ ...each, name: filter.shorten(each.name) }));
    return isVisible
      ? [{ ...network, name: filter.shorten(name), labels: filter.shortenLabels(labels), containers: own }]
      : [];
  }
}
