import type { Clock, Timers } from '@skep/kernel';
import type { BackupPlan, BackupRecord, DrilledVolume } from '@skep/model';
import type { AppliedEntry, ReadTx } from '@skep/store';

import type { LoopLog } from '../../consensus/leadership/controller.ts';
import type { ChangesState, EventDraft } from '../../consensus/state/state-access.ts';
import type { ArchivedVolume } from './archive/archive-catalog.ts';
import type { BackupDestination, DestinationAccess, ImageToSave } from './backup-destination.ts';

export interface DrillOptions {
  /** Absent: the passphrase of the schedule. */
  readonly passphrase?: string | undefined;
  readonly signal: AbortSignal;
  /** Reports additional bytes, and the volume in progress. */
  readonly onProgress: (bytes: number, current?: string) => void;
}

export interface BackupLoopPorts extends ChangesState {
  readonly nodeId: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: LoopLog;
  readonly newId: () => string;
  /** Returns the function that unsubscribes. */
  onApplied(callback: (applied: AppliedEntry) => void): () => void;
  /** Rejects unless a quorum confirms that this manager still leads, and its state is current. Called before deletions. */
  confirmLeadership(): Promise<void>;
  open(access: DestinationAccess): BackupDestination;
  /**
   * Restores copies of one backup into scratch volumes, runs their check commands, and returns a result for each. It passes
   * the copies unchanged to `ClusterBackups.stage`, which marks any damage.
   */
  readonly drill?: (
    copies: readonly ArchivedVolume[],
    options: DrillOptions,
  ) => Promise<readonly DrilledVolume[]>;
  /** The images that services or their rollback need and no registry is known to hold. Absent: none. */
  readonly localImages?: (tx: ReadTx) => readonly ImageToSave[];
  /** Whether a file that this manager wrote is known to exist only on its host. */
  readonly isLocalFile?: (path: string) => Promise<boolean>;
  /** False while a new leader waits for nodes to report their images. That takes a few seconds at most. */
  readonly areImagesKnown?: () => boolean;
}

/** One operation of the loop on one destination of a plan. */
export interface BackupOperation {
  readonly ports: BackupLoopPorts;
  readonly plan: BackupPlan;
  /** The display name of the destination, as stored in records. */
  readonly place: string;
  readonly destination: BackupDestination;
  /** Aborts when leadership ends or the destination hangs. Nothing may be recorded or deleted after that. */
  readonly signal: AbortSignal;
  /** Serializes the changes of records and status files, which a restore makes outside the job queue. */
  readonly withStatusLock: <T>(change: () => Promise<T>) => Promise<T>;
}

/** An event about a backup. With `why`, it reports an error. */
export function backupEvent(action: string, name: string, message: string, why?: string): EventDraft {
  const about = { action, target: { kind: 'backup', name }, message };
  return why === undefined
    ? { ...about, severity: 'info' }
    : { ...about, severity: 'error', attributes: { why: why.slice(0, 1_000) } };
}

/** The records of the backups in a destination, without failed attempts. */
export function recordsIn(tx: ReadTx, place: string): BackupRecord[] {
  return tx.list('backup').filter((record) => record.place === place && record.rev !== undefined);
}

export const isRecovering = (tx: ReadTx): boolean => tx.cluster()?.recovery !== undefined;
