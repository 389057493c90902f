import { ComposeReader } from '@skep/controlplane/stacks';
import { processTimers, sleep } from '@skep/io/timers';
import type { Subscription } from '@skep/store';
import type { Logger } from 'pino';

import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, errorMessage, every, isSwarmError } from '@skep/kernel';
import type { HistoryEntry } from '@skep/model';

import { drain } from '../core/watch.ts';
import type { Database } from './database.ts';
import type { HistoryCipher } from './history-cipher.ts';
import { migrateRecords, migrateRows } from './migrations/data-migrations.ts';
import type { MigrationContext } from './migrations/migration.ts';
import { purgePlaintext } from './plaintext-purge.ts';
import { toStatements, type IndexedRecord } from './record-rows.ts';
import { RestoredHistory } from './restored-history.ts';
import { rewindHistory } from './rewind-history.ts';
import { sql, type Statement } from './sql.ts';

/** Records written in one transaction. */
const BATCH_MAX = 500;
const RETRY_MS = 2000;
const CATCH_UP_MS = 15_000;
const PURGE_CHECK_MS = 5000;
/** A purge rewrites whole tables, so a failed one is not retried sooner. */
const PURGE_RETRY_MS = 10 * 60_000;

export interface ProjectorOptions {
  readonly source: Pick<ControlPlane, 'historyAfter' | 'watch'>;
  readonly database: Database;
  readonly clusterId: () => string;
  readonly cipher: () => HistoryCipher;
  readonly logger: Logger;
  /** The directory that holds a restored backup's history until it is imported. */
  readonly restoredIn?: string;
}

/**
 * Projects the history records of the Raft log into the database. The cursor advances in the same transaction as the
 * rows, and rows are keyed by log position. Each record is therefore stored exactly once, despite crashes and however
 * many managers share the database. After an outage it resumes from the cursor, as far as the store still retains the
 * records.
 */
export class Projector {
  readonly #options: ProjectorOptions;
  readonly #reader: ComposeReader;
  readonly #restored: RestoredHistory | undefined;
  readonly #stopping = new AbortController();
  /** The data migrations of this connection. Undefined until they start, and after a failure. */
  #migrations: ReturnType<typeof migrateRows> | 'done' | undefined;
  #stopPurgeChecks: (() => void) | undefined;
  #purgeAtMs: number | undefined;
  #purging: Promise<void> | undefined;
  #encrypting: Promise<void> | undefined;
  #isClosed = false;
  #isRunning = false;
  #isPending = false;
  #timer: NodeJS.Timeout | undefined;
  #projectedIndex = 0;
  #subscription: Subscription | undefined;
  #stopListening: (() => void) | undefined;

  constructor(options: ProjectorOptions) {
    this.#options = options;
    this.#reader = new ComposeReader(options.logger);
    const { restoredIn, database, clusterId, cipher, logger } = options;
    this.#restored =
      restoredIn === undefined
        ? undefined
        : new RestoredHistory(restoredIn, {
            rewind: (logIndex) => rewindHistory(database, clusterId(), logIndex),
            write: async (records) => database.write(await this.#toStatements(records)),
            cipher,
            logger,
          });
  }

  /** Last log index whose records are in the database. */
  get projectedIndex(): number {
    return this.#projectedIndex;
  }

  /** Waits until the records up to a log index are in the database. @throws SwarmError `unavailable`. */
  async catchUp(logIndex: number): Promise<void> {
    const deadlineMs = performance.now() + CATCH_UP_MS;
    // The rows of a restored backup arrive after newer ones.
    while (this.#projectedIndex < logIndex || this.#restored?.isDone === false) {
      const { reason } = this.#options.database;
      if (reason !== undefined || performance.now() > deadlineMs) {
        throw new SwarmError(
          'unavailable',
          reason ?? 'the history database is still catching up; try again later',
        );
      }
      await sleep(20);
    }
  }

  start(): void {
    this.#stopPurgeChecks = every(processTimers, PURGE_CHECK_MS, () => {
      this.#purgeIfDue();
    });
    // This also runs without a database, or the file would stay in plaintext until there is one.
    this.#encrypting = this.#restored?.encrypt().catch((error: unknown) => {
      this.#options.logger.warn(
        { reason: errorMessage(error) },
        'failed to encrypt the history restored from the backup',
      );
    });
    this.#subscription = this.#options.source.watch({
      onReady: () => {
        this.#poll();
      },
    });
    this.#poll();
    this.#stopListening = this.#options.database.onChange((isUp) => {
      if (isUp) {
        // The database may have been replaced, for example from a dump.
        this.#migrations = undefined;
        this.wake();
      }
    });
    this.wake();
  }

  async stop(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#stopPurgeChecks?.();
    this.#stopping.abort();
    this.#subscription?.close();
    this.#stopListening?.();
    await this.#reader.close();
    while (this.#isRunning) {
      await sleep(5);
    }
    await Promise.all([this.#encrypting, this.#purging]);
  }

  wake(): void {
    this.#isPending = true;
    if (!this.#isRunning && !this.#isClosed && this.#options.database.reason === undefined) {
      this.#isRunning = true;
      void this.#run().finally(() => {
        this.#isRunning = false;
        if (this.#isPending && this.#timer === undefined) {
          this.wake();
        }
      });
    }
  }

  /** Drains the subscription. Most entries have no history records and need no query. */
  #poll(): void {
    for (const result of drain(this.#subscription)) {
      if (result.type === 'resync' || result.entries.some(({ history }) => history.length > 0)) {
        this.wake();
      }
    }
  }

  async #run(): Promise<void> {
    const { logger } = this.#options;
    while (this.#isPending && !this.#isClosed) {
      this.#isPending = false;
      try {
        await this.#encrypting;
        await this.#projectAll();
      } catch (error: unknown) {
        logger.warn({ reason: errorMessage(error) }, 'failed to write to the history database');
        clearTimeout(this.#timer);
        this.#timer = setTimeout(() => {
          this.#timer = undefined;
          this.wake();
        }, RETRY_MS);
        return;
      }
    }
  }

  async #projectAll(): Promise<void> {
    let count: number;
    do {
      // Interleave the steps, so that new records do not wait for a restore to finish.
      const restored = await this.#restored?.step();
      const isMigrating = await this.#migrateSome();
      count = (await this.projectBatch()) + (restored ?? 0) + Number(isMigrating);
    } while (count > 0 && !this.#isClosed);
  }

  /** Migrates one page of rows. Returns whether more may remain. */
  async #migrateSome(): Promise<boolean> {
    const { database, clusterId } = this.#options;
    const migrations = (this.#migrations ??= migrateRows(database, clusterId(), this.#migrationContext()));
    if (migrations === 'done') {
      return false;
    }
    const { done = false } = await migrations.next().catch((error: unknown) => {
      this.#migrations = undefined;
      throw error;
    });
    if (done && this.#migrations === migrations) {
      this.#migrations = 'done';
      this.#purgeAtMs = 0;
      this.#purgeIfDue();
    }
    return this.#migrations !== 'done';
  }

  /** Runs concurrently with the projection, because it waits for open transactions. */
  #purgeIfDue(): void {
    if (this.#purging !== undefined || this.#purgeAtMs === undefined || performance.now() < this.#purgeAtMs) {
      return;
    }
    const { database, clusterId, logger } = this.#options;
    this.#purgeAtMs = undefined;
    this.#purging = purgePlaintext(database, clusterId(), { logger, signal: this.#stopping.signal })
      .catch((error: unknown) => {
        this.#purgeAtMs =
          performance.now() + (isSwarmError(error, 'unavailable') ? RETRY_MS : PURGE_RETRY_MS);
        if (!this.#isClosed) {
          logger.warn(
            { reason: errorMessage(error) },
            'failed to remove plaintext from the history database',
          );
        }
      })
      .finally(() => {
        this.#purging = undefined;
      });
  }

  #migrationContext(): MigrationContext {
    return { cipher: this.#options.cipher(), compose: this.#reader };
  }

  async #toStatements(records: readonly IndexedRecord[]): Promise<Statement[]> {
    const context = this.#migrationContext();
    return toStatements(this.#options.clusterId(), await migrateRecords(records, context), context.cipher);
  }

  /** Writes the next records after the cursor and returns their number. */
  async projectBatch(): Promise<number> {
    const { source, database } = this.#options;
    const clusterId = this.#options.clusterId();
    const [cursor] = await database.rows<{ readonly log_index: string }>(
      sql`SELECT log_index::text FROM projection_cursor WHERE cluster_id = ${clusterId}`,
    );
    const doneIndex = Number(cursor?.log_index ?? 0);
    const entries = completeEntries(source.historyAfter(doneIndex, BATCH_MAX + 1));
    const last = entries.at(-1);
    if (last === undefined) {
      this.#projectedIndex = doneIndex;
      return 0;
    }
    await database.write([...(await this.#toStatements(entries)), moveCursor(clusterId, last)]);
    this.#projectedIndex = last.logIndex;
    return entries.length;
  }
}

/** Cuts a full batch at the end of a log entry, so that the cursor can be a log index. */
function completeEntries(entries: readonly HistoryEntry[]): readonly HistoryEntry[] {
  if (entries.length <= BATCH_MAX) {
    return entries;
  }
  const cut = entries.at(-1)?.logIndex;
  const complete = entries.filter(({ logIndex }) => logIndex !== cut);
  return complete.length > 0 ? complete : entries;
}

/** The cursor never moves backwards, even if a slower manager shares the database. */
function moveCursor(clusterId: string, last: IndexedRecord): Statement {
  return sql`
    INSERT INTO projection_cursor (cluster_id, log_index, seq, updated_at)
    VALUES (${clusterId}, ${last.logIndex}, ${last.seq}, now())
    ON CONFLICT (cluster_id) DO UPDATE SET
      log_index = EXCLUDED.log_index, seq = EXCLUDED.seq, updated_at = now()
    WHERE projection_cursor.log_index < EXCLUDED.log_index`;
}
