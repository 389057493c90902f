import { Inject, Injectable } from '@nestjs/common';

import type { ControlPlane } from '@skep/controlplane';
import { defined, errorMessage, type Clock } from '@skep/kernel';
import type { SavedHistory } from '@skep/model';

import { CLOCK, UNFILTERED_CONTROL_PLANE, DATABASE } from '../core/tokens.ts';
import { historyCipherOf } from './cluster-cipher.ts';
import type { Database } from './database.ts';
import { copyHistory } from './history-copy.ts';
import { storedRecords } from './stored-records.ts';

/** Enough for several hundred thousand records. The copy is held in memory, like the cluster state. */
const BYTES_MAX = 16 * 1024 * 1024;
/** The backup request waits for the copy. */
const COPY_MS = 15_000;

interface HistoryForBackup {
  readonly file?: Uint8Array;
  /** Absent if this manager has no history database. */
  readonly saved?: SavedHistory;
}

/** Copies the history from this manager's database for backups. */
@Injectable()
export class HistorySaver {
  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(DATABASE) private readonly database: Database,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  /**
   * Never throws: on failure the backup has no history and records the reason. Call it before saving the state, which
   * holds the records that are not yet in the database.
   */
  async copy(): Promise<HistoryForBackup> {
    if (this.database.state === 'off') {
      return {};
    }
    const { clusterId } = this.controlPlane.status();
    const deadlineMs = this.clock.monotonicMs() + COPY_MS;
    const limits = { bytesMax: BYTES_MAX, isLate: () => this.clock.monotonicMs() > deadlineMs };
    try {
      const { file, records, sinceMs, isComplete } = await this.database.transaction((tx) =>
        copyHistory(storedRecords(tx, clusterId, historyCipherOf(this.controlPlane)), limits),
      );
      return { file, saved: defined({ records, sinceMs, isCut: isComplete ? undefined : true }) };
    } catch (error) {
      return { saved: { records: 0, error: errorMessage(error) } };
    }
  }
}
