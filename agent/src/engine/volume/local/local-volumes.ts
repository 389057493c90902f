import { randomBytes } from 'node:crypto';
import { mkdir, readdir } from 'node:fs/promises';
import { KeyedMutex } from '@skep/io/concurrency';
import { resolvesWithin } from '@skep/io/timers';
import { SwarmError, defined, newHexId } from '@skep/kernel';
import { isDataDirectory, isPluginDriver } from '@skep/model';
import type { ArchivePool } from '@skep/oci';
import type { ContainerConfig, VolumeMountConfig } from '../../api/container-config.ts';
import type { EventApi } from '../../api/engine-api.ts';
import type { VolumeApi, VolumeDetails, VolumeSpec } from '../../api/volume-api.ts';
import { unmount } from '../../runtime/system-calls.ts';
import type { StateDb } from '../../state/state-db.ts';
import { newCopyId, type CommittedLineage, type CopyRecord } from '../copies/copy-state.ts';
import { CopyTracker } from '../copies/copy-tracker.ts';
import { CopyWriters } from '../copies/copy-writers.ts';
import type { PluginVolume, VolumePlugin } from '../plugin/plugin-storage.ts';
import { PluginVolumes, type PluginOptions } from '../plugin/plugin-volumes.ts';
import { volumeDisk } from './copy-disks.ts';
import { directoryBytes } from './directory-bytes.ts';
import { DataDirectories } from './directory/data-directories.ts';
import { checkHostVolume, isTaskContainer, originOf } from './host-volumes.ts';
import { hasOptions, isMountNeeded } from './mount-options.ts';
import { SetMembers } from './set/set-members.ts';
import { VolumeSets } from './set/volume-sets.ts';
import { SubpathMounts } from './subpath-mounts.ts';
import { VolumeFiles } from './volume-files.ts';
import { VolumeGate } from './volume-gate.ts';
import { isMountPoint, mountVolume } from './volume-mount.ts';
import { pruneVolumes } from './volume-prune.ts';
import {
  VolumeRecords,
  type CommitRequest,
  type InstallRequest,
  type VolumeRecord,
} from './volume-records.ts';
import { acceptsAnyDriver, checkVolumeSpec, isVolumeName, reuseVolume } from './volume-spec.ts';

/** How long a stopping container waits for an unmount, which then continues in the background. */
const UNMOUNT_WAIT_MS = 10_000;
/** How long a disk that does not respond may delay the start of the engine. */
const RECOVER_WAIT_MS = 30_000;

export interface LocalVolumesOptions {
  /** Each volume is `<root>/<name>/_data`. */
  readonly root: string;
  readonly db: StateDb;
  readonly events: EventApi;
  /** Closed with the volumes. */
  readonly pool: ArchivePool;
  /** Returns the IDs of the containers that use a volume, running or not. */
  readonly usersOf: (name: string) => readonly string[];
  readonly plugins: PluginOptions;
}

const isOfPlugin = (record: VolumeRecord): record is VolumeRecord & PluginVolume =>
  record.plugin !== undefined;

/**
 * The volumes of this host. Each is a directory under the data root. The `local` driver may mount a file system on it
 * according to `type`, `device` and `o`, and the storage of a plugin is mounted on it while the volume is held.
 */
export class LocalVolumes extends VolumeFiles implements VolumeApi {
  readonly root: string;
  readonly gate = new VolumeGate();
  readonly plugins: PluginVolumes;
  readonly copies: CopyTracker;
  readonly writers: CopyWriters;
  readonly directories: DataDirectories;
  readonly sets: VolumeSets;
  readonly members: SetMembers;
  readonly #options: LocalVolumesOptions;
  readonly #records: VolumeRecords;
  readonly #subpaths: SubpathMounts;
  readonly #mutex = new KeyedMutex();
  /** The holders of each volume: running containers and file operations. */
  readonly #heldBy = new Map<string, Set<string>>();

  private constructor(options: LocalVolumesOptions) {
    super(options.pool);
    this.root = options.root;
    this.#options = options;
    this.sets = new VolumeSets(options.root, options.plugins.log);
    this.members = new SetMembers(this, options.plugins.log);
    this.#records = new VolumeRecords(options.root, options.db, this.sets);
    this.#subpaths = new SubpathMounts(options.root);
    this.copies = new CopyTracker({
      db: options.db,
      log: options.plugins.log,
      hasWriter: (name) => this.writers.has(name),
      diskOf: (name) => {
        const record = this.#records.get(name);
        const disk = record
          ? volumeDisk(record, options.root, this.directories.paths)
          : this.directories.diskOf(name);
        return disk && this.sets.diskOf(disk);
      },
    });
    this.directories = new DataDirectories(options.root, options.db, this.copies, this.sets);
    this.writers = new CopyWriters(this.copies, () => this.directories.names());
    this.plugins = new PluginVolumes({
      ...options.plugins,
      db: options.db,
      mountpoint: (name) => this.mountpoint(name),
      records: () => this.records().filter(isOfPlugin),
      add: async (name, find) => this.has(name) || this.#mutex.run(name, () => this.#discover(name, find)),
      drop: (name, isGone) =>
        this.#mutex.run(name, async () => {
          const isUnused = !this.#heldBy.has(name) && options.usersOf(name).length === 0;
          if (isUnused && this.#records.get(name)?.plugin?.isDiscovered === true && (await isGone())) {
            await this.#delete(this.#get(name));
          }
        }),
    });
  }

  static async open(options: LocalVolumesOptions): Promise<LocalVolumes> {
    await mkdir(options.root, { recursive: true, mode: 0o711 });
    const volumes = new LocalVolumes(options);
    await volumes.sets.load();
    await resolvesWithin(volumes.recover(), RECOVER_WAIT_MS);
    return volumes;
  }

  /** Finishes interrupted commits, and adopts the volumes of an attached disk. A failure shows when the volume is used. */
  async recover(): Promise<void> {
    await this.members.recover();
    await Promise.allSettled(this.interrupted().map(({ name }) => this.#repair(name)));
    const unknown = (await readdir(this.root)).filter((name) => isVolumeName(name) && !this.has(name));
    await Promise.allSettled(unknown.map((name) => this.#mutex.run(name, () => this.#adoptFromDisk(name))));
  }

  async #adoptFromDisk(name: string): Promise<void> {
    if (await this.#records.adopt(name)) {
      await this.copies.update(name);
      this.#publish('create', { name });
    }
  }

  /** The copies whose commit is incomplete. */
  interrupted(): CopyRecord[] {
    return [...this.records(), ...this.directories.records()].filter(({ swapId }) => swapId !== undefined);
  }

  #repair(name: string): Promise<void> {
    return isDataDirectory(name)
      ? this.directories.repair(name)
      : this.#mutex.run(name, () => this.#records.repair(name));
  }

  records(): readonly VolumeRecord[] {
    return this.#records.list();
  }

  record(name: string): VolumeRecord | undefined {
    return this.#records.get(name);
  }

  /** Whether a container or a file operation uses a volume or data directory now. */
  isHeld(name: string): boolean {
    return isDataDirectory(name) ? this.directories.isHeld(name) : this.#heldBy.has(name);
  }

  /** Records the lineage of files that a volume set has put in place. */
  async install(request: InstallRequest): Promise<void> {
    const { volume: name } = request;
    if (isDataDirectory(name)) {
      await this.directories.install(request);
      return;
    }
    await mkdir(this.mountpoint(name), { recursive: true, mode: 0o755 });
    const put = (committed: CommittedLineage): Promise<void> =>
      this.#records.put(this.#records.committedRecord(request, committed));
    await this.#mutex.run(name, () => this.#commit(request, put));
  }

  /** Removes a volume or data directory that has left its set, even if stopped containers refer to it. */
  drop(name: string): Promise<void> {
    return isDataDirectory(name)
      ? this.directories.forget(name)
      : this.#mutex.run(name, () => (this.has(name) ? this.#delete(this.#get(name)) : undefined));
  }

  /** Turns the staged copy of a transfer into the volume. Idempotent. `checkUnused` throws if a container runs on it. */
  async commit(request: CommitRequest, checkUnused: () => Promise<void>): Promise<void> {
    const { volume: name } = request;
    if (isDataDirectory(name)) {
      await this.gate.alone(name, () => this.directories.commit(request, checkUnused));
      return;
    }
    await this.#exclusive(name, async () => {
      await this.#records.repair(name);
      if (this.#records.isCommitted(request)) {
        return;
      }
      await checkUnused();
      if (this.#heldBy.has(name)) {
        throw new SwarmError('unavailable', `volume ${name} is still in use on the target node`);
      }
      await this.#commit(request, (committed) => this.#records.commit(request, committed));
    });
  }

  async #commit(
    request: InstallRequest,
    store: (committed: CommittedLineage) => Promise<void>,
  ): Promise<void> {
    const isNew = !this.has(request.volume);
    await this.copies.commit(request, store);
    if (isNew) {
      this.#publish('create', { name: request.volume });
    }
  }

  /** Finishes the interrupted commits of a transfer. Its staging directory must not change before that. */
  async finishCommits(transferId: string): Promise<void> {
    await this.members.finishTransfer(transferId);
    for (const { name } of this.interrupted().filter((record) => record.transferId === transferId)) {
      await this.#repair(name);
    }
  }

  /** Locks a volume to remove or replace its files, which must not happen during a snapshot or a final pass. */
  #exclusive(name: string, work: () => Promise<void>): Promise<void> {
    return this.gate.pass([name], () => this.#mutex.run(name, work));
  }

  /** Aborts the archive operations in progress. */
  async close(): Promise<void> {
    this.plugins.close();
    await this.#options.pool.close();
  }

  create(spec: VolumeSpec): Promise<VolumeDetails> {
    return this.#create(spec, 'user');
  }

  /** Creates or finds the volume of a container's mount. @throws SwarmError as {@link checkHostVolume} too. */
  async createForMount(mount: VolumeMountConfig, config: ContainerConfig): Promise<VolumeDetails> {
    const { source: name, driver, driverOptions: options, labels } = mount;
    const volume = await this.#create(defined({ name, driver, options, labels }), 'mount', (existing) => {
      checkHostVolume(existing, mount, config);
    });
    if (isTaskContainer(config) && volume.name === name && volume.wasUsedByTask !== true) {
      await this.#mutex.run(name, () => this.#records.put({ ...this.#get(name), wasUsedByTask: true }));
    }
    return volume;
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
    const { driver = '', options = {}, labels = {} } = spec;
    return this.#mutex.run(name, async () => {
      await this.#adoptFromDisk(name);
      if (!isAnonymous && acceptsAnyDriver(spec)) {
        // A request with labels declares the volume, as a stack does, so it does not refer to another node's volume.
        await this.#discover(name, () => this.plugins.find(name, { isStrict: !hasOptions(labels) }));
      }
      const existing = this.#records.get(name);
      if (existing === undefined) {
        const plugin = isPluginDriver(driver) ? await this.plugins.create(driver, name, options) : undefined;
        return this.#add(
          defined({ name, labels, options, isAnonymous, origin, plugin, wasUsedByTask: false }),
        );
      }
      const reused = reuseVolume(existing, spec);
      checkExisting?.(existing);
      const hasNewOrigin = origin !== undefined && origin !== existing.origin && existing.origin !== 'user';
      if (hasNewOrigin || reused !== existing) {
        await this.#records.put(hasNewOrigin ? { ...reused, origin } : reused);
        await this.copies.update(name);
      }
      return this.#details(reused);
    });
  }

  async #add(fields: Omit<VolumeRecord, 'createdAtMs' | 'copyId'>): Promise<VolumeDetails> {
    const record = { ...fields, createdAtMs: Date.now(), copyId: newCopyId() };
    if (record.plugin === undefined) {
      await mkdir(this.mountpoint(record.name), { recursive: true, mode: 0o755 });
    }
    await this.#records.put(record);
    await this.copies.update(record.name);
    this.#publish('create', record);
    return this.#details(record);
  }

  /** Adds the record of a volume that only a plugin has. The caller locks the volume. */
  async #discover(name: string, find: () => Promise<VolumePlugin | undefined>): Promise<void> {
    const plugin = this.has(name) || !isVolumeName(name) ? undefined : await find();
    if (plugin !== undefined) {
      await this.#add({ name, labels: {}, options: {}, isAnonymous: false, plugin });
    }
  }

  async #delete(record: VolumeRecord): Promise<void> {
    await this.copies.remove(record.name, () => this.#records.delete(record.name));
    await this.#records.removeDirectory(record);
    this.#publish('destroy', record);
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

  pluginProblems(): readonly string[] {
    return this.plugins.problems();
  }

  async inspect(name: string): Promise<VolumeDetails> {
    if (!this.has(name)) {
      await this.#mutex.run(name, () =>
        this.#discover(name, () => this.plugins.find(name, { isStrict: false })),
      );
    }
    return this.#details(this.#get(name));
  }

  async remove(name: string, options: { readonly force?: boolean } = {}): Promise<void> {
    // Also before the lock, which a start holds while it waits for the storage.
    if (this.has(name)) {
      this.#assertUnused(name);
    }
    await this.#exclusive(name, async () => {
      if (!this.has(name) && options.force === true) {
        return;
      }
      const record = this.#get(name);
      this.#assertUnused(name);
      if (isOfPlugin(record)) {
        await this.plugins.remove(record, { force: options.force === true });
      } else {
        await this.sets.remove(name);
        unmount(this.mountpoint(name));
      }
      await this.#delete(record);
    });
  }

  #assertUnused(name: string): void {
    const users = this.#options.usersOf(name);
    if (users.length > 0) {
      const message = `remove ${name}: volume is in use - [${users.join(', ')}]`;
      throw new SwarmError('failed_precondition', message, { details: { dockerStatus: 409 } });
    }
  }

  async prune(options: Parameters<VolumeApi['prune']>[0] = {}): ReturnType<VolumeApi['prune']> {
    const { names, reclaimedBytes } = await pruneVolumes(this, options);
    this.#options.events.publish({
      kind: 'volume',
      action: 'prune',
      actorId: '',
      attributes: { reclaimed: String(reclaimedBytes) },
    });
    return { names, reclaimedBytes };
  }

  async sizeBytes(name: string): Promise<number> {
    if (isDataDirectory(name) && this.copies.isTracked(name)) {
      return directoryBytes(await this.directories.open(name));
    }
    return isOfPlugin(this.#get(name)) ? 0 : await directoryBytes(this.mountpoint(name));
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
      if (isOfPlugin(record)) {
        await this.plugins.mount(record);
      } else if (holders.size === 0 && isMountNeeded(record.options) && !isMountPoint(path)) {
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
  async release(name: string, containerId: string): Promise<boolean> {
    // Without the lock, which a start holds while it waits for the storage.
    this.#subpaths.release({ volume: name, holder: containerId });
    const holders = this.#heldBy.get(name);
    const isHeld = holders?.delete(containerId) === true;
    if (isHeld && holders.size === 0) {
      this.#heldBy.delete(name);
      await resolvesWithin(this.#unmountIfUnused(name), UNMOUNT_WAIT_MS);
    }
    return isHeld;
  }

  async #unmountIfUnused(name: string): Promise<void> {
    // The lock is not held while a plugin handles the request.
    let request = Promise.resolve();
    await this.#mutex.run(name, () => {
      const record = this.#heldBy.has(name) ? undefined : this.#records.get(name);
      if (record?.plugin !== undefined) {
        request = this.plugins.mounts.unmount(name);
      } else if (isMountNeeded(record?.options ?? {})) {
        unmount(this.mountpoint(name));
      }
    });
    await request;
  }

  /** Unmounts the volumes that no container holds. Called once, after the engine has adopted the running containers. */
  async unmountUnused(): Promise<void> {
    for (const use of this.#subpaths.list()) {
      if (this.#heldBy.get(use.volume)?.has(use.holder) !== true) {
        this.#subpaths.release(use);
      }
    }
    await this.plugins.start();
    for (const { name, options, plugin } of this.records()) {
      if (plugin === undefined && isMountNeeded(options)) {
        await this.#unmountIfUnused(name);
      }
    }
  }

  /** Records that an already running container holds a volume. */
  adopt(name: string, containerId: string): void {
    if (this.has(name)) {
      this.#heldBy.set(name, (this.#heldBy.get(name) ?? new Set()).add(containerId));
      if (isOfPlugin(this.#get(name))) {
        this.plugins.mounts.adopt(name);
      }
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
      driver: record.plugin?.driver ?? 'local',
      ...(record.plugin === undefined ? {} : { scope: record.plugin.scope }),
      mountpoint: this.mountpoint(record.name),
      createdAtMs: record.createdAtMs,
      labels: record.labels,
      options: record.options,
      isAnonymous: record.isAnonymous,
      wasUsedByTask: record.wasUsedByTask,
      dataId: this.copies.get(record.name)?.lineage.dataId ?? record.dataId ?? record.copyId,
      usedBy: this.#options.usersOf(record.name),
    };
  }

  #publish(action: string, { name, plugin }: Pick<VolumeRecord, 'name' | 'plugin'>): void {
    this.#options.events.publish({
      kind: 'volume',
      action,
      actorId: name,
      attributes: { driver: plugin?.driver ?? 'local' },
    });
  }
}
