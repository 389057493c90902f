import { SwarmError } from '@skep/kernel';
import { formatBackupDestination, type BackupDestinationSpec } from '@skep/model';
import { backupNamePrefix, copyHealthOf } from '@skep/orchestrator';

import { systemCredentialAudit } from '../credentials/credential-audit.ts';
import type { ImageIndex } from '../images/image-index.ts';
import type { LeaderDuty } from '../leadership/leadership.ts';
import type { ArchivedVolume, VolumeArchive } from './archive/volume-archive.ts';
import { auditedStorage } from './audited-storage.ts';
import { requireBackupPlan } from './backup-jobs.ts';
import { BackupLoop } from './backup-loop.ts';
import { recordsIn, type BackupLoopPorts } from './backup-ports.ts';
import { localImages } from './local-images.ts';
import { StorageDestination, type BackupHostPorts, type BackupSource } from './storage-destination.ts';

/** A user waits for the probe, so a wrong endpoint must fail within seconds. */
const PROBE_ATTEMPTS = 3;

interface Ports extends BackupSource, Omit<BackupLoopPorts, 'open' | 'localImages' | 'areImagesKnown'> {
  readonly imageIndex: ImageIndex;
}

interface StageOptions {
  /** Absent: the passphrase of the schedule. */
  readonly passphrase?: string | undefined;
  readonly signal: AbortSignal;
  /** Receives the number of bytes sent since the last call. */
  readonly onProgress: (bytes: number) => void;
}

/**
 * The backups of a real manager. It runs the {@link BackupLoop} while this manager leads and has its storage, and adds the
 * operations that do not wait in the loop's queue.
 */
export class ClusterBackups implements LeaderDuty {
  readonly #ports: Ports;
  readonly #loop: BackupLoop;
  /** Probes and listings in progress. Each one that blocks on a folder holds a thread, so they do not pile up. */
  readonly #probes = new Set<string>();
  readonly #listings = new Map<string, Promise<ArchivedVolume[]>>();
  #host: BackupHostPorts | undefined;
  #isLeading = false;

  constructor(ports: Ports) {
    this.#ports = ports;
    this.#loop = new BackupLoop({
      ...ports,
      open: (access) => new StorageDestination(ports, this.#requireHost(), access),
      localImages: (tx) => localImages(tx, ports.imageIndex),
      areImagesKnown: () => ports.imageIndex.isComplete(ports.clock.monotonicMs()),
    });
  }

  start(): void {
    this.#isLeading = true;
    this.#syncLoop();
  }

  stop(): void {
    this.#isLeading = false;
    this.#syncLoop();
  }

  /** The process sets this when its history database exists, which is after the control plane has started. */
  setHost(host: BackupHostPorts | undefined): void {
    const audit = systemCredentialAudit(this.#ports);
    this.#host = host && {
      openStorage: (place, options) => auditedStorage(host.openStorage(place, options), place, audit),
      copyHistory: () => host.copyHistory(),
      checkHistory: (file, saved) => host.checkHistory(file, saved),
    };
    this.#syncLoop();
  }

  readonly startJob: BackupLoop['startJob'] = (request) => this.#loop.startJob(request);
  readonly job: BackupLoop['job'] = (id) => this.#loop.job(id);
  readonly remove: BackupLoop['remove'] = (name, options) => this.#loop.remove(name, options);

  /** Tests a destination by writing, reading, listing and deleting a file. Returns warnings. @throws SwarmError. */
  async probe(place: BackupDestinationSpec): Promise<string[]> {
    const title = formatBackupDestination(place);
    const key = place.type === 'folder' ? 'folder' : `${place.endpoint} ${title}`;
    if (this.#probes.has(key)) {
      throw new SwarmError(
        'unavailable',
        'an earlier test of a backup destination has not finished; check its server and its mount, then try again',
      );
    }
    return this.#loop.guard.run(title, new AbortController().signal, async (signal) => {
      const storage = this.#requireHost().openStorage(place, { signal, attempts: PROBE_ATTEMPTS });
      const name = `${backupNamePrefix(this.#ports.clusterId)}test`;
      const text = `Skep write test ${this.#ports.newId()}\n`;
      this.#probes.add(key);
      try {
        await storage.write(name, Buffer.from(text));
        const isSame = Buffer.from(await storage.read(name)).toString() === text;
        const isListed = (await storage.list(name)).includes(name);
        await storage.remove(name);
        if (!isSame || !isListed) {
          throw new SwarmError(
            'failed_precondition',
            `${title} did not return the test file that was written to it`,
          );
        }
        return [...(storage.warnings?.() ?? [])];
      } finally {
        this.#probes.delete(key);
      }
    });
  }

  /**
   * The volume copies in the destination, oldest first, without those that a check found damaged.
   * @throws SwarmError `failed_precondition` without a schedule, `unavailable`.
   */
  async listCopies(): Promise<ArchivedVolume[]> {
    const { id, place } = this.#ports.view(requireBackupPlan);
    const options = { signal: new AbortController().signal, onProgress: () => undefined };
    const listing =
      this.#listings.get(id) ??
      this.#withArchive(options, (archive) => archive.list()).finally(() => this.#listings.delete(id));
    this.#listings.set(id, listing);
    const copies = await listing;
    const records = this.#ports.view((tx) => recordsIn(tx, formatBackupDestination(place)));
    const byName = new Map(records.map((record) => [record.name, record]));
    return copies.filter((copy) => copyHealthOf(byName.get(copy.backup), copy) !== 'damaged');
  }

  /** Sends a copy to a node. The caller's `volumeTransfer` protects the backup from retention meanwhile. */
  async stage(
    copy: ArchivedVolume,
    to: Parameters<VolumeArchive['stage']>[1],
    options: StageOptions,
  ): ReturnType<VolumeArchive['stage']> {
    return this.#withArchive(options, (archive) => archive.stage(copy, to));
  }

  async #withArchive<T>(options: StageOptions, work: (archive: VolumeArchive) => Promise<T>): Promise<T> {
    const { place, passphrase } = this.#ports.view(requireBackupPlan);
    return this.#loop.guard.run(formatBackupDestination(place), options.signal, async (signal, keepAlive) => {
      const onProgress = (bytes: number): void => {
        keepAlive();
        if (bytes > 0) {
          options.onProgress(bytes);
        }
      };
      const access = { place, passphrase: options.passphrase ?? passphrase, signal, onProgress };
      return work(new StorageDestination(this.#ports, this.#requireHost(), access).archive);
    });
  }

  #requireHost(): BackupHostPorts {
    if (this.#host === undefined) {
      throw new SwarmError('unavailable', 'the manager is starting or stopping; try again');
    }
    return this.#host;
  }

  #syncLoop(): void {
    if (this.#isLeading && this.#host !== undefined) {
      this.#loop.start();
    } else {
      this.#loop.stop();
    }
  }
}
