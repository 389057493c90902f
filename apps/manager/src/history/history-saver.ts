import { Inject, Injectable } from '@nestjs/common';

import type { ControlPlane } from '@skep/controlplane';
import { errorMessage, type Clock } from '@skep/kernel';
import type { SavedHistory } from '@skep/model';

import { CLOCK, CONTROL_PLANE, DATABASE } from '../core/tokens.ts';
import type { Database } from './database.ts';
import { historyCipherOf } from './encryption-policy.ts';
import { copyHistory } from './history-copy.ts';
import { storedRecords } from './stored-records.ts';

/** Some hundred thousand records. The copy is held in memory, as the state of the cluster is. */
const BYTES_MAX = 16 * 1024 * 1024;
/** Who asks for a backup waits for it. */
const COPY_MS = 15_000;

/** The history for a backup. */
interface HistoryForBackup {
  readonly file?: Uint8Array;
  /** Absent: this manager keeps none. */
  readonly saved?: SavedHistory;
}

/** Copies the history for backups, from the database of this manager. */
@Injectable()
export class HistorySaver {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(DATABASE) private readonly database: Database,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  /**
   * Never fails: a backup without history is better than none, and says why. Call it before the state is saved, which has the
   * records that the database has not yet.
   */
  async copy(): Promise<HistoryForBackup> {
    if (this.database.state === 'off') {
      return {};
    }
    const { clusterId } = this.controlPlane.status();
    const endMs = this.clock.monotonicMs() + COPY_MS;
    const limits = { bytesMax: BYTES_MAX, isLate: () => this.clock.monotonicMs() > endMs };
    try {
      const { file, records, sinceMs, isWhole } = await this.database.transaction((tx) =>
        copyHistory(storedRecords(tx, clusterId, historyCipherOf(this.controlPlane)), limits),
      );
      const about = {
        ...(sinceMs === undefined ? {} : { sinceMs }),
        ...(isWhole ? {} : { isCut: true }),
      };
      return { file, saved: { records, ...about } };
    } catch (error) {
      return { saved: { records: 0, error: errorMessage(error) } };
    }
  }
}
