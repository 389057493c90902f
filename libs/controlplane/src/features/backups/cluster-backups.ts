import { normalize } from 'node:path';

import { KeyedMutex } from '@skep/io/concurrency';
import { withTimeout } from '@skep/io/timers';
import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';
import { formatBackupDestination, type BackupDestinationSpec } from '@skep/model';
import { backupNamePrefix, destinationsOf, isOwnBackup, retainedImages } from '@skep/orchestrator';
import { backupResultOf, requireBackupPlan } from '@skep/orchestrator/features/backups/backup';
import type { ReadTx } from '@skep/store';

import { systemCredentialAudit } from '../../cluster/credentials/credential-audit.ts';
import { isReady, type ImageIndex } from '../../cluster/images/image-index.ts';
import { parseImageName } from '../../cluster/images/image-name.ts';
import { isManifestInRegistry } from '../../cluster/images/needed-images.ts';
import type { LeaderDuty } from '../../consensus/leadership/leadership.ts';
import { NodeClient } from './archive/node-client.ts';
import type { ArchiveContents } from './archive/stored-backups.ts';
import type { ArchivedVolume, VolumeArchive } from './archive/volume-archive.ts';
import { auditedStorage } from './audited-storage.ts';
import type { ImageToSave } from './backup-destination.ts';
import { BackupLoop } from './backup-loop.ts';
import { isRecovering, recordsIn, type BackupLoopPorts } from './backup-ports.ts';
import { mergeListings } from './copy-listing.ts';
import type { SavedState } from './format/inspect-backup.ts';
import { assertShared, reachOf, type DirectoryReach } from './local-directory.ts';
import {
  StorageDestination,
  toDamage,
  type BackupHostPorts,
  type BackupSource,
} from './storage-destination.ts';

/** A user waits for the probe, so a wrong endpoint must fail within seconds. */
const PROBE_ATTEMPTS = 3;
/** How long a restore waits for a destination after the other one has responded. */
const LISTING_GRACE_MS = 10_000;

interface Ports
  extends BackupSource, Omit<BackupLoopPorts, 'open' | 'localImages' | 'areImagesKnown' | 'isLocalFile'> {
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
  readonly #listings = new Map<string, Promise<ArchiveContents>>();
  readonly #listingLocks = new KeyedMutex();
  #host: BackupHostPorts | undefined;
  #isLeading = false;

  constructor(ports: Ports) {
    this.#ports = ports;
    this.#loop = new BackupLoop({
      ...ports,
      open: (access) => new StorageDestination(ports, this.#requireHost(), access),
      localImages: (tx) => localImages(tx, ports.imageIndex),
      isLocalFile: async (path) => (await this.#reachOf(path)).kind === 'local',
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

  get failure(): BackupLoop['failure'] {
    return this.#loop.failure;
  }

  readonly startJob: BackupLoop['startJob'] = (request) => this.#loop.startJob(request);
  readonly job: BackupLoop['job'] = (id) => this.#loop.job(id);
  readonly remove: BackupLoop['remove'] = (name, options) => this.#loop.remove(name, options);

  /**
   * Tests a destination by writing, reading, listing and deleting a file. If it `isOnly`, a directory must be shared storage.
   * Returns warnings. @throws SwarmError.
   */
  async probe(place: BackupDestinationSpec, { isOnly }: { readonly isOnly: boolean }): Promise<string[]> {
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
      // An NFS client caches that a name does not exist, so each test has a new one.
      const name = `${backupNamePrefix(this.#ports.clusterId)}test-${this.#ports.newId()}`;
      const text = `Skep write test ${this.#ports.newId()}\n`;
      this.#probes.add(key);
      try {
        await storage.write(name, Buffer.from(text));
        const isSame = Buffer.from(await storage.read(name)).toString() === text;
        const isListed = (await storage.list(name)).includes(name);
        const reach =
          isOnly && place.type === 'folder' && place.allowLocal !== true
            ? await this.#reachOf(`${place.path}/${name}`)
            : undefined;
        await storage.remove(name);
        if (!isSame || !isListed) {
          throw new SwarmError(
            'failed_precondition',
            `${title} did not return the test file that was written to it`,
          );
        }
        return [...(reach === undefined ? [] : assertShared(title, reach)), ...(storage.warnings?.() ?? [])];
      } finally {
        this.#probes.delete(key);
      }
    });
  }

  #reachOf(file: string): Promise<DirectoryReach> {
    const ports = this.#ports;
    const client = new NodeClient(ports.nodes(), undefined);
    const path = normalize(file);
    return reachOf({
      nodeId: ports.nodeId,
      view: (fn) => ports.view(fn),
      find: (nodeId) => client.request(nodeId, { ask: 'findDirectory', path }),
    });
  }

  /**
   * The volume copies in all destinations, oldest first, including those that are damaged or unavailable.
   * @throws SwarmError `failed_precondition` without a schedule, `unavailable`.
   */
  async listCopies(): Promise<ArchivedVolume[]> {
    const ports = this.#ports;
    const plan = ports.view(requireBackupPlan);
    const needsAll = ports.view(isRecovering);
    const pending = [...destinationsOf(plan)].map(([place, spec]) => ({
      place,
      records: ports.view((tx) => recordsIn(tx, place)).map(backupResultOf),
      contents: this.#list(`${plan.id} ${place}`, spec),
    }));
    await Promise.any(pending.map(({ contents }) => contents)).catch(() => undefined);
    const listings = pending.map(async ({ place, records, contents }) => {
      const [result] = await Promise.allSettled([
        needsAll ? contents : withTimeout(contents, LISTING_GRACE_MS, 'it did not respond in time'),
      ]);
      return { place, records, result };
    });
    return mergeListings(await Promise.all(listings), needsAll);
  }

  #list(key: string, spec: BackupDestinationSpec): Promise<ArchiveContents> {
    const options = { signal: new AbortController().signal, onProgress: () => undefined };
    // A listing that is in progress can predate the newest backup, so callers share the one that follows it.
    const contents =
      this.#listings.get(key) ??
      this.#listingLocks.run(key, async () => {
        await Promise.resolve();
        this.#listings.delete(key);
        return this.#open(spec, options, (destination) =>
          destination.list(this.#ports.view((tx) => recordsIn(tx, formatBackupDestination(spec)))),
        );
      });
    this.#listings.set(key, contents);
    return contents;
  }

  /**
   * Sends a copy to a node, from the first destination that has it intact, and marks the damage that it finds. The caller's
   * `volumeTransfer` protects the backup from retention meanwhile.
   */
  async stage(
    copy: ArchivedVolume,
    to: Parameters<VolumeArchive['stage']>[1],
    options: StageOptions,
  ): ReturnType<VolumeArchive['stage']> {
    return this.#readFrom(copy, options, (destination) => destination.archive.stage(copy, to));
  }

  /** Loads the cluster state of a backup. @throws SwarmError `not_found`, `data_loss`, `invalid_argument`. */
  async readState(backup: string, passphrase?: string): Promise<SavedState> {
    if (!isOwnBackup(this.#ports.clusterId, backup)) {
      throw new SwarmError('not_found', `backup ${backup} not found; see "swarm backup ls"`);
    }
    const options = { passphrase, signal: new AbortController().signal, onProgress: () => undefined };
    return this.#readFrom({ backup }, options, (destination) => destination.readState(backup));
  }

  /** Tries each destination of a part of a backup in turn. Without `name`, the part is the state file. */
  async #readFrom<T>(
    { backup, places, problem, node, name }: Pick<ArchivedVolume, 'backup'> & Partial<ArchivedVolume>,
    options: StageOptions,
    read: (destination: StorageDestination) => Promise<T>,
  ): Promise<T> {
    const destinations = destinationsOf(this.#ports.view(requireBackupPlan));
    const errors: unknown[] = [];
    for (const spec of [...(places ?? destinations.keys())].flatMap(
      (place) => destinations.get(place) ?? [],
    )) {
      try {
        return await this.#open(spec, options, read);
      } catch (error) {
        options.signal.throwIfAborted();
        errors.push(error);
        if (isSwarmError(error, 'data_loss')) {
          await this.#loop
            .markDamage(formatBackupDestination(spec), backup, defined({ node, name, ...toDamage(error) }))
            .catch((cause: unknown) => {
              this.#ports.log.warn(
                { reason: errorMessage(cause), backup },
                'failed to mark a damaged backup',
              );
            });
        }
      }
    }
    if (errors.length === 0) {
      throw new SwarmError(
        'failed_precondition',
        `${backup}: ${problem ?? 'the backup schedule has changed; try again'}`,
      );
    }
    throw errors.find((error) => !isSwarmError(error, 'not_found')) ?? errors[0];
  }

  async #open<T>(
    place: BackupDestinationSpec,
    options: StageOptions,
    work: (destination: StorageDestination) => Promise<T>,
  ): Promise<T> {
    const { passphrase } = this.#ports.view(requireBackupPlan);
    return this.#loop.guard.run(formatBackupDestination(place), options.signal, async (signal, keepAlive) => {
      const onProgress = (bytes: number): void => {
        keepAlive();
        if (bytes > 0) {
          options.onProgress(bytes);
        }
      };
      const access = { place, passphrase: options.passphrase ?? passphrase, signal, onProgress };
      return work(new StorageDestination(this.#ports, this.#requireHost(), access));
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

/**
 * The images that services run or roll back to, and that no registry is known to hold. An image whose nodes are all down
 * remains in the result, without nodes, if an earlier backup has it. The new backup then reports it as missing, and retention
 * keeps the earlier copy.
 */
function localImages(tx: ReadTx, index: ImageIndex): ImageToSave[] {
  const names = new Set(retainedImages(tx).map(({ image }) => image));
  const saved = new Set(tx.list('backup').flatMap(({ images = [] }) => images.map(({ name }) => name)));
  return [...names].sort().flatMap((name) => {
    const reference = parseImageName(name);
    const copies = index.copiesOf(reference);
    const isLocal =
      copies.length === 0
        ? saved.has(name)
        : copies.every(({ image }) =>
            image.manifest === reference.digest ? !isManifestInRegistry(image) : image.digests.length === 0,
          );
    const nodeIds = new Set(copies.map(({ nodeId }) => nodeId).filter((nodeId) => isReady(tx, nodeId)));
    return isLocal ? [{ name, nodeIds: [...nodeIds].sort() }] : [];
  });
}
