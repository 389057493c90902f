import { PassThrough, Readable } from 'node:stream';

import { SwarmError } from '@skep/kernel';
import type { DirectoryListing } from '@skep/oci';

import type { DiskUsage, EngineApi, EngineEvent, EngineInfo, EventApi } from '../../engine/api/engine-api.ts';
import type { ExecApi, ExecConfig, ExecDetails, StartedExec } from '../../engine/api/exec-api.ts';
import type {
  ImageApi,
  ImageDetails,
  ImageHistoryEntry,
  ImageRemoval,
  ImageSummary,
  PullOptions,
  PullResult,
  RegistryCredentials,
} from '../../engine/api/image-api.ts';
import type { VolumeApi, VolumeDetails, VolumeSpec } from '../../engine/api/volume-api.ts';
import { FakeBuilds } from './fake-builds.ts';
import { FakeContainers } from './fake-containers.ts';
import { fakeStdin } from './fake-stdin.ts';

function withTag(reference: string): string {
  return /:[^/]+$/.test(reference) ? reference : `${reference}:latest`;
}

/** In-memory images, by tag. Pulling `missing...` fails immediately, and `broken...` fails midway. */
export class FakeImages implements ImageApi {
  readonly tags = new Set<string>(['busybox:latest']);
  lastPull: PullOptions | undefined;

  #find(ref: string): string {
    const tag = withTag(ref);
    if (!this.tags.has(tag) && ref !== 'sha256:1' && !'1'.repeat(64).startsWith(ref)) {
      throw new SwarmError('not_found', `No such image: ${tag}`);
    }
    return this.tags.has(tag) ? tag : 'busybox:latest';
  }

  async pull(reference: string, options: PullOptions = {}): Promise<PullResult> {
    this.lastPull = options;
    if (reference.startsWith('missing')) {
      throw new SwarmError('not_found', `manifest for ${reference} not found: manifest unknown`);
    }
    options.onProgress?.({ id: '0123456789ab', status: 'Pulling fs layer' });
    options.onProgress?.({ id: '0123456789ab', status: 'Downloading', currentBytes: 512, totalBytes: 1024 });
    if (reference.startsWith('broken')) {
      throw new SwarmError('unavailable', 'connection reset by peer');
    }
    options.onProgress?.({ id: '0123456789ab', status: 'Pull complete' });
    const isNew = !this.tags.has(withTag(reference));
    this.tags.add(withTag(reference));
    return {
      digest: `sha256:${'d'.repeat(64)}`,
      imageId: `sha256:${'1'.repeat(64)}`,
      isNew,
      reference: `docker.io/library/${withTag(reference)}`,
    };
  }

  /** Accepts only the password `right`. */
  async checkLogin(credentials: RegistryCredentials, domain = 'docker.io'): Promise<void> {
    if (credentials.password !== 'right') {
      throw new SwarmError(
        'unauthenticated',
        `login attempt to ${domain} failed with status: 401 Unauthorized`,
      );
    }
    return Promise.resolve();
  }

  async listTags(): Promise<readonly string[]> {
    return ['latest'];
  }

  async push(reference: string, options: PullOptions = {}): Promise<{ digest: string; sizeBytes: number }> {
    this.#find(reference);
    options.onProgress?.({ id: '0123456789ab', status: 'Pushed' });
    return { digest: `sha256:${'d'.repeat(64)}`, sizeBytes: 528 };
  }

  repoDigest(): undefined {
    return undefined;
  }

  async registryDigest(reference: string): Promise<string> {
    return (await this.resolveDigest(reference)).digest;
  }

  async resolveDigest(reference: string): ReturnType<ImageApi['resolveDigest']> {
    if (reference.startsWith('missing')) {
      throw new SwarmError('not_found', `manifest for ${reference} not found: manifest unknown`);
    }
    return {
      digest: `sha256:${'d'.repeat(64)}`,
      mediaType: 'application/vnd.oci.image.index.v1+json',
      sizeBytes: 528,
      platforms: [{ architecture: 'amd64', os: 'linux', variant: '' }],
    };
  }

  async has(ref: string): Promise<boolean> {
    return this.tags.has(withTag(ref));
  }

  async registrySignatures(reference: string): ReturnType<ImageApi['registrySignatures']> {
    return { digest: await this.registryDigest(reference), signatures: [] };
  }

  async lastCopies(): ReturnType<ImageApi['lastCopies']> {
    return { ids: [], isConfirmed: true };
  }

  async list(): Promise<readonly ImageSummary[]> {
    return [...this.tags].map((tag) => this.#summary(tag));
  }

  #summary(tag: string): ImageSummary {
    return {
      id: `sha256:${'1'.repeat(64)}`,
      tags: [tag],
      digests: [`${tag.split(':')[0] ?? ''}@sha256:${'d'.repeat(64)}`],
      createdAtMs: 1_700_000_000_000,
      sizeBytes: 4_000_000,
      chain: [{ chainId: `sha256:${'c'.repeat(64)}`, sizeBytes: 4_000_000 }],
      labels: {},
      architecture: 'amd64',
      os: 'linux',
      containers: 0,
    };
  }

  async inspect(ref: string): Promise<ImageDetails> {
    return {
      ...this.#summary(this.#find(ref)),
      variant: '',
      author: '',
      comment: '',
      config: {
        env: ['PATH=/bin'],
        cmd: ['sh'],
        entrypoint: [],
        workingDir: '',
        user: '',
        exposedPorts: [],
        volumes: [],
        labels: {},
        stopSignal: '',
        healthcheck: undefined,
        shell: [],
        onBuild: [],
      },
      layers: [`sha256:${'2'.repeat(64)}`],
      manifestDigest: `sha256:${'d'.repeat(64)}`,
      lastTaggedAtMs: 0,
    };
  }

  async history(ref: string): Promise<readonly ImageHistoryEntry[]> {
    this.#find(ref);
    return [
      {
        id: `sha256:${'1'.repeat(64)}`,
        createdAtMs: 1_700_000_000_000,
        createdBy: 'CMD ["sh"]',
        tags: [ref],
        sizeBytes: 0,
        comment: '',
      },
    ];
  }

  async tag(ref: string, reference: string): Promise<void> {
    this.#find(ref);
    this.tags.add(withTag(reference));
  }

  async remove(ref: string): Promise<ImageRemoval> {
    const tag = this.#find(ref);
    this.tags.delete(tag);
    return { untagged: [tag], deleted: [] };
  }

  async prune(): Promise<ImageRemoval & { reclaimedBytes: number }> {
    return { untagged: [], deleted: [], reclaimedBytes: 0 };
  }

  async save(refs: readonly string[]): Promise<Readable> {
    refs.forEach((ref) => this.#find(ref));
    return Readable.from([Buffer.from(`tar of ${refs.join(' ')}`)]);
  }

  async load(
    tar: Readable,
    options: Pick<PullOptions, 'onProgress'> = {},
  ): Promise<readonly { imageId: string; tags: readonly string[] }[]> {
    const chunks: Buffer[] = [];
    for await (const chunk of tar as AsyncIterable<Buffer>) {
      chunks.push(chunk);
    }
    options.onProgress?.({ id: '0123456789ab', status: 'Loading layer' });
    this.tags.add('loaded:latest');
    return [{ imageId: `sha256:${'1'.repeat(64)}`, tags: ['loaded:latest'] }];
  }

  async importRootfs(): Promise<string> {
    return `sha256:${'1'.repeat(64)}`;
  }

  async commit(): Promise<string> {
    return `sha256:${'1'.repeat(64)}`;
  }
}

/** In-memory execs with the scripted commands of the fake containers. `nope` fails to start. */
export class FakeExecs implements ExecApi {
  /** IDs of the execs that clients have detached from. */
  readonly detached: string[] = [];
  readonly #containers: FakeContainers;
  readonly #execs = new Map<string, { details: ExecDetails }>();

  constructor(containers: FakeContainers) {
    this.#containers = containers;
  }

  async create(containerRef: string, config: ExecConfig): Promise<string> {
    const { id: containerId, state, name } = await this.#containers.inspect(containerRef);
    if (state.status !== 'running') {
      throw new SwarmError('failed_precondition', `container ${name} is not running`, {
        details: { dockerStatus: 409 },
      });
    }
    const id = `e${String(this.#execs.size)}`.padEnd(64, '0');
    this.#execs.set(id, {
      details: { id, containerId, config, isRunning: false, exitCode: undefined, pid: 0 },
    });
    return id;
  }

  #set(id: string, change: Partial<ExecDetails>): void {
    this.#execs.set(id, { details: { ...this.inspect(id), ...change } });
  }

  async start(id: string): Promise<StartedExec> {
    const { config } = this.inspect(id);
    const [program = '', ...args] = config.cmd;
    if (program === 'nope') {
      this.#set(id, { exitCode: 127, hasFailedToStart: true });
      throw new SwarmError('invalid_argument', 'exec: "nope": executable file not found in $PATH');
    }
    const stdin = fakeStdin();
    const stdout = new PassThrough();
    const stderr = new PassThrough();
    this.#set(id, { isRunning: true, pid: 99 });
    const exitCode = new Promise<number>((resolve) => {
      const exit = (code: number): void => {
        this.#set(id, { isRunning: false, exitCode: code, pid: 0 });
        stdout.end();
        stderr.end();
        resolve(code);
      };
      if (program === 'cat') {
        stdin.pipe(stdout, { end: false });
        stdin.once('end', () => {
          exit(0);
        });
      } else if (program === 'fail') {
        stderr.write('it went wrong\n');
        exit(3);
      } else {
        stdout.write(`${args.join(' ')}\n`);
        exit(0);
      }
    });
    return {
      stdout,
      stderr: config.tty === true ? undefined : stderr,
      stdin: config.attachStdin === true ? stdin : undefined,
      detach: () => {
        stdout.end();
        stderr.end();
      },
      exitCode,
    };
  }

  async startDetached(id: string): Promise<void> {
    this.#set(id, { exitCode: 0 });
  }

  async resize(id: string): Promise<void> {
    this.inspect(id);
  }

  async hangUp(id: string): Promise<void> {
    this.#set(id, { isRunning: false, exitCode: 129 });
  }

  noteDetach(id: string): void {
    this.detached.push(id);
  }

  inspect(id: string): ExecDetails {
    const exec = this.#execs.get(id);
    if (exec === undefined) {
      throw new SwarmError('not_found', `No such exec instance: ${id}`);
    }
    return exec.details;
  }

  async run(): Promise<{ exitCode: number; output: Buffer; isTimedOut: boolean }> {
    return { exitCode: 0, output: Buffer.alloc(0), isTimedOut: false };
  }
}

export class FakeVolumes implements VolumeApi {
  readonly volumes = new Map<string, VolumeDetails>();

  async create(spec: VolumeSpec): Promise<VolumeDetails> {
    const name = spec.name ?? 'a'.repeat(64);
    const volume: VolumeDetails = this.volumes.get(name) ?? {
      name,
      driver: spec.driver ?? 'local',
      mountpoint: `/var/lib/skep/volumes/${name}`,
      createdAtMs: 1_700_000_000_000,
      labels: spec.labels ?? {},
      options: spec.options ?? {},
      isAnonymous: spec.name === undefined,
      usedBy: [],
    };
    this.volumes.set(name, volume);
    return volume;
  }

  async list(): Promise<readonly VolumeDetails[]> {
    return [...this.volumes.values()];
  }

  pluginProblems(): readonly string[] {
    return [];
  }

  async inspect(name: string): Promise<VolumeDetails> {
    const found = this.volumes.get(name);
    if (found === undefined) {
      throw new SwarmError('not_found', `get ${name}: no such volume`);
    }
    return found;
  }

  async remove(name: string): Promise<void> {
    await this.inspect(name);
    this.volumes.delete(name);
  }

  async prune(): Promise<{ names: readonly string[]; reclaimedBytes: number }> {
    return { names: [], reclaimedBytes: 0 };
  }

  async acquire(name: string): Promise<string> {
    return (await this.inspect(name)).mountpoint;
  }

  async sizeBytes(): Promise<number> {
    return 0;
  }

  async pack(): Promise<Readable> {
    return Readable.from([]);
  }

  async unpack(name: string): Promise<void> {
    await this.create({ name });
  }

  async files(): Promise<DirectoryListing> {
    return { entries: [], isTruncated: false };
  }

  async readFile(): Promise<Readable> {
    return Readable.from([]);
  }

  async writeFile(name: string): Promise<void> {
    await this.inspect(name);
  }
}

export class FakeEvents implements EventApi {
  readonly #listeners = new Set<(event: EngineEvent) => void>();
  readonly #recent: EngineEvent[] = [];

  get listenerCount(): number {
    return this.#listeners.size;
  }

  subscribe(listener: (event: EngineEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
    };
  }

  recent(): readonly EngineEvent[] {
    return this.#recent;
  }

  publish(event: Omit<EngineEvent, 'timeMs' | 'timeNano'>): void {
    const timedEvent = { ...event, timeMs: Date.now(), timeNano: BigInt(Date.now()) * 1_000_000n + 7n };
    this.#recent.push(timedEvent);
    for (const listener of this.#listeners) {
      listener(timedEvent);
    }
  }
}

/** In-memory container engine. */
export class FakeEngine implements EngineApi {
  readonly images = new FakeImages();
  readonly builds = new FakeBuilds();
  readonly containers = new FakeContainers((image) => this.images.tags.has(withTag(image)));
  readonly execs = new FakeExecs(this.containers);
  readonly volumes = new FakeVolumes();
  readonly events = new FakeEvents();

  async info(): Promise<EngineInfo> {
    return {
      engineId: 'engine',
      dataRoot: '/var/lib/skep/engine',
      storageDriver: 'overlay2',
      cgroupVersion: 2,
      cgroupDriver: 'cgroupfs',
      runtimes: { crun: { path: '/usr/bin/crun', version: '1.8' } },
      defaultRuntime: 'crun',
      defaultLogDriver: 'json-file',
      conmonVersion: '2.1',
      containers: this.containers.entries.size,
      containersRunning: 0,
      containersPaused: 0,
      containersStopped: 0,
      images: this.images.tags.size,
      kernelVersion: '6.18',
      operatingSystem: 'Debian GNU/Linux 12',
      architecture: 'amd64',
      cpus: 2,
      memoryBytes: 2e9,
      insecureRegistries: [],
      registryMirrors: [],
      seccompIsAvailable: true,
      appArmorIsEnabled: true,
      usersAreRemapped: false,
    };
  }

  hostUsage(): Promise<Record<string, never>> {
    return Promise.resolve({});
  }

  async diskUsage(): Promise<DiskUsage> {
    return { layersBytes: 0, images: [], containers: [], volumes: [] };
  }

  async close(): Promise<void> {
    await Promise.resolve();
  }
}
