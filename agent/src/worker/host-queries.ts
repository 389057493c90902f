import { resolvesWithin } from '@skep/io/timers';
import { SwarmError, defined, isSwarmError, present } from '@skep/kernel';
import {
  FILES_MAX,
  isBuildRequest,
  type HostResponse,
  type HostContainer,
  type HostImage,
  type HostRequest,
  type ContainerReference,
  type HostVolume,
  type VolumeFile,
} from '@skep/wire';

import type { NodeBuilds } from '../builds/node-builds.ts';
import type { ContainerApi, ContainerSummary } from '../engine/api/container-api.ts';
import type { EngineApi } from '../engine/api/engine-api.ts';
import type { ImageApi, ImageSummary } from '../engine/api/image-api.ts';
import { TASK_ID_LABEL } from '../engine/api/task-label.ts';
import type { VolumeDetails } from '../engine/api/volume-api.ts';
import { isStoredElsewhere } from '../engine/volume/local/mount-options.ts';
import type { ObtainImage } from '../images/node-images.ts';
import type { NodeVolumes } from '../volume/node-volumes.ts';
import { measureDiskUsage } from './disk-usage.ts';
import { hasProgram } from './has-program.ts';
import { listImageTags } from './pull/image-tags.ts';
import { PullTracker, type Tagging } from './pull/pull-tracker.ts';
import { ensureTaggedImage, listManifestDigests } from './pull/tagged-image.ts';
import { tryCredentials } from './pull/try-credentials.ts';
import type { RetainedLogs } from './retained-logs/retained-logs.ts';

type Engine = Pick<EngineApi, 'builds' | 'containers' | 'diskUsage' | 'images' | 'volumes'>;

type RequestOf<Name> = Extract<HostRequest, { readonly ask: Name }>;

type DelegatedRequest =
  | RequestOf<
      | 'applyTrust'
      | 'diskUsage'
      | 'hasProgram'
      | 'imageSignatures'
      | 'pruneBuildCache'
      | 'removeRetainedLogs'
      | 'retainedLogs'
      | 'unknown'
    >
  | Parameters<NodeBuilds['handle']>[0]
  | Parameters<NodeVolumes['handle']>[0];

/** Slightly below the manager's timeout for a query. */
const MEASURE_MS = 15_000;

interface Measured {
  readonly sizeBytes: number;
  readonly measuredAtMs: number;
}

interface HostQueryOptions {
  readonly volumes?: NodeVolumes | undefined;
  readonly builds?: NodeBuilds | undefined;
  readonly retainedLogs?: Pick<RetainedLogs, 'list' | 'remove' | 'retain'> | undefined;
  readonly applyTrust?: (caPem: string) => Promise<void>;
  /** Whether a task will not start or run again. */
  readonly isTaskEnded?: (taskId: string) => boolean;
}

/** @throws SwarmError `unimplemented` for a worker without volume support, such as a simulated one. */
export function requireVolumes(volumes: NodeVolumes | undefined): NodeVolumes {
  if (volumes === undefined) {
    throw new SwarmError('unimplemented', 'this node does not support volume transfers and snapshots');
  }
  return volumes;
}

/** @throws SwarmError `unimplemented` for a worker without a builder, such as a simulated one. */
export function requireBuilds(builds: NodeBuilds | undefined): NodeBuilds {
  if (builds === undefined) {
    throw new SwarmError('unimplemented', 'this node does not support builds');
  }
  return builds;
}

/** Handles the managers' queries and commands for this host's containers, images and volumes, with root privileges. */
export class HostQueryHandler {
  readonly #engine: Engine;
  readonly #worker: HostQueryOptions;
  readonly #pulls: PullTracker;
  readonly #sizes = new Map<string, Measured>();
  /** Shared by concurrent queries, because it walks every volume. */
  #measuring: Promise<void> | undefined;

  constructor(engine: Engine, obtain?: ObtainImage, worker: HostQueryOptions = {}) {
    this.#worker = worker;
    this.#engine = engine;
    const pull: ImageApi['pull'] = (image, options) => this.#engine.images.pull(image, options);
    this.#pulls = new PullTracker(pull, undefined, undefined, obtain);
  }

  /** @throws SwarmError from the engine. */
  async handle(query: HostRequest): Promise<HostResponse<HostRequest['ask']>> {
    const { containers, images, volumes } = this.#engine;
    switch (query.ask) {
      case 'containers':
        return (await containers.list({ all: true })).map((each) => toHostContainer(each, containers));
      case 'images':
        return this.#images();
      case 'volumes':
        return this.#volumes(query);
      case 'files': {
        const { entries, isTruncated } = await volumes.files(query.volume, query.path, FILES_MAX);
        return { files: entries.map(toVolumeFile), isCut: isTruncated };
      }
      case 'probes':
        return this.#probes(query.container);
      case 'startContainer':
        await containers.start(await this.#standaloneId(query.container));
        return null;
      case 'stopContainer':
        await containers.stop(await this.#standaloneId(query.container), timeoutOf(query));
        return null;
      case 'restartContainer':
        await containers.restart(await this.#standaloneId(query.container), timeoutOf(query));
        return null;
      case 'removeContainer': {
        const { force, withVolumes: removeVolumes } = query;
        await containers.remove(await this.#standaloneId(query.container), { force, removeVolumes });
        return null;
      }
      case 'pullImage':
        return this.#pull(query);
      case 'resolveImage': {
        const digest = await tryCredentials(query.logins.map(defined), (login) =>
          images.registryDigest(query.image, login),
        );
        return { digest };
      }
      case 'imageTags':
        return listImageTags(images, query);
      case 'removeImage': {
        const { untagged, deleted } = await images.remove(query.image, { force: query.force });
        return { untagged: [...untagged], deleted: [...deleted] };
      }
      case 'removeVolume':
        await this.#removeVolume(query.volume, query.withEndedTasks === true);
        return null;
      default:
        return this.#delegate(query);
    }
  }

  /** Passes a query to the part of the worker that handles it. */
  async #delegate(query: DelegatedRequest): Promise<HostResponse<HostRequest['ask']>> {
    if (query.ask === 'unknown') {
      throw new SwarmError('unimplemented', 'this node does not support the request; finish the upgrade');
    }
    if (query.ask === 'retainedLogs') {
      return this.#worker.retainedLogs?.list(query.filter) ?? { tasks: [], total: 0 };
    }
    if (query.ask === 'imageSignatures') {
      return tryCredentials(query.logins.map(defined), (login) =>
        this.#engine.images.registrySignatures(query.image, login),
      );
    }
    if (query.ask === 'hasProgram') {
      return query.names.some((name) => hasProgram(name));
    }
    if (query.ask === 'applyTrust') {
      await present(this.#worker.applyTrust, 'a handler for CA rotations')(query.caPem);
      return null;
    }
    if (query.ask === 'diskUsage') {
      return measureDiskUsage(this.#engine, this.#worker.retainedLogs);
    }
    if (query.ask === 'pruneBuildCache') {
      await this.#engine.builds.pruneCache();
      return null;
    }
    if (query.ask === 'removeRetainedLogs') {
      await this.#worker.retainedLogs?.remove(query.taskId);
      return null;
    }
    return isBuildRequest(query)
      ? requireBuilds(this.#worker.builds).handle(query)
      : requireVolumes(this.#worker.volumes).handle(query);
  }

  async #removeVolume(name: string, withEndedTasks: boolean): Promise<void> {
    const { containers, volumes } = this.#engine;
    if (withEndedTasks) {
      const { usedBy } = await volumes.inspect(name);
      const users = (await containers.list({ all: true })).filter(({ id }) => usedBy.includes(id));
      // If another container blocks the removal, the ended ones stay.
      for (const { id, labels } of users.every((user) => this.#isOfEndedTask(user)) ? users : []) {
        await this.#worker.retainedLogs?.retain(id, { id: labels[TASK_ID_LABEL] ?? id });
        await containers.remove(id, { removeVolumes: true }).catch((error: unknown) => {
          if (!isSwarmError(error, 'not_found')) {
            throw error;
          }
        });
      }
    }
    await volumes.remove(name);
    this.#sizes.delete(name);
    this.#worker.volumes?.report();
  }

  #isOfEndedTask(container: ContainerSummary): boolean {
    const { taskId, isRunning } = toHostUser(container);
    if (taskId === undefined || isRunning) {
      return false;
    }
    return container.state.status !== 'created' || this.#worker.isTaskEnded?.(taskId) === true;
  }

  /**
   * Returns the ID of a standalone container. @throws SwarmError `failed_precondition` for a task container, which the
   * orchestrator would replace.
   */
  async #standaloneId(ref: string): Promise<string> {
    const { id, name, labels } = await this.#engine.containers.inspect(ref);
    if (labels[TASK_ID_LABEL] !== undefined) {
      const service = labels['com.docker.swarm.service.name'] ?? '';
      throw new SwarmError(
        'failed_precondition',
        `${name} belongs to service ${service}: scale, restart or remove the service instead`,
        { details: { reason: 'container.task', service } },
      );
    }
    return id;
  }

  #pull({ image, logins, tag }: RequestOf<'pullImage'>): Promise<HostResponse<'pullImage'>> {
    const { images } = this.#engine;
    const tagging: Tagging | undefined =
      tag === undefined
        ? undefined
        : { tag, ensure: (fetch) => ensureTaggedImage(images, { image, tag, fetch }) };
    return this.#pulls.follow(image, logins.map(defined), tagging);
  }

  async #probes(container: string): Promise<HostResponse<'probes'>> {
    const { state } = await this.#engine.containers.inspect(container);
    return (state.health?.log ?? []).map((probe) => ({ ...probe }));
  }

  async #images(): Promise<HostImage[]> {
    const { containers, images } = this.#engine;
    const users = (await containers.list({ all: true })).map((each) => ({
      imageId: each.imageId,
      user: toHostUser(each),
    }));
    const manifests = await listManifestDigests(images);
    return (await images.list()).map((image) =>
      toHostImage(image, {
        manifest: manifests.get(image.id),
        usedBy: users.filter(({ imageId }) => imageId === image.id).map(({ user }) => user),
      }),
    );
  }

  async #volumes({ measure, withDirectories }: RequestOf<'volumes'>): Promise<HostVolume[]> {
    const { containers, volumes } = this.#engine;
    const users = new Map((await containers.list({ all: true })).map((each) => [each.id, toHostUser(each)]));
    const directories = withDirectories === true ? await this.#worker.volumes?.directories() : undefined;
    const found = [...(await volumes.list()), ...(directories ?? [])];
    // Without `directories`, the list does not show which of them still exist.
    const names = new Set(found.map(({ name }) => name));
    for (const name of this.#sizes.keys()) {
      if (!names.has(name) && (directories !== undefined || !name.startsWith('/'))) {
        this.#sizes.delete(name);
      }
    }
    if (measure) {
      // After the timeout, return the sizes so far. Measuring continues for the next query.
      this.#measuring ??= this.#measureAll(found).finally(() => {
        this.#measuring = undefined;
      });
      await resolvesWithin(this.#measuring, MEASURE_MS);
    }
    return found.map((volume) => toHostVolume(volume, users, this.#sizes.get(volume.name)));
  }

  async #measureAll(volumes: readonly VolumeDetails[]): Promise<void> {
    for (const volume of volumes) {
      // Remote mounts use no local space.
      if (!isStoredElsewhere(volume)) {
        await this.#measure(volume.name);
      }
    }
  }

  async #measure(name: string): Promise<void> {
    const sizeBytes = await this.#engine.volumes.sizeBytes(name).catch(() => undefined);
    if (sizeBytes === undefined) {
      this.#sizes.delete(name);
    } else {
      this.#sizes.set(name, { sizeBytes, measuredAtMs: Date.now() });
    }
  }
}

function timeoutOf({ timeoutSeconds }: { readonly timeoutSeconds?: number | undefined }): {
  readonly timeoutSeconds?: number;
} {
  return defined({ timeoutSeconds });
}

function toHostContainer(
  container: ContainerSummary,
  containers: Pick<ContainerApi, 'usage'>,
): HostContainer {
  const { id, name, image, imageId, command, createdAtMs, state, labels } = container;
  const usage = state.status === 'running' ? containers.usage(id) : undefined;
  const networks = container.attachments?.map(({ network }) => network) ?? [];
  return defined({
    id,
    name,
    image,
    imageId,
    command: [...command],
    createdAtMs,
    state: state.status,
    exitCode: state.exitCode,
    isOomKilled: state.isOomKilled && state.hasSurvivedOom !== true,
    error: state.error,
    startedAtMs: state.startedAtMs,
    finishedAtMs: state.finishedAtMs,
    health: state.health?.status ?? 'none',
    labels: { ...labels },
    networks: networks.length > 0 ? networks : [container.networkMode],
    ports: container.ports.map(({ hostAddress, hostPort, containerPort, protocol }) => ({
      hostIp: hostAddress,
      publishedPort: hostPort,
      targetPort: containerPort,
      protocol,
    })),
    mounts: container.mounts.map(({ type, name: volume, source, destination, isReadOnly }) => ({
      // Released managers and REST clients do not know the type `image`.
      type: type === 'image' ? 'bind' : type,
      source: volume ?? source,
      target: destination,
      isReadOnly,
    })),
    taskId: labels[TASK_ID_LABEL],
    memoryBytes: usage?.memoryBytes,
    cpuSecondsTotal: usage?.cpuSecondsTotal,
  });
}

function toHostUser({ id, name, state, labels }: ContainerSummary): ContainerReference {
  const isRunning = ['running', 'paused', 'restarting'].includes(state.status);
  return defined({ containerId: id, name, isRunning, taskId: labels[TASK_ID_LABEL] });
}

function toHostImage(
  image: ImageSummary,
  { manifest, usedBy }: { readonly manifest: string | undefined; readonly usedBy: ContainerReference[] },
): HostImage {
  return defined({
    id: image.id,
    manifest,
    isInRegistry: image.isInRegistry,
    tags: [...image.tags],
    digests: [...image.digests],
    createdAtMs: image.createdAtMs,
    layers: image.chain.map(({ chainId, sizeBytes }) => ({ digest: chainId, sizeBytes })),
    architecture: image.architecture,
    os: image.os,
    labels: { ...image.labels },
    usedBy,
  });
}

function toHostVolume(
  volume: VolumeDetails,
  users: ReadonlyMap<string, ContainerReference>,
  measured: Measured | undefined,
): HostVolume {
  const { name, driver, createdAtMs, labels, isAnonymous } = volume;
  return defined({
    name,
    driver,
    createdAtMs,
    labels: { ...labels },
    isAnonymous,
    dataId: volume.dataId,
    mountedFrom: isStoredElsewhere(volume) ? describeMountSource(volume) : undefined,
    ...measured,
    usedBy: volume.usedBy.flatMap((id) => users.get(id) ?? []),
  });
}

/** Omits the `o` option and the options of a plugin, which may contain a password. */
function describeMountSource({ driver, options: { type = '', device = '' } }: VolumeDetails): string {
  return driver === 'local' ? `${type} ${device}`.trim() : `plugin ${driver}`;
}

const S_IFMT = 0o170000;
const TYPES: Readonly<Record<number, VolumeFile['type']>> = {
  0o100000: 'file',
  0o040000: 'folder',
  0o120000: 'link',
};

function toVolumeFile(
  entry: Awaited<ReturnType<EngineApi['volumes']['files']>>['entries'][number],
): VolumeFile {
  const { name, mode, uid, gid, sizeBytes, modifiedAtMs, linkTarget } = entry;
  return {
    name,
    type: TYPES[mode & S_IFMT] ?? 'other',
    sizeBytes,
    mode: mode & 0o7777,
    uid,
    gid,
    modifiedAtMs: Math.round(modifiedAtMs),
    ...(linkTarget === '' ? {} : { linkTarget }),
  };
}
