import { createHash } from 'node:crypto';

import type { StreamInput, StreamRequest } from '@skep/controlplane';
import { SwarmError, isSwarmError } from '@skep/kernel';
import type { Task } from '@skep/model';
import type { HostContainer, HostImage, HostRequest, HostVolume } from '@skep/wire';

import { FakeStream } from '../../../manager/test/fake-stream.ts';
import { FileTree } from './file-tree.ts';
import { registryDigest, registryTags } from './registry.ts';
import type { World } from './world.ts';

/** The requests that fake hosts serve. `Shells` handles exec. */
type Open = Exclude<Extract<StreamRequest, { kind: 'host' }>['open'], { kind: 'containerExec' }>;

const MIB = 1024 ** 2;

const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex');

const manifestOf = (id: string): string => `sha256:${hashOf(`manifest of ${id}`)}`;

/** A host's objects, apart from its tasks. */
interface Host {
  readonly containers: Map<string, HostContainer>;
  readonly volumes: Map<string, Omit<HostVolume, 'usedBy'>>;
  /** The names of manually pulled images. */
  readonly images: Set<string>;
  /** The IDs of locally built images by name. They are in no registry. */
  readonly built: Map<string, string>;
  readonly files: FileTree;
}

function fakeContainer(
  name: string,
  part: Partial<HostContainer> & Pick<HostContainer, 'image' | 'createdAtMs'>,
): HostContainer {
  return {
    id: hashOf(name),
    name,
    imageId: `sha256:${hashOf(part.image)}`,
    command: ['sleep', 'infinity'],
    state: 'running',
    exitCode: 0,
    isOomKilled: false,
    error: '',
    startedAtMs: part.createdAtMs,
    finishedAtMs: 0,
    health: 'none',
    labels: {},
    networks: ['bridge'],
    ports: [],
    mounts: [],
    memoryBytes: 24 * MIB,
    cpuSecondsTotal: 84,
    ...part,
  };
}

/** Simulates the containers, images and volumes of all hosts: those of tasks, and a few standalone ones. */
export class FakeHosts {
  readonly #world: World;
  readonly #hosts = new Map<string, Host>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Simulates `docker build -t` on a node. Each node gets a different image ID. */
  build(node: string, name: string): void {
    const host = this.#host(this.#world.node(node).id);
    host.images.add(name);
    host.built.set(name, `sha256:${hashOf(`${name} of ${node}`)}`);
  }

  /** Serves a host request like an agent. */
  open({ nodeId, open }: { readonly nodeId: string; readonly open: Open }): FakeStream {
    if (open.kind === 'writeFile') {
      return new Upload((content) => this.#host(nodeId).files.write(open.path, content));
    }
    const stream = new FakeStream();
    try {
      this.#serve(stream, nodeId, open);
    } catch (error) {
      if (!isSwarmError(error)) {
        throw error;
      }
      stream.end(new SwarmError('unavailable', error.message, { details: { code: error.code } }));
    }
    return stream;
  }

  #serve(stream: FakeStream, nodeId: string, open: Exclude<Open, { kind: 'writeFile' }>): void {
    stream.emit({ type: 'output', channel: 'stdout', data: this.#read(nodeId, open) });
    stream.end();
  }

  /** All volumes and containers of a host have the same files. */
  #read(nodeId: string, open: Open): Buffer {
    const { files } = this.#host(nodeId);
    if (open.kind === 'readFile' || open.kind === 'readPath') {
      return files.read(open.path, open.asTar);
    }
    if (open.kind === 'statPath') {
      const sizeBytes = files.read(open.path, false).byteLength;
      return Buffer.from(JSON.stringify({ type: 'file', sizeBytes, mode: 0o644, modifiedAtMs: 0 }));
    }
    if (open.kind !== 'host') {
      throw new SwarmError('unimplemented', `fake hosts do not serve ${open.kind}`);
    }
    return Buffer.from(JSON.stringify(this.#handle(nodeId, open.question)));
  }

  #handle(nodeId: string, request: HostRequest): unknown {
    const host = this.#host(nodeId);
    switch (request.ask) {
      case 'containers':
        return this.#containers(nodeId);
      case 'images':
        return this.#images(nodeId);
      case 'volumes':
        return [...host.volumes.values(), ...this.#recordedVolumes(nodeId)].map((volume) => ({
          ...volume,
          ...(request.measure ? { sizeBytes: 734 * MIB, measuredAtMs: this.#world.nowMs } : {}),
          usedBy: this.#usersOf(nodeId, ({ mounts }) => mounts.some(({ source }) => source === volume.name)),
        }));
      case 'files':
        return { files: host.files.list(request.path), isCut: false };
      case 'diskUsage':
        return {
          containers: [],
          buildCache: { count: 0, sizeBytes: 0, reclaimableBytes: 0 },
          retainedLogs: [],
        };
      case 'probes':
        return this.#probes();
      case 'startContainer':
      case 'restartContainer':
        this.#updateContainer(nodeId, request.container, {
          state: 'running',
          startedAtMs: this.#world.nowMs,
        });
        return null;
      case 'stopContainer':
        this.#updateContainer(nodeId, request.container, { state: 'exited', exitCode: 143 });
        return null;
      case 'removeContainer':
        host.containers.delete(this.#findStandalone(nodeId, request.container).id);
        return null;
      case 'removeVolume':
        host.volumes.delete(request.volume);
        return null;
      case 'removeImage':
        host.images.delete(request.image);
        return { untagged: [request.image], deleted: [] };
      case 'pullImage':
        return this.#pull(host, request);
      case 'resolveImage':
        return { digest: registryDigest(request.image) };
      case 'imageTags':
        return { tags: registryTags(request.image), isTruncated: false };
      default:
        throw new SwarmError('unimplemented', `fake hosts do not serve ${request.ask}`);
    }
  }

  #recordedVolumes(nodeId: string): Omit<HostVolume, 'usedBy'>[] {
    return this.#world.view
      .list('volume')
      .filter((volume) => volume.nodeId === nodeId && volume.observed !== undefined)
      .map(({ name, createdAtMs }) => ({
        name,
        createdAtMs,
        driver: 'local',
        labels: {},
        isAnonymous: false,
      }));
  }

  /** Returns health checks with one failure during start-up. */
  #probes(): unknown {
    return ['connection refused', 'HTTP/1.1 200 OK', 'HTTP/1.1 200 OK'].map((output, at) => {
      const startedAtMs = this.#world.nowMs - (3 - at) * 10_000;
      return { startedAtMs, finishedAtMs: startedAtMs + 40, exitCode: at === 0 ? 1 : 0, output };
    });
  }

  /** Completes on the second request, so that the progress is visible. */
  #pull(
    host: Host,
    { image, tag = image }: { readonly image: string; readonly tag?: string | undefined },
  ): unknown {
    if (image.startsWith('missing')) {
      throw new SwarmError('not_found', `manifest for ${image} not found`);
    }
    const built = [...this.#hosts.values()]
      .flatMap((each) => [...each.built.values()])
      .find((id) => image.endsWith(`@${manifestOf(id)}`));
    if (host.images.has(tag) && host.built.get(tag) === built) {
      return { isDone: true, status: 'Pull complete' };
    }
    host.images.add(tag);
    if (built !== undefined) {
      host.built.set(tag, built);
    }
    return { isDone: false, status: 'Downloading', currentBytes: 12 * MIB, totalBytes: 48 * MIB };
  }

  #findStandalone(nodeId: string, ref: string): HostContainer {
    const found = this.#containers(nodeId).find(({ id, name }) => id === ref || name === ref);
    if (found === undefined) {
      throw new SwarmError('not_found', `there is no container ${ref}`);
    }
    if (found.taskId !== undefined) {
      throw new SwarmError('failed_precondition', `${found.name} belongs to a service`);
    }
    return found;
  }

  #updateContainer(nodeId: string, ref: string, part: Partial<HostContainer>): void {
    const container = this.#findStandalone(nodeId, ref);
    this.#host(nodeId).containers.set(container.id, { ...container, ...part });
  }

  #containers(nodeId: string): readonly HostContainer[] {
    const tasks = this.#world.view
      .tasksByNode(nodeId)
      .filter(
        ({ status }) =>
          status.container?.containerId !== undefined &&
          (status.state === 'running' || status.state === 'failed'),
      );
    return [...tasks.map(taskContainer), ...this.#host(nodeId).containers.values()];
  }

  #images(nodeId: string): readonly HostImage[] {
    const names = new Set([
      ...this.#containers(nodeId).map(({ image }) => image),
      ...this.#host(nodeId).images,
    ]);
    const { built } = this.#host(nodeId);
    return [...names].map((name) => ({
      id: built.get(name) ?? `sha256:${hashOf(name)}`,
      manifest: manifestOf(built.get(name) ?? name),
      isInRegistry: !built.has(name),
      tags: [name],
      digests: [],
      createdAtMs: this.#world.nowMs - 86_400_000,
      layers: [{ digest: hashOf(`${name} layer`), sizeBytes: (20 + name.length) * MIB }],
      architecture: 'amd64',
      os: 'linux',
      labels: {},
      usedBy: this.#usersOf(nodeId, ({ image }) => image === name),
    }));
  }

  #usersOf(nodeId: string, isUser: (container: HostContainer) => boolean): HostImage['usedBy'] {
    return this.#containers(nodeId)
      .filter(isUser)
      .map(({ id, name, state, taskId }) => ({
        containerId: id,
        name,
        isRunning: state === 'running',
        ...(taskId === undefined ? {} : { taskId }),
      }));
  }

  #host(nodeId: string): Host {
    const existing = this.#hosts.get(nodeId);
    if (existing !== undefined) {
      return existing;
    }
    const host = this.#seed(this.#world.view.get('node', nodeId)?.description?.hostname);
    this.#hosts.set(nodeId, host);
    return host;
  }

  /** Creates a host's initial objects. Only the first worker has standalone ones. */
  #seed(name: string | undefined): Host {
    const createdAtMs = this.#world.nowMs - 3 * 3_600_000;
    const hasStandalone = name === 'worker-1';
    const containers = [
      fakeContainer('pg', {
        image: 'postgres:17',
        createdAtMs,
        ports: [{ hostIp: '', publishedPort: 5432, targetPort: 5432, protocol: 'tcp' }],
        mounts: [{ type: 'volume', source: 'pgdata', target: '/var/lib/postgresql/data', isReadOnly: false }],
      }),
      fakeContainer('import', { image: 'busybox:1.36', createdAtMs, state: 'exited', exitCode: 1 }),
      fakeContainer('blog-app-1', {
        image: 'ghost:6',
        createdAtMs,
        labels: { 'com.docker.compose.project': 'blog', 'com.docker.compose.service': 'app' },
      }),
    ];
    const volume = { driver: 'local', createdAtMs, labels: {}, isAnonymous: false };
    const volumes = [
      { ...volume, name: 'pgdata', sizeBytes: 734 * MIB, measuredAtMs: createdAtMs },
      { ...volume, name: 'old-uploads', sizeBytes: 12 * MIB, measuredAtMs: createdAtMs },
    ];
    return {
      containers: new Map(hasStandalone ? containers.map((each) => [each.id, each]) : []),
      volumes: new Map(hasStandalone ? volumes.map((each) => [each.name, each]) : []),
      images: new Set(hasStandalone ? ['debian:12'] : []),
      built: new Map(),
      files: new FileTree(
        { '/PG_VERSION': '17\n', '/base/1/pg_filenode.map': 'map', '/notes.txt': 'kept' },
        createdAtMs,
      ),
    };
  }
}

function taskContainer({ id, serviceId, serviceName, slot, spec, status, createdAtMs }: Task): HostContainer {
  return fakeContainer(`${serviceName}.${String(slot)}.${id}`, {
    id: status.container?.containerId ?? id,
    image: spec.container.image,
    createdAtMs,
    taskId: id,
    ...(status.state === 'failed' ? { state: 'exited', exitCode: status.container?.exitCode ?? 1 } : {}),
    mounts: (spec.container.mounts ?? []).flatMap(({ type, source = '', target, readOnly = false }) =>
      type === 'volume' ? [{ type, source, target, isReadOnly: readOnly }] : [],
    ),
    labels: { 'com.docker.swarm.service.id': serviceId, 'com.docker.swarm.service.name': serviceName },
  });
}

/** Collects an uploaded file until the end of input. */
class Upload extends FakeStream {
  readonly #onComplete: (content: Buffer) => void;
  readonly #parts: Uint8Array[] = [];

  constructor(onComplete: (content: Buffer) => void) {
    super();
    this.#onComplete = onComplete;
  }

  override send(input: StreamInput): boolean {
    if (input.type === 'stdin') {
      this.#parts.push(input.data);
    } else if (input.type === 'stdinEnd') {
      this.#onComplete(Buffer.concat(this.#parts));
      this.end();
    }
    return true;
  }
}
