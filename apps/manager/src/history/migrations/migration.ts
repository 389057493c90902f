import type { ComposeReader } from '@skep/controlplane/stacks';

import type { HistoryCipher } from '../history-cipher.ts';
import type { IndexedRecord } from '../record-rows.ts';

/** A change of the schema. The system catalog is its record. */
export interface SchemaMigration {
  /** Returns a row if the change was applied. */
  readonly probe: string;
  /** Must be atomic and idempotent, because several managers can run it at the same time. */
  readonly sql: string;
}

export interface MigrationContext {
  readonly cipher: HistoryCipher;
  readonly compose: Pick<ComposeReader, 'clean'>;
}

export type Row = Readonly<Record<string, unknown>>;

/** A pass over the rows of one table. */
export interface TablePass {
  readonly table: string;
  /** The primary key after `cluster_id`. */
  readonly key: readonly [string, string];
  /** The columns that the pass reads and writes. */
  readonly columns: readonly string[];
  /** An SQL condition for the rows that may need a conversion. */
  readonly filter: string;
  /** Rows per transaction. */
  readonly page: number;
  /** Whether the overwritten values must also be removed from the server's files. */
  readonly needsPurge: boolean;
  /** Returns undefined if the row needs no change. Must be idempotent, because a pass restarts after a crash. */
  readonly convert: (row: Row, context: MigrationContext) => Promise<Row | undefined> | Row | undefined;
}

type HistoryRecord = IndexedRecord['record'];

/** A change of the stored values of one cluster. */
export interface DataMigration {
  /** The name under which the database records the migration. It never changes. */
  readonly name: string;
  readonly passes: readonly TablePass[];
  /** Makes the same change to a record of a backup or of the Raft log, before it is written. */
  readonly convertRecord: (
    record: HistoryRecord,
    context: MigrationContext,
  ) => Promise<HistoryRecord> | HistoryRecord;
}

export const BY_LOG_POSITION = ['log_index', 'seq'] as const;
