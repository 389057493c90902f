import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, rm, symlink, utimes } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

import { Mutex } from '@skep/io/concurrency';
import { isDiskFull, syncDirectory, writeFileAtomically } from '@skep/io/fs';
import { SwarmError } from '@skep/kernel';

import { readDirectoryOrEmpty } from '../../../../process/optional-files.ts';
import { DiskReserve } from '../../../state/disk-reserve.ts';
import { isStagingName } from '../../disk/staging-name.ts';
import { createSubvolume, deleteSubvolume, flushFileSystem, inspectSubvolume } from './btrfs.ts';
import { isMountedOn, mountMember, uncover, unmountMember } from './member-mount.ts';
import { SetDisk } from './set-disk.ts';
import { SetQuota, isNearLimit } from './set-quota.ts';
import { SetRecord, membersOf, newSetRecord, type Departure, type SetEntry } from './set-record.ts';
import { SetSnapshots } from './set-snapshots.ts';

const RECORD = 'set.json';
const LIVE = 'live';
export const ASIDE_PREFIX = 'aside-';
/** A symbolic link to the path of each data directory, for the scripts that clean a host. */
const LINKS = 'directories';

export const READ_ONLY =
  'the volume set is read-only after a write error, usually on a full disk; when the disk has space, the node restarts its containers';

/** The same on every node. */
export const directoryNameOf = (name: string): string =>
  createHash('sha256').update(name).digest('hex').slice(0, 32);

export const memberDirectory = (name: string): string => join(LIVE, directoryNameOf(name));

/** The storage of one volume set on this node. */
export class VolumeSet {
  readonly id: string;
  readonly disk: SetDisk;
  readonly snapshots: SetSnapshots;
  readonly quota: SetQuota;
  /** The subvolume with one directory for each member. */
  readonly live: string;
  /** Held for changes of mounts, entries and subvolumes. Take it after the locks of a volume, never before them. */
  readonly lock = new Mutex();
  readonly #directory: string;
  readonly #reserve: DiskReserve;
  readonly #writes = new Mutex();
  #record: SetRecord;
  #isLoaded = false;

  private constructor(directory: string, record: SetRecord) {
    this.id = basename(directory);
    this.disk = new SetDisk(directory, record.isImage);
    this.live = join(this.disk.root, LIVE);
    this.quota = new SetQuota(this.disk, this.live);
    this.snapshots = new SetSnapshots(this.disk.root, this.quota);
    this.#directory = directory;
    this.#reserve = new DiskReserve(join(directory, 'reserve'));
    this.#record = record;
  }

  /** `directory` is canonical, and is `<volume root>/.sets/<set ID>`. */
  static async load(directory: string): Promise<VolumeSet> {
    return new VolumeSet(
      directory,
      SetRecord.parse(JSON.parse(await readFile(join(directory, RECORD), 'utf8'))),
    );
  }

  /** Builds the set in `temporary`, so that `directory` is complete or absent. */
  static async create(directory: string, temporary: string): Promise<VolumeSet> {
    await mkdir(join(temporary, LINKS), { recursive: true, mode: 0o700 });
    try {
      const { isImage } = await SetDisk.create(temporary);
      await writeFileAtomically(join(temporary, RECORD), JSON.stringify(newSetRecord(isImage)));
      await rename(temporary, directory);
    } finally {
      await rm(temporary, { recursive: true, force: true });
    }
    await syncDirectory(dirname(directory));
    await syncDirectory(dirname(dirname(directory)));
    return VolumeSet.load(directory);
  }

  get record(): SetRecord {
    return this.#record;
  }

  get members(): SetEntry[] {
    return membersOf(this.#record);
  }

  entry(name: string): SetEntry | undefined {
    return this.#record.entries.find((entry) => entry.name === name);
  }

  /** The change is stored before it is visible. */
  update(change: (record: SetRecord) => Partial<SetRecord>): Promise<void> {
    return this.#writes.run(async () => {
      const record = { ...this.#record, ...change(this.#record) };
      const write = (): Promise<void> =>
        writeFileAtomically(join(this.#directory, RECORD), JSON.stringify(record));
      await write().catch((error: unknown) => {
        if (!isDiskFull(error)) {
          throw error;
        }
        this.#reserve.release();
        return write();
      });
      this.#record = record;
    });
  }

  filesOf({ directory }: Pick<SetEntry, 'directory'>): string {
    return join(this.disk.root, directory);
  }

  mountPointOf({ name, realPath }: SetEntry): string {
    return realPath ?? join(dirname(dirname(this.#directory)), name, '_data');
  }

  async isAttached(entry: SetEntry): Promise<boolean> {
    return entry.arrival === undefined && (await isMountedOn(this.filesOf(entry), this.mountPointOf(entry)));
  }

  /** Whether a transfer stages files in the live subvolume. */
  hasStaging(): boolean {
    return readDirectoryOrEmpty(this.live).some((name) => isStagingName(name));
  }

  /** A read-only file system no longer commits, so its versions and snapshots lack the last writes. */
  assertWritable(): void {
    if (this.disk.isReadOnly()) {
      throw new SwarmError('unavailable', READ_ONLY);
    }
  }

  /** The version of the live subvolume, with all writes so far. */
  async liveVersion(): Promise<number> {
    this.assertWritable();
    await flushFileSystem(this.live);
    return (await inspectSubvolume(this.live)).version;
  }

  async isReady(): Promise<boolean> {
    return this.#isLoaded && (await this.disk.isMounted());
  }

  async ensureMounted(): Promise<void> {
    if (!(await this.isReady())) {
      await this.lock.run(() => this.mount());
    }
  }

  async maintain(): Promise<void> {
    await this.disk.maintain();
    if ((await this.disk.hostFreeBytes()) > 0) {
      this.#reserve.take();
    }
  }

  // The caller of each method below holds the lock.

  async mount(): Promise<void> {
    await this.disk.mount();
    if (!this.#isLoaded) {
      await this.snapshots.createDirectory();
      await this.snapshots.load();
      await this.#countReplayedWrites();
      this.#isLoaded = true;
      // Partial snapshots, and those of backups. On a full disk, the next deletion of a snapshot removes them.
      await this.snapshots.retain((name) => this.snapshots.find(name) !== undefined).catch(() => undefined);
    }
  }

  /** Mounts the image again, which is the only way to make Btrfs writable after an error. */
  async remount(): Promise<void> {
    for (const entry of this.#record.entries) {
      await unmountMember(this.filesOf(entry), this.mountPointOf(entry));
    }
    await this.disk.unmount();
    this.#isLoaded = false;
    await this.mount();
  }

  /** Prepares the set for new members. */
  async openForMembers(): Promise<void> {
    if (this.#record.role.type === 'standby') {
      throw new SwarmError('failed_precondition', `this node is a standby of volume set ${this.id}`);
    }
    await this.mount();
    if (!existsSync(this.live)) {
      await createSubvolume(this.live);
    }
  }

  async attach(entry: SetEntry): Promise<void> {
    await this.mount();
    if (entry.arrival === undefined && !(await this.isAttached(entry))) {
      if (entry.realPath !== undefined) {
        await rm(this.#linkOf(entry), { force: true });
        await symlink(entry.realPath, this.#linkOf(entry));
      }
      await mountMember(this.filesOf(entry), this.mountPointOf(entry));
    }
  }

  /** Unmounts a former entry. Idempotent. */
  async detach(departure: Departure): Promise<void> {
    const path = this.mountPointOf(departure);
    await unmountMember(this.filesOf(departure), path);
    await uncover(path);
    if (departure.copy !== undefined && existsSync(departure.copy)) {
      await rename(departure.copy, path);
      await syncDirectory(dirname(path));
    }
    await rm(this.#linkOf(departure), { force: true });
  }

  async applyLimit(): Promise<void> {
    const { hasQuota = false } = this.#record;
    const quotaBytes = await this.#quotaBytes();
    if (quotaBytes !== undefined) {
      if (!hasQuota) {
        await this.update(() => ({ hasQuota: true }));
      }
      await this.quota.limit(quotaBytes);
    } else if (hasQuota) {
      if (this.disk.isImage || existsSync(this.live)) {
        await this.quota.remove();
      }
      await this.update(() => ({ hasQuota: false }));
    }
  }

  /** Deletes the files and subvolumes that no entry uses. */
  async collectGarbage(): Promise<void> {
    const { entries, departures, garbage, role } = this.#record;
    const used = new Set([...entries, ...departures].map(({ directory }) => dirname(directory)));
    if (role.type !== 'standby' && this.hasStaging()) {
      used.add(LIVE);
    }
    for (const name of readDirectoryOrEmpty(this.disk.root)) {
      if ((name === LIVE || name.startsWith(ASIDE_PREFIX)) && !used.has(name)) {
        await deleteSubvolume(join(this.disk.root, name));
      }
    }
    for (const directory of garbage.filter((each) => !entries.some((entry) => entry.directory === each))) {
      await rm(this.filesOf({ directory }), { recursive: true, force: true });
    }
    if (garbage.length > 0) {
      await this.update((record) => ({ garbage: record.garbage.filter((each) => !garbage.includes(each)) }));
    }
    if (role.type !== 'standby' && this.members.length === 0) {
      await this.snapshots.retain(() => false);
    }
  }

  /** Whether nothing in the set is needed. */
  isUnused(): boolean {
    const { entries, departures, role } = this.#record;
    return entries.length + departures.length === 0 && role.type !== 'standby' && !this.hasStaging();
  }

  /** Deletes an unused set by way of `temporary`. */
  async destroy(temporary: string): Promise<void> {
    await (this.disk.isImage ? this.disk.unmount() : this.collectGarbage());
    // The rename can fail on a full disk.
    this.#reserve.release();
    await rename(this.#directory, temporary);
    await rm(temporary, { recursive: true, force: true });
  }

  /**
   * After a power loss, Btrfs replays the last fsyncs from its log without raising the version. A generation that neither
   * a write nor a snapshot explains shows that.
   */
  async #countReplayedWrites(): Promise<void> {
    if (!existsSync(this.live)) {
      return;
    }
    const { version, generation } = await inspectSubvolume(this.live);
    const snapshots = await Promise.all(
      this.snapshots.list().map(({ manifest }) => inspectSubvolume(this.snapshots.subvolume(manifest.name))),
    );
    if (generation > Math.max(version, ...snapshots.map((snapshot) => snapshot.generation))) {
      // The version rises even if the size limit rejects the change.
      await utimes(this.live, new Date(), new Date()).catch(() => undefined);
    }
  }

  async #quotaBytes(): Promise<number | undefined> {
    const { role, hasQuota = false } = this.#record;
    if (role.type !== 'primary' || role.sizeBytes === undefined || this.members.length === 0) {
      return undefined;
    }
    // A restore needs space for the old and the new files.
    const bytes = role.sizeBytes * (this.hasStaging() ? 2 : 1);
    const usedBytes = role.standbyIds.length > 0 ? await this.disk.usedBytes() : undefined;
    return usedBytes === undefined || isNearLimit(usedBytes, bytes, hasQuota) ? bytes : undefined;
  }

  #linkOf({ directory }: SetEntry): string {
    return join(this.#directory, LINKS, basename(directory));
  }
}
