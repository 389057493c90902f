import { KeyedMutex } from '@skep/io/concurrency';
import { SwarmError, defined, errorMessage, isDeepEqual } from '@skep/kernel';
import {
  advanceLineage,
  commitLineage,
  isDataDirectory,
  markLineage,
  newLineage,
  type CopyMark,
  type DataClock,
} from '@skep/model';
import type { Logger } from 'pino';

import type { StateDb } from '../../state/state-db.ts';
import { describeCopy } from './copy-names.ts';
import {
  describeMissing,
  newCopyId,
  newWriter,
  observeFiles,
  reconcileState,
  type CommittedLineage,
  type CopyDisk,
  type CopyState,
  type DiskReading,
} from './copy-state.ts';

interface TrackerPorts {
  readonly db: StateDb;
  /** Returns undefined for a name that has no lineage. */
  readonly diskOf: (name: string) => CopyDisk | undefined;
  readonly hasWriter: (name: string) => boolean;
  readonly log: Logger;
}

export interface CheckedCopy {
  readonly state: CopyState;
  /** Why the files cannot be used: they are missing, unreadable or being replaced. */
  readonly problem: string | undefined;
}

export interface LineageCommit {
  readonly transferId: string;
  readonly volume: string;
  /** Absent: the files start a new history. */
  readonly dataId?: string | undefined;
  readonly clock?: DataClock | undefined;
  readonly mark?: CopyMark | undefined;
}

interface UpdateOptions {
  readonly change?: (copy: CheckedCopy, disk: CopyDisk) => CopyState | Promise<CopyState>;
  readonly isPoll?: boolean;
  /** Fail on a full disk, instead of writing the state later. */
  readonly isStrict?: boolean;
}

export const advanced = (state: CopyState): CopyState => ({
  ...state,
  lineage: advanceLineage(state.lineage, state.writer),
});

/** Keeps the lineage of each volume and data directory, and notices missing data. A state is stored before it is visible. */
export class CopyTracker {
  readonly #ports: TrackerPorts;
  readonly #states: Map<string, CopyState>;
  readonly #mutex = new KeyedMutex();
  readonly #listeners = new Set<(name: string) => void>();

  constructor(ports: TrackerPorts) {
    this.#ports = ports;
    this.#states = new Map(ports.db.load('copy') as ReadonlyMap<string, CopyState>);
  }

  isTracked(name: string): boolean {
    return this.#ports.diskOf(name) !== undefined;
  }

  /** The state at the last update. */
  get(name: string): CopyState | undefined {
    return this.isTracked(name) ? this.#states.get(name) : undefined;
  }

  /** Returns a function that unsubscribes. */
  onChange(listener: (name: string) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Inspects the disk, applies `change` and stores the result. Returns undefined for a name that has no lineage. */
  update(name: string, options: UpdateOptions = {}): Promise<CheckedCopy | undefined> {
    return this.#mutex.run(name, () => this.#update(name, options));
  }

  /** Records a decision of the leader. */
  async mark(name: string, mark: CopyMark): Promise<void> {
    const change = async ({ state }: CheckedCopy, disk: CopyDisk): Promise<CopyState> => {
      // The epoch in the attribute of a directory may be that of another node.
      const epoch = isDataDirectory(name) && !this.#states.has(name) ? 0 : state.lineage.epoch;
      const lineage = markLineage({ ...state.lineage, epoch }, mark, state.writer);
      if (mark.acceptsEmpty !== true || mark.epoch === epoch || state.missing === undefined) {
        return { ...state, lineage };
      }
      await disk.recreate?.(state);
      const { facts } = await disk.read(state, false);
      const { dataId, clock } = newLineage(newCopyId(), state.writer);
      const empty = { hadData: false, missing: undefined, identity: facts?.identity };
      return { ...state, ...empty, lineage: { ...lineage, dataId, clock } };
    };
    if ((await this.update(name, { change, isStrict: true })) === undefined) {
      throw new SwarmError('not_found', `this node has no local copy of ${describeCopy(name)}`);
    }
  }

  /** Computes the lineage of a commit. `swap` must store it in the copy's record, and then replace the files. */
  commit(request: LineageCommit, swap: (committed: CommittedLineage) => Promise<void>): Promise<void> {
    const { volume: name, transferId, dataId = newCopyId(), clock, mark } = request;
    return this.#mutex.run(name, async () => {
      const replaced = (await this.#update(name))?.state;
      // Other data in between has reset this writer's count, which the incoming clock may be behind.
      const writer = replaced?.lineage.dataId === dataId ? replaced.writer : newWriter();
      await swap({
        transferId,
        writer,
        lineage: commitLineage(replaced?.lineage, { dataId, clock, mark }, writer),
      });
      await this.#update(name);
    });
  }

  /** Deletes the state of a copy after `removeRecord`. */
  remove(name: string, removeRecord: () => Promise<void>): Promise<void> {
    return this.#mutex.run(name, async () => {
      await removeRecord();
      if (this.#states.delete(name)) {
        await this.#ports.db.remove('copy', name);
      }
    });
  }

  async #update(
    name: string,
    { change, isPoll = false, isStrict = false }: UpdateOptions = {},
  ): Promise<CheckedCopy | undefined> {
    const { db, diskOf, log } = this.#ports;
    const disk = diskOf(name);
    if (disk === undefined) {
      return undefined;
    }
    const known = this.#states.get(name);
    const checked = await this.#check(disk, known, isPoll);
    const changed = defined<CopyState>((await change?.(checked, disk)) ?? checked.state);
    const saving = checked.isRead ? disk.save?.(changed, known) : undefined;
    const revision = await saving?.catch((error: unknown) => {
      log[isPoll ? 'debug' : 'warn'](
        { volume: name, err: errorMessage(error) },
        'failed to store a lineage with its data',
      );
      return undefined;
    });
    const state = revision === undefined ? changed : { ...changed, revision };
    if (!isDeepEqual(state, known)) {
      await (isStrict ? db.put('copy', name, state) : db.update('copy', name, state));
      this.#states.set(name, state);
      this.#listeners.forEach((listener) => listener(name));
    }
    return { state, problem: checked.problem };
  }

  async #check(
    disk: CopyDisk,
    known: CopyState | undefined,
    isPoll: boolean,
  ): Promise<CheckedCopy & { readonly isRead: boolean }> {
    const { record, mustExist = false } = disk;
    const { name } = record;
    let reading: DiskReading = {};
    let failure =
      record.swapId &&
      `a move or restore has not finished replacing the files of ${describeCopy(name)}; check its disk`;
    try {
      reading = failure === undefined ? await disk.read(known, isPoll) : {};
    } catch (error) {
      failure = errorMessage(error);
    }
    let state = reconcileState(record, known, reading.saved);
    if (reading.facts !== undefined) {
      state = observeFiles(state, reading.facts, { hasWriter: this.#ports.hasWriter(name), mustExist });
    }
    return { state, problem: failure ?? describeMissing(name, state), isRead: failure === undefined };
  }
}
