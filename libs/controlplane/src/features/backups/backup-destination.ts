import type {
  BackupDestinationSpec,
  SavedHistory,
  SavedImage,
  SavedVolume,
  SkippedVolume,
} from '@skep/model';
import type { BackupDamage, BackupStatus, DestinationContents } from '@skep/orchestrator';

import type { CopyId } from './archive/archive-names.ts';
import type { PruneRequest } from './archive/archive-prune.ts';
import type { KnownBackup } from './archive/stored-backups.ts';
import type { VolumeSelection } from './archive/volume-selection.ts';

/** A state file that was read from the destination, decrypted and loaded. */
export interface VerifiedState {
  readonly rev: number;
  readonly createdAtMs: number;
  readonly sizeBytes: number;
  readonly sha256: string;
  /** Number of objects by kind. */
  readonly contents: Readonly<Record<string, number>>;
  readonly history?: SavedHistory;
}

/** An image to back up, with the ready nodes that have it. */
export interface ImageToSave {
  readonly name: string;
  readonly nodeIds: readonly string[];
}

/** All I/O of the backup loop, for one operation. The simulator has a fake of it. Methods throw SwarmError. */
export interface BackupDestination {
  /** A request has failed, so another destination may be able to store what this one lacks. */
  readonly hasFailed?: boolean;
  /** Writes the cluster state and its history, and verifies the stored file. */
  saveState(backup: string): Promise<VerifiedState>;
  /** A volume that cannot be saved has an `error` in the result. */
  saveVolumes(
    backup: string,
    selection: VolumeSelection,
    state: VerifiedState,
  ): Promise<{
    readonly volumes: readonly SavedVolume[];
    readonly skippedVolumes?: readonly SkippedVolume[];
    readonly hookError?: string | undefined;
  }>;
  saveImages(
    backup: string,
    images: readonly ImageToSave[],
    state: VerifiedState,
  ): Promise<readonly SavedImage[]>;
  /** Copies the files of a backup from another destination, and verifies them. */
  copyFrom(source: BackupDestinationSpec, backup: string): Promise<void>;
  /** Fails if the listing lacks an existing file of a `known` backup. */
  list(known?: readonly KnownBackup[]): Promise<DestinationContents>;
  readStatus(backup: string): Promise<BackupStatus | undefined>;
  writeStatus(status: BackupStatus): Promise<void>;
  /** The copies, in any backup, that need a file. */
  copiesUsing(file: string): Promise<readonly CopyId[]>;
  /**
   * Verifies a state file. `history` is what it should hold, if that is known.
   * @throws SwarmError `data_loss`, `not_found`, or `invalid_argument` for a wrong passphrase.
   */
  checkState(backup: string, history?: Pick<SavedHistory, 'records'>): Promise<VerifiedState>;
  /** Reads these copies as a restore does, and returns those that are damaged or missing. */
  checkCopies(
    backup: string,
    copies: { readonly volumes: readonly SavedVolume[]; readonly images: readonly SavedImage[] },
  ): Promise<BackupDamage[]>;
  /** Loads the images of a backup on a node. */
  restoreImages(backup: string, nodeId: string): Promise<void>;
  /** Returns the files of unlisted backups, which kept it from deleting packs. */
  prune(request: PruneRequest): Promise<readonly string[]>;
  /** Deletes the state file and then the status. */
  removeState(backup: string): Promise<void>;
}

export interface DestinationAccess {
  readonly place: BackupDestinationSpec;
  readonly passphrase: string;
  readonly signal: AbortSignal;
  /** Reports additional bytes, and the volume or image in progress. An operation without progress counts as hung. */
  readonly onProgress: (bytes: number, current?: string) => void;
}
