// What a node remembers about each copy, and how that follows from what it finds on disk.
import { randomBytes } from 'node:crypto';

import { defined, isDeepEqual } from '@skep/kernel';
import { newLineage, type CopyLineage, type ObservedVolume } from '@skep/model';

import type { PathFacts, PathIdentity } from '../disk/path-facts.ts';
import { describeCopy } from './copy-names.ts';

/** The lineage of committed files. It is part of the record that starts the swap, so both take effect together. */
export interface CommittedLineage {
  readonly transferId: string;
  readonly lineage: CopyLineage;
  readonly writer: string;
}

/** The fields that the records of volumes and data directories share. */
export interface CopyRecord {
  readonly name: string;
  readonly createdAtMs: number;
  /** Identifies this copy among all hosts. */
  readonly copyId: string;
  /** The data ID at the creation or the last commit. Absent: the same as `copyId`. */
  readonly dataId?: string;
  /** The transfer that the files came from. */
  readonly transferId?: string;
  /** Present while the commit of that transfer is incomplete. */
  readonly swapId?: string;
  /** Applies only while its transfer is the one in `transferId`. */
  readonly committed?: CommittedLineage;
}

export interface CopyState {
  /** The {@link originOf} of the record that this state belongs to. */
  readonly origin: string;
  readonly lineage: CopyLineage;
  readonly writer: string;
  readonly hadData: boolean;
  readonly missing?: ObservedVolume['missing'];
  /** The directory when it was last intact. */
  readonly identity?: PathIdentity | undefined;
  /** The revision of the lineage file when this node last read or wrote it. */
  readonly revision?: string | undefined;
}

/** The part of the state that is also stored on the disk of the data. */
export type SavedState = Pick<CopyState, 'lineage' | 'hadData' | 'revision'>;

export interface DiskReading {
  /** Null: the directory is absent. Undefined: it was not inspected. */
  readonly facts?: PathFacts | null | undefined;
  readonly saved?: SavedState | undefined;
}

/** Access to the disk that holds the files of one copy. */
export interface CopyDisk {
  readonly record: CopyRecord;
  /** The engine has created the directory, so its absence is a fault even without data. */
  readonly mustExist?: boolean;
  read(known: CopyState | undefined, isPoll: boolean): Promise<DiskReading> | DiskReading;
  /** Stores the state with the data. Returns the new revision, if there is one. */
  save?(state: CopyState, known: CopyState | undefined): Promise<string | undefined>;
  recreate?(state: CopyState): Promise<void>;
}

export const newCopyId = (): string => randomBytes(16).toString('hex');
export const newWriter = (): string => `w${randomBytes(6).toString('hex')}`;

/** Changes when the copy is created again or its files are replaced. */
const originOf = ({ copyId, transferId, committed }: CopyRecord): string =>
  JSON.stringify([copyId, transferId, committed?.lineage]);

/** Decides between the engine's state and the one on the disk of the data. */
export function reconcileState(
  record: CopyRecord,
  known: CopyState | undefined,
  saved: SavedState | undefined,
): CopyState {
  const origin = originOf(record);
  if (known?.origin === origin) {
    // With the same revision, the engine is ahead if the disk was full or not mounted.
    return saved === undefined || saved.revision === known.revision ? known : followDisk(known, saved);
  }
  const { committed, transferId, copyId, dataId = copyId } = record;
  const fresh = { origin, writer: newWriter(), hadData: false, revision: (saved ?? known)?.revision };
  if (committed !== undefined && committed.transferId === transferId) {
    return { ...fresh, lineage: committed.lineage, writer: committed.writer };
  }
  return saved !== undefined && known === undefined && transferId === undefined
    ? { ...fresh, lineage: saved.lineage, hadData: saved.hadData }
    : { ...fresh, lineage: newLineage(dataId, fresh.writer) };
}

/** The disk was rolled back or used elsewhere. A new writer ID keeps new writes from repeating lost generations. */
function followDisk(known: CopyState, { lineage, hadData, revision }: SavedState): CopyState {
  const { dataId, epoch, stale } = known.lineage;
  const staysStale = stale !== undefined && dataId === lineage.dataId && epoch >= lineage.epoch;
  return {
    ...known,
    lineage: staysStale ? { ...lineage, epoch, stale } : lineage,
    writer: newWriter(),
    hadData,
    revision,
  };
}

/** Applies an inspection of the files. `facts` is null if their directory is absent. */
export function observeFiles(
  state: CopyState,
  facts: PathFacts | null,
  { hasWriter, mustExist }: { readonly hasWriter: boolean; readonly mustExist: boolean },
): CopyState {
  if (facts === null) {
    return state.hadData || mustExist
      ? { ...state, missing: 'absent' }
      : defined<CopyState>({ ...state, identity: undefined });
  }
  const { identity, hasData } = facts;
  const isEmptiedByWriter = hasWriter && state.missing === undefined && isDeepEqual(identity, state.identity);
  return hasData || !state.hadData || isEmptiedByWriter || identity.isNetwork
    ? defined<CopyState>({ ...state, identity, hadData: hasData, missing: undefined })
    : { ...state, missing: 'empty' };
}

export function describeMissing(name: string, { missing }: CopyState): string | undefined {
  const found = missing === 'empty' ? 'is empty' : 'does not exist';
  return (
    missing &&
    `the data of ${describeCopy(name)} is missing: its directory ${found}; mount its disk or restore a backup`
  );
}

export function describeStale(name: string, { lineage: { stale } }: CopyState): string | undefined {
  return (
    stale &&
    `the copy of ${describeCopy(name)} on this node is stale (${stale}); select a copy with "swarm volume use"`
  );
}
