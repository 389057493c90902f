import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, rmdirSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';

import { until } from '@skep/kernel/testing';
import type { IdMap } from '@skep/oci';
import { buildArchive, buildBusyboxImage, type BusyboxRecipe } from '@skep/oci/testing';

import type { ContainerConfig } from '../api/container-config.ts';
import type { EngineEvent } from '../api/engine-api.ts';
import { Engine, type EngineOptions } from '../engine.ts';
import { hasPrivateMounts } from '../runtime/cgroup-host.ts';
import { mountsBelow, processesWith } from './leftovers.ts';

/** A real engine in temporary directories, for integration tests. It can be closed and reopened. */
export class EngineFixture {
  readonly root: string;
  readonly cgroupParent: string;
  readonly #options: Partial<EngineOptions>;
  #engine: Engine | undefined;

  private constructor(root: string, options: Partial<EngineOptions>) {
    this.root = root;
    this.cgroupParent = `/${basename(root)}`;
    this.#options = options;
  }

  static async create(options: Partial<EngineOptions> = {}): Promise<EngineFixture> {
    if (!hasPrivateMounts()) {
      throw new Error('run these tests in a mount namespace of their own: unshare --mount npm run itest');
    }
    const fixture = new EngineFixture(await mkdtemp(join(tmpdir(), 'skep-engine-')), options);
    // A remapped root must be able to traverse these, as swarmd ensures for its roots.
    await chmod(fixture.root, 0o711);
    await mkdir(join(fixture.root, 'data'), { mode: 0o755 });
    await mkdir(join(fixture.root, 'run'), { mode: 0o755 });
    await fixture.open();
    return fixture;
  }

  /** The ID mapping that the fixture was created with. */
  get idMap(): IdMap | undefined {
    return this.#options.idMap;
  }

  get engine(): Engine {
    if (this.#engine === undefined) {
      throw new Error('the engine is closed');
    }
    return this.#engine;
  }

  /** Opens the engine, optionally with other options. */
  async open(options: Partial<EngineOptions> = this.#options): Promise<Engine> {
    this.#engine = await Engine.open({
      dataRoot: join(this.root, 'data'),
      runRoot: join(this.root, 'run'),
      cgroupParent: this.cgroupParent,
      ...options,
    });
    return this.#engine;
  }

  async close(): Promise<void> {
    await this.#engine?.close();
    this.#engine = undefined;
  }

  /** Creates and starts a container, and returns its ID. */
  async start(config: ContainerConfig): Promise<string> {
    const { containers } = this.engine;
    const { id } = await containers.create(config);
    await containers.start(id);
    return id;
  }

  /** Runs a shell script in a container and returns its output. */
  async inside(id: string, script: string, user = ''): Promise<string> {
    const { output } = await this.engine.execs.run(id, { cmd: ['sh', '-c', script], user });
    return output.toString();
  }

  /** Returns a container's log. */
  async logText(id: string): Promise<string> {
    let text = '';
    for await (const record of this.engine.containers.logs(id)) {
      text += record.data.toString();
    }
    return text;
  }

  /** Removes containers, running or not, with their anonymous volumes. */
  async remove(...ids: string[]): Promise<void> {
    for (const id of ids) {
      await this.engine.containers.remove(id, { force: true, removeVolumes: true });
    }
  }

  /** Loads the busybox image under a name. */
  async loadBusybox(name = 'busybox:latest', recipe: BusyboxRecipe = {}): Promise<string> {
    const archive = buildArchive(buildBusyboxImage(recipe), [name]);
    const loaded = await this.engine.images.load(Readable.from([archive]));
    return loaded[0]?.imageId ?? '';
  }

  /** Removes all containers and files. Returns the leaked resources, which should be none. */
  async destroy(): Promise<readonly string[]> {
    if (this.#engine === undefined) {
      await this.open();
    }
    for (const container of await this.engine.containers.list({ all: true })) {
      await this.engine.containers.remove(container.id, { force: true, removeVolumes: true });
    }
    await this.close();
    const leaked = await this.remaining();
    spawnSync('umount', ['-R', ...mountsBelow(this.root)]);
    await rm(this.root, { recursive: true, force: true });
    return leaked;
  }

  /**
   * Returns the {@link leftovers} that remain after a grace period, in which a killed conmon or a background `rm` can
   * exit.
   */
  async remaining(): Promise<readonly string[]> {
    let leaked = this.leftovers();
    await until(() => (leaked = this.leftovers()).length === 0).catch(() => undefined);
    return leaked;
  }

  /** Lists this engine's current mounts, processes and cgroups, except its ramfs. */
  leftovers(): string[] {
    const mounts = mountsBelow(this.root).filter((path) => !path.endsWith('/engine/files'));
    const processes = processesWith(this.root);
    const cgroups = this.#cgroups().flatMap((parent) =>
      readdirSync(parent, { withFileTypes: true })
        .filter((entry) => entry.isDirectory())
        .map((entry) => join(parent, entry.name)),
    );
    if (cgroups.length === 0) {
      this.#cgroups().forEach((parent) => {
        rmdirSync(parent);
      });
    }
    return [...mounts, ...processes, ...cgroups];
  }

  #cgroups(): string[] {
    return ['', ...readdirSync('/sys/fs/cgroup')]
      .map((name) => join('/sys/fs/cgroup', name, this.cgroupParent))
      .filter((path) => existsSync(path));
  }
}

/** Reads a stream to a string. */
export async function textOf(stream: Readable | undefined): Promise<string> {
  const chunks: Buffer[] = [];
  if (stream !== undefined) {
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      chunks.push(chunk);
    }
  }
  return Buffer.concat(chunks).toString();
}

/** Records all future events. */
export function recordEvents(engine: Engine): {
  readonly events: EngineEvent[];
  readonly actions: () => string[];
} {
  const events: EngineEvent[] = [];
  engine.events.subscribe((event) => events.push(event));
  return { events, actions: () => events.map((event) => event.action) };
}
