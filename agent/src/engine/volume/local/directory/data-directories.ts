import { realpath } from 'node:fs/promises';
import { dirname } from 'node:path';

import { KeyedMutex } from '@skep/io/concurrency';
import { SwarmError } from '@skep/kernel';
import { generationOf, mergeClocks, type CopyMark } from '@skep/model';

import type { StateDb } from '../../../state/state-db.ts';
import { isWithin } from '../../copies/copy-names.ts';
import { newCopyId, type CommittedLineage, type CopyDisk, type CopyRecord } from '../../copies/copy-state.ts';
import type { CopyTracker, LineageCommit } from '../../copies/copy-tracker.ts';
import { HostPaths, type LocalPath } from '../../disk/host-paths.ts';
import { directoryDisk } from '../copy-disks.ts';
import type { VolumeSets } from '../set/volume-sets.ts';
import { isStaged, stagingPaths, type TransferredVolume } from '../volume-layout.ts';
import type { CommitRequest } from '../volume-records.ts';
import {
  completeDirectorySwap,
  createStaging,
  directorySwap,
  revertDirectorySwap,
} from './directory-staging.ts';
import { protectedPathProblem } from './protected-paths.ts';

interface DirectoryRecord extends CopyRecord {
  /** The canonical path at which the last commit has put files. Absent after a commit in place. */
  readonly livePath?: string | undefined;
}

const newRecord = (name: string): DirectoryRecord => ({ name, createdAtMs: Date.now(), copyId: newCopyId() });

/** The host directories that this node tracks like volumes. The name of each is its path. */
export class DataDirectories {
  readonly paths = new HostPaths();
  readonly #root: string;
  readonly #db: StateDb;
  readonly #copies: CopyTracker;
  readonly #sets: VolumeSets;
  readonly #records: Map<string, DirectoryRecord>;
  readonly #mutex = new KeyedMutex();
  /** The mount sources of the containers that are running or set up to start, by container ID. */
  readonly #held = new Map<string, readonly string[]>();

  /** `root` is the directory of the volumes, in the data root. */
  constructor(root: string, db: StateDb, copies: CopyTracker, sets: VolumeSets) {
    this.#sets = sets;
    this.#root = root;
    this.#db = db;
    this.#copies = copies;
    this.#records = new Map(db.load('directory') as ReadonlyMap<string, DirectoryRecord>);
  }

  names(): string[] {
    return [...this.#records.keys()];
  }

  records(): CopyRecord[] {
    return [...this.#records.values()];
  }

  diskOf(name: string): CopyDisk | undefined {
    const record = this.#records.get(name);
    return record && directoryDisk(record, this.paths);
  }

  hold(containerId: string, sources: readonly string[]): void {
    this.#held.set(containerId, sources);
  }

  release(containerId: string): void {
    this.#held.delete(containerId);
  }

  /** Starts to track a path, which need not exist, and records a decision on it. */
  track(name: string, mark?: CopyMark): Promise<void> {
    return this.#mutex.run(name, async () => {
      const isNew = !this.#records.has(name);
      if (isNew) {
        const record = newRecord(name);
        await this.#db.update('directory', name, record);
        this.#records.set(name, record);
      }
      if (mark !== undefined) {
        await this.#copies.mark(name, mark);
      } else if (isNew) {
        await this.#copies.update(name);
      }
    });
  }

  /** Stops tracking a path. Its files stay. */
  forget(name: string): Promise<void> {
    return this.#mutex.run(name, async () => {
      this.#assertNotHeld(name);
      await this.#sets.export(name);
      await this.#copies.remove(name, () => this.#delete(name));
    });
  }

  /** Records the lineage of files that a volume set has put in place. */
  install(request: LineageCommit): Promise<void> {
    const { volume: name, transferId } = request;
    return this.#mutex.run(name, () => {
      const record = { ...(this.#records.get(name) ?? newRecord(name)), transferId, livePath: undefined };
      return this.#copies.commit(request, (committed) => this.#put({ ...record, committed }));
    });
  }

  isHeld(path: string): boolean {
    return [...this.#held.values()].some((sources) => sources.some((source) => isWithin(source, path)));
  }

  /** Tracks a directory that a move or snapshot is about to read, and returns its canonical path. */
  async open(name: string): Promise<string> {
    const { real } = await this.locate(name, 'read');
    await this.track(name);
    return real;
  }

  async prepareStaging(id: TransferredVolume): Promise<void> {
    await createStaging(stagingPaths(this.#root, id).directory, await this.locate(id.volume, 'replace'));
  }

  /** Turns the staged copy into the directory. Idempotent. The caller blocks container starts. */
  commit(request: CommitRequest, checkUnused: () => Promise<void>): Promise<void> {
    const { volume: name, transferId } = request;
    return this.#mutex.run(name, async () => {
      await this.#repair(name);
      const existing = this.#records.get(name);
      if (existing?.committed?.transferId === transferId && !this.#hasChanges(request, existing.committed)) {
        return;
      }
      const record = { ...(existing ?? newRecord(name)), transferId, livePath: undefined };
      if (request.isInPlace === true) {
        await this.locate(name, 'read');
        await this.#copies.commit(request, (committed) => this.#put({ ...record, committed }));
        return;
      }
      await checkUnused();
      const livePath = await this.#checkCommit(request, existing);
      const swapId = newCopyId();
      const swap = await directorySwap(stagingPaths(this.#root, request).directory, livePath, swapId);
      await this.#copies.commit(request, async (committed) => {
        await this.#put({ ...record, committed, livePath, swapId });
        await this.#repair(name).catch(async (error: unknown) => {
          if (await revertDirectorySwap(swap)) {
            await (existing === undefined ? this.#delete(name) : this.#put(existing));
          }
          throw error;
        });
      });
    });
  }

  /** Finishes the interrupted commit of a directory, if there is one. */
  repair(name: string): Promise<void> {
    return this.#mutex.run(name, () => this.#repair(name));
  }

  async #repair(name: string): Promise<void> {
    const record = this.#records.get(name);
    if (record?.swapId !== undefined) {
      const { swapId, ...rest } = record;
      const { directory } = stagingPaths(this.#root, { transferId: rest.transferId ?? '', volume: name });
      await completeDirectorySwap(await directorySwap(directory, rest.livePath ?? name, swapId));
      await this.#sets.attach(name);
      await this.#put(rest);
    }
  }

  /** Whether a request is a new attempt of a transfer that was committed, and not a repetition. */
  #hasChanges(request: CommitRequest, { lineage }: CommittedLineage): boolean {
    const { isInPlace = false, mark, clock = {} } = request;
    return isInPlace
      ? (mark?.epoch ?? 0) > lineage.epoch ||
          generationOf(mergeClocks([clock, lineage.clock])) > generationOf(lineage.clock)
      : isStaged(stagingPaths(this.#root, request));
  }

  /** Returns the canonical path to replace. */
  async #checkCommit(request: CommitRequest, existing: DirectoryRecord | undefined): Promise<string> {
    const { volume: name, transferId, replace } = request;
    const { real, hasData } = await this.locate(name, 'replace');
    this.#assertNotHeld(name);
    this.#assertNotHeld(real);
    if (!isStaged(stagingPaths(this.#root, request))) {
      throw new SwarmError(
        'failed_precondition',
        `the target node has no complete copy of directory ${name}; start the move or restore again`,
      );
    }
    const livePath = this.#sets.filesOf(name) ?? real;
    const hasOwnFiles = existing?.transferId === transferId && existing.livePath === livePath;
    if (hasData && !replace && !hasOwnFiles) {
      throw new SwarmError(
        'already_exists',
        `directory ${name} already has data on the target node; use --replace to overwrite it`,
      );
    }
    return livePath;
  }

  /** @throws SwarmError `failed_precondition` for a path that cannot be the source or the target of a transfer. */
  async locate(name: string, access: 'read' | 'replace'): Promise<LocalPath & { readonly hasData: boolean }> {
    const action = access === 'read' ? 'move or back up' : 'replace';
    const refusal = (problem: string): SwarmError =>
      new SwarmError('failed_precondition', `cannot ${action} ${name}: it ${problem}`);
    // First, because it triggers an automount.
    const facts = await this.paths.inspect(name);
    const found = await this.paths.access(name, (path) => Promise.resolve(path));
    if (found === undefined) {
      throw refusal('is on a network file system; manage its data on the server');
    }
    for (const root of [dirname(this.#root), this.#root]) {
      const problem = protectedPathProblem(found.real, await realpath(root), access);
      if (problem !== undefined) {
        throw refusal(problem);
      }
    }
    if (facts === null && access === 'read') {
      throw refusal('does not exist on the node');
    }
    if (facts?.identity.isDirectory === false) {
      throw refusal('is a single file; put it in a directory and mount that directory');
    }
    // The mount would move with the old files, and be emptied with them.
    const nested = found.mounts.find(({ point }) => point.startsWith(`${found.real}/`));
    if (nested !== undefined && access === 'replace') {
      throw refusal(`contains the mount point ${nested.point}; unmount it first`);
    }
    return { ...found, hasData: facts?.hasData === true };
  }

  #assertNotHeld(path: string): void {
    if (this.isHeld(path)) {
      throw new SwarmError('unavailable', `directory ${path} is still in use by a container`);
    }
  }

  async #put(record: DirectoryRecord): Promise<void> {
    await this.#db.put('directory', record.name, record);
    this.#records.set(record.name, record);
  }

  async #delete(name: string): Promise<void> {
    await this.#db.remove('directory', name);
    this.#records.delete(name);
  }
}
