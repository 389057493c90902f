import { randomBytes } from 'node:crypto';
import { lstat, mkdir, readdir, rm } from 'node:fs/promises';
import { join, posix } from 'node:path';
import type { Readable } from 'node:stream';
import { KeyedMutex } from '@skep/io/concurrency';
import { SwarmError, defined, newHexId } from '@skep/kernel';
import type { ArchivePool, DirectoryListing } from '@skep/oci';
import type { ContainerConfig, VolumeMountConfig } from '../../engine/api/container-config.ts';
import type { EventApi } from '../../engine/api/engine-api.ts';
import { unmount } from '../../engine/runtime/system-calls.ts';
import type { StateDb } from '../../engine/state/state-db.ts';
import { checkHostVolume, hasOptions, originOf } from './host-volumes.ts';
import { isMountNeeded } from './mount-options.ts';
import { SubpathMounts } from './subpath-mounts.ts';
import type { VolumeApi, VolumeDetails, VolumeSpec } from './volume-api.ts';
import { VolumeGate } from './volume-gate.ts';
import { isMountPoint, mountVolume } from './volume-mount.ts';
import { VolumeRecords, newCopyId, type CommitRequest, type VolumeRecord } from './volume-records.ts';
import { checkVolumeSpec, isSameVolume } from './volume-spec.ts';

export interface LocalVolumesOptions {
  /** Each volume is `<root>/<name>/_data`. */
  readonly root: string;
  readonly db: StateDb;
  readonly events: EventApi;
  /** Closed with the volumes. */
  readonly pool: ArchivePool;
  /** Returns the IDs of the containers that use a volume, running or not. */
  readonly usersOf: (name: string) => readonly string[];
}

/**
 * The `local` volume driver: directories under the data root, optionally mounted according to `type`, `device` and `o`.
 */
export class LocalVolumes implements VolumeApi {
  readonly gate = new VolumeGate();
  readonly #options: LocalVolumesOptions;
  readonly #records: VolumeRecords;
  readonly #subpaths: SubpathMounts;
  readonly #mutex = new KeyedMutex();
  /** The holders of each volume: running containers and file operations. */
  readonly #heldBy = new Map<string, Set<string>>();

  private constructor(options: LocalVolumesOptions) {
    this.#options = options;
    this.#records = new VolumeRecords(options.root, options.db);
    this.#subpaths = new SubpathMounts(options.root);
  }

  static async open(options: LocalVolumesOptions): Promise<LocalVolumes> {
    await mkdir(options.root, { recursive: true, mode: 0o711 });
    const volumes = new LocalVolumes(options);
    // The engine must start even if a repair fails. `acquire` retries it and reports the error.
    await Promise.allSettled(volumes.records().map(({ name }) => volumes.#records.repair(name)));
    return volumes;
  }

  get root(): string {
    return this.#options.root;
  }

  records(): readonly VolumeRecord[] {
    return this.#records.list();
  }

  /** Turns the staged copy of a transfer into the volume. Idempotent. `checkUnused` throws if a container runs on it. */
  async commit(request: CommitRequest, checkUnused: () => Promise<void>): Promise<void> {
    const { volume: name } = request;
    await this.#exclusive(name, async () => {
      await this.#records.repair(name);
      if (this.#records.isCommitted(request)) {
        return;
      }
      await checkUnused();
      if (this.#heldBy.has(name)) {
        throw new SwarmError('unavailable', `volume ${name} is still in use on the target node`);
      }
      const isNew = !this.has(name);
      await this.#records.commit(request);
      if (isNew) {
        this.#publish('create', name);
      }
    });
  }

  /** Finishes the interrupted commits of a transfer. Its staging directory must not change before that. */
  async finishCommits(transferId: string): Promise<void> {
    for (const record of this.records()) {
      if (record.transferId === transferId && record.swapId !== undefined) {
        await this.#mutex.run(record.name, () => this.#records.repair(record.name));
      }
    }
  }

  /** Locks a volume to remove or replace its files, which must not happen during a snapshot or a final pass. */
  #exclusive(name: string, work: () => Promise<void>): Promise<void> {
    return this.gate.pass([name], () => this.#mutex.run(name, work));
  }

  /** Aborts the archive operations in progress. */
  async close(): Promise<void> {
    await this.#options.pool.close();
  }

  create(spec: VolumeSpec): Promise<VolumeDetails> {
    return this.#create(spec, 'user');
  }

  /** Creates or finds the volume of a container's mount. @throws SwarmError as {@link checkHostVolume} too. */
  async createForMount(mount: VolumeMountConfig, config: ContainerConfig): Promise<VolumeDetails> {
    const { source: name, driver, driverOptions: options, labels } = mount;
    return this.#create(defined({ name, driver, options, labels }), 'mount', (existing) => {
      checkHostVolume(existing, mount, config);
    });
  }

  /** Versions up to 0.2.0 did not record the origin of a volume. The containers that they left show it. */
  async recoverOrigins(containers: readonly ContainerConfig[]): Promise<void> {
    for (const mount of containers.flatMap(({ mounts = [] }) => mounts)) {
      const isDeclared = mount.type === 'volume' && hasOptions(mount.driverOptions);
      const record = isDeclared ? this.#records.get(mount.source ?? '') : undefined;
      if (record !== undefined && record.origin === undefined) {
        await this.#records.put({ ...record, origin: 'mount' });
      }
    }
  }

  async #create(
    spec: VolumeSpec,
    creator: 'mount' | 'user',
    checkExisting?: (existing: VolumeRecord) => void,
  ): Promise<VolumeDetails> {
    const origin = originOf(spec, creator);
    const isAnonymous = spec.name === undefined || spec.name === '';
    const name = isAnonymous ? newHexId(randomBytes) : (spec.name ?? '');
    checkVolumeSpec(name, spec);
    return this.#mutex.run(name, async () => {
      const existing = this.#records.get(name);
      if (existing !== undefined) {
        if (!isSameVolume(existing.options, spec.options)) {
          throw new SwarmError(
            'already_exists',
            `create ${name}: volume ${name} already exists with other options; remove it first or use another name`,
          );
        }
        checkExisting?.(existing);
        if (origin !== undefined && origin !== existing.origin && existing.origin !== 'user') {
          await this.#records.put({ ...existing, origin });
        }
        return this.#details(existing);
      }
      const record: VolumeRecord = {
        name,
        createdAtMs: Date.now(),
        labels: spec.labels ?? {},
        options: spec.options ?? {},
        isAnonymous,
        copyId: newCopyId(),
        ...(origin === undefined ? {} : { origin }),
      };
      await mkdir(this.mountpoint(name), { recursive: true, mode: 0o755 });
      await this.#records.put(record);
      this.#publish('create', name);
      return this.#details(record);
    });
  }

  /** Directory of a volume on the host. */
  mountpoint(name: string): string {
    return this.#records.mountpoint(name);
  }

  has(name: string): boolean {
    return this.#records.get(name) !== undefined;
  }

  list(): Promise<readonly VolumeDetails[]> {
    return Promise.resolve(this.records().map((record) => this.#details(record)));
  }

  async inspect(name: string): Promise<VolumeDetails> {
    return Promise.resolve(this.#details(this.#get(name)));
  }

  async remove(name: string, options: { readonly force?: boolean } = {}): Promise<void> {
    await this.#exclusive(name, async () => {
      if (!this.has(name) && options.force === true) {
        return;
      }
      this.#get(name);
      const users = this.#options.usersOf(name);
      if (users.length > 0) {
        throw new SwarmError(
          'failed_precondition',
          `remove ${name}: volume is in use - [${users.join(', ')}]`,
          {
            details: { dockerStatus: 409 },
          },
        );
      }
      unmount(this.mountpoint(name));
      await this.#records.delete(name);
      await rm(join(this.#options.root, name), { recursive: true, force: true });
      this.#publish('destroy', name);
    });
  }

  async prune(
    options: { readonly all?: boolean; readonly isPrunable?: (volume: VolumeDetails) => boolean } = {},
  ): Promise<{ readonly names: readonly string[]; readonly reclaimedBytes: number }> {
    const names: string[] = [];
    let reclaimedBytes = 0;
    for (const record of this.records()) {
      const details = this.#details(record);
      const isUnused = details.usedBy.length === 0;
      const isKept = !record.isAnonymous && options.all !== true;
      if (!isUnused || isKept || options.isPrunable?.(details) === false) {
        continue;
      }
      reclaimedBytes += await this.sizeBytes(record.name);
      await this.remove(record.name);
      names.push(record.name);
    }
    this.#options.events.publish({
      kind: 'volume',
      action: 'prune',
      actorId: '',
      attributes: { reclaimed: String(reclaimedBytes) },
    });
    return { names, reclaimedBytes };
  }

  async sizeBytes(name: string): Promise<number> {
    this.#get(name);
    return await directoryBytes(this.mountpoint(name));
  }

  pack(name: string): Promise<Readable> {
    return this.#streamWhileHeld(name, (root) =>
      this.#options.pool.pack({ kind: 'pack', root, path: '/', name: '.', asLayer: false }),
    );
  }

  files(name: string, path: string, entriesMax: number): Promise<DirectoryListing> {
    return this.#whileHeld(name, (root) => this.#options.pool.list({ kind: 'list', root, path, entriesMax }));
  }

  async readFile(
    name: string,
    { path, asTar }: { readonly path: string; readonly asTar: boolean },
  ): Promise<Readable> {
    const { pool } = this.#options;
    if (!asTar) {
      return this.#streamWhileHeld(name, (root) => pool.content({ kind: 'content', root, path }));
    }
    const [found] = await this.#whileHeld(name, (root) => pool.stat({ kind: 'stat', root, paths: [path] }));
    if (found === undefined || found.resolvedPath === '') {
      throw new SwarmError('not_found', `${path} not found in this volume`);
    }
    const { resolvedPath } = found;
    const base = posix.basename(resolvedPath) || '.';
    return this.#streamWhileHeld(name, (root) =>
      pool.pack({ kind: 'pack', root, path: resolvedPath, name: base, asLayer: false }),
    );
  }

  async writeFile(name: string, path: string, source: Readable): Promise<void> {
    await this.#whileHeld(name, (root) =>
      this.#options.pool.replace({ kind: 'replace', root, path }, source),
    );
  }

  /** Holds a volume while `work` accesses its files. */
  async #whileHeld<T>(name: string, work: (root: string) => Promise<T>): Promise<T> {
    const holder = newHexId(randomBytes);
    try {
      return await work(await this.acquire(name, holder));
    } finally {
      await this.release(name, holder);
    }
  }

  /** Holds a volume until the stream closes. */
  async #streamWhileHeld(name: string, open: (root: string) => Readable): Promise<Readable> {
    const holder = newHexId(randomBytes);
    try {
      return open(await this.acquire(name, holder)).on('close', () => void this.release(name, holder));
    } catch (error) {
      await this.release(name, holder);
      throw error;
    }
  }

  async unpack(name: string, tar: Readable): Promise<void> {
    const isNew = !this.has(name);
    if (isNew) {
      await this.create({ name });
    }
    const holder = newHexId(randomBytes);
    try {
      await this.acquire(name, holder, (root) => this.#fill(name, root, tar));
    } catch (error) {
      if (isNew) {
        await this.remove(name).catch(() => undefined);
      }
      throw error;
    } finally {
      await this.release(name, holder);
    }
  }

  /** Extracts the tar archive of a volume into a directory. */
  async unpackInto(root: string, tar: Readable): Promise<void> {
    const job = { kind: 'unpack', root, directory: '/', asLayer: false } as const;
    const noLimit = { bytesMax: Number.MAX_SAFE_INTEGER, entriesMax: Number.MAX_SAFE_INTEGER };
    await this.#options.pool.unpack({ ...job, ...noLimit }, { input: tar });
  }

  async #fill(name: string, root: string, tar: Readable): Promise<void> {
    if ((await readdir(root)).length > 0) {
      throw new SwarmError(
        'already_exists',
        `volume ${name} is not empty: use another name, or remove it first`,
      );
    }
    try {
      await this.unpackInto(root, tar);
    } catch (error) {
      for (const entry of await readdir(root)) {
        await rm(join(root, entry), { recursive: true, force: true });
      }
      throw error;
    }
  }

  /**
   * Prepares a volume for a container: mounts it if its options require that, then runs `prepare` under the volume's
   * lock. Every call needs a {@link release}, even a failed one.
   */
  async acquire(
    name: string,
    containerId: string,
    prepare?: (directory: string) => Promise<void>,
  ): Promise<string> {
    return this.#mutex.run(name, async () => {
      await this.#records.repair(name);
      const record = this.#get(name);
      const path = this.mountpoint(name);
      const holders = this.#heldBy.get(name) ?? new Set();
      if (holders.size === 0 && isMountNeeded(record.options) && !isMountPoint(path)) {
        await mountVolume(record.options, path);
      }
      this.#heldBy.set(name, holders.add(containerId));
      await prepare?.(path);
      return path;
    });
  }

  /** Returns a host path for a subpath of an acquired volume. It is valid until the holder's {@link release}. */
  mountSubpath(name: string, holder: string, subpath: string): string {
    return this.#subpaths.mount({ volume: name, holder }, this.mountpoint(name), subpath);
  }

  /** Undoes {@link acquire}. The last release unmounts the volume. Idempotent: returns false if it was not held. */
  release(name: string, containerId: string): Promise<boolean> {
    return this.#mutex.run(name, () => {
      this.#subpaths.release({ volume: name, holder: containerId });
      const holders = this.#heldBy.get(name);
      const isHeld = holders?.delete(containerId) === true;
      if (isHeld && holders.size === 0) {
        this.#heldBy.delete(name);
        if (isMountNeeded(this.#records.get(name)?.options ?? {})) {
          unmount(this.mountpoint(name));
        }
      }
      return Promise.resolve(isHeld);
    });
  }

  /** Unmounts the volumes that no container holds. Called once, after the engine has adopted the running containers. */
  async unmountUnused(): Promise<void> {
    for (const use of this.#subpaths.list()) {
      if (this.#heldBy.get(use.volume)?.has(use.holder) !== true) {
        this.#subpaths.release(use);
      }
    }
    for (const { name, options } of this.records()) {
      if (isMountNeeded(options)) {
        await this.#mutex.run(name, () => {
          if (!this.#heldBy.has(name)) {
            unmount(this.mountpoint(name));
          }
          return Promise.resolve();
        });
      }
    }
  }

  /** Records that an already running container holds a volume. */
  adopt(name: string, containerId: string): void {
    if (this.has(name)) {
      this.#heldBy.set(name, (this.#heldBy.get(name) ?? new Set()).add(containerId));
    }
  }

  #get(name: string): VolumeRecord {
    const record = this.#records.get(name);
    if (record === undefined) {
      throw new SwarmError('not_found', `get ${name}: no such volume`);
    }
    return record;
  }

  #details(record: VolumeRecord): VolumeDetails {
    return {
      name: record.name,
      driver: 'local',
      mountpoint: this.mountpoint(record.name),
      createdAtMs: record.createdAtMs,
      labels: record.labels,
      options: record.options,
      isAnonymous: record.isAnonymous,
      dataId: record.dataId ?? record.copyId,
      usedBy: this.#options.usersOf(record.name),
    };
  }

  #publish(action: string, name: string): void {
    this.#options.events.publish({
      kind: 'volume',
      action,
      actorId: name,
      attributes: { driver: 'local' },
    });
  }
}

/** Returns the total size of the regular files below a directory. Files that vanish meanwhile count as zero. */
export async function directoryBytes(directory: string): Promise<number> {
  let total = 0;
  const pending = [directory];
  for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
    const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
    for (const entry of entries) {
      const child = join(path, entry.name);
      if (entry.isDirectory()) {
        pending.push(child);
      } else if (entry.isFile()) {
        total += await lstat(child).then(
          (stats) => stats.size,
          () => 0,
        );
      }
    }
  }
  return total;
}
