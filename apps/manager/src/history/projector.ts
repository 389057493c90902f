import type { Logger } from 'pino';

import type { Subscription } from '@skep/controlplane';
import { errorMessage, isSwarmError } from '@skep/kernel';
import type { HistoryEntry } from '@skep/model';

import { ComposeReader } from '../stacks/compose-reader.ts';
import type { Database } from './database.ts';
import { cleanRevisions, type Clean } from './old-revisions.ts';
import { putAside } from './put-aside.ts';
import { toStatements } from './record-rows.ts';
import { RestoredHistory } from './restored-history.ts';
import { sql, type Statement } from './sql.ts';

/** Records written in one transaction. */
const BATCH_MAX = 500;
const RETRY_MS = 2000;

/** What the projector needs of the control plane. */
export interface HistorySource {
  historyAfter(afterIndex: number, limit?: number): readonly HistoryEntry[];
  watch(options: { readonly onReady: () => void }): Subscription;
}

export interface ProjectorOptions {
  readonly source: HistorySource;
  readonly database: Database;
  readonly clusterId: () => string;
  readonly logger: Logger;
  /** Where the history of a backup waits after a restore. */
  readonly restoredIn?: string;
}

/**
 * Writes the history records of the Raft log into the database. The cursor moves in the same transaction as the rows,
 * and a row's key is its place in the log, so that each record is there exactly once however often the projector, the
 * manager or the database is killed, and however many managers share the database. After an outage it goes on where it
 * was, as far back as the store still keeps the records.
 */
export class Projector {
  readonly #options: ProjectorOptions;
  readonly #reader: ComposeReader;
  readonly #restored: RestoredHistory | undefined;
  #isCleaned = false;
  #isClosed = false;
  #isRunning = false;
  #isWanted = false;
  #timer: NodeJS.Timeout | undefined;
  #projectedIndex = 0;
  #subscription: Subscription | undefined;
  #stopListening: (() => void) | undefined;

  constructor(options: ProjectorOptions) {
    this.#options = options;
    this.#reader = new ComposeReader(options.logger);
    const { restoredIn, database, clusterId, logger } = options;
    this.#restored =
      restoredIn === undefined
        ? undefined
        : new RestoredHistory(restoredIn, {
            makeRoom: (logIndex) => putAside(database, clusterId(), logIndex),
            write: async (records) => {
              this.#isCleaned = false;
              await database.write(toStatements(clusterId(), records));
            },
            logger,
          });
  }

  /** Last log index whose records are in the database. */
  get projectedIndex(): number {
    return this.#projectedIndex;
  }

  start(): void {
    this.#subscription = this.#options.source.watch({
      onReady: () => {
        this.#look();
      },
    });
    this.#look();
    this.#stopListening = this.#options.database.onChange((isUp) => {
      if (isUp) {
        this.wake();
      }
    });
    this.wake();
  }

  async stop(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#subscription?.close();
    this.#stopListening?.();
    await this.#reader.onApplicationShutdown();
    while (this.#isRunning) {
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  }

  /** Projects what is new, soon. */
  wake(): void {
    this.#isWanted = true;
    if (!this.#isRunning && !this.#isClosed && this.#options.database.reason === undefined) {
      this.#isRunning = true;
      void this.#run().finally(() => {
        this.#isRunning = false;
        if (this.#isWanted && this.#timer === undefined) {
          this.wake();
        }
      });
    }
  }

  /** Most entries tell nothing: only those with history are worth a query. */
  #look(): void {
    for (;;) {
      const result = this.#subscription?.poll();
      if (result === undefined || (result.type === 'entries' && result.entries.length === 0)) {
        return;
      }
      if (result.type === 'resync' || result.entries.some(({ history }) => history.length > 0)) {
        this.wake();
      }
    }
  }

  async #run(): Promise<void> {
    const { logger } = this.#options;
    while (this.#isWanted && !this.#isClosed) {
      this.#isWanted = false;
      try {
        await this.#cleanOnce();
        await this.#projectAll();
        await this.#cleanOnce();
      } catch (error: unknown) {
        logger.warn({ reason: errorMessage(error) }, 'history not projected');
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
      // What is new does not wait until all that is old is back.
      const restored = await this.#restored?.step();
      count = (await this.projectBatch()) + (restored ?? 0);
    } while (count > 0 && !this.#isClosed);
  }

  async #cleanOnce(): Promise<void> {
    if (!this.#isCleaned) {
      const { database, logger } = this.#options;
      await cleanRevisions(database, { clean: this.#clean, logger });
      this.#isCleaned = true;
    }
  }

  readonly #clean: Clean = async (source, variables) => {
    try {
      return await this.#reader.clean(source, variables);
    } catch (error: unknown) {
      if (isSwarmError(error, 'too_large')) {
        return { source: '# this text was too large to be read, and is not kept\n', variables: {} };
      }
      throw error;
    }
  };

  /** The log may still hold texts as earlier versions recorded them. */
  async #withoutSecrets(entries: readonly HistoryEntry[]): Promise<HistoryEntry[]> {
    const clean: HistoryEntry[] = [];
    for (const entry of entries) {
      const { record } = entry;
      clean.push(
        record.type === 'stackRevision' && record.source !== ''
          ? { ...entry, record: { ...record, ...(await this.#clean(record.source, record.variables ?? {})) } }
          : entry,
      );
    }
    return clean;
  }

  /** Writes the next records after the cursor; answers how many there were. */
  async projectBatch(): Promise<number> {
    const { source, database } = this.#options;
    const clusterId = this.#options.clusterId();
    const [cursor] = await database.rows<{ readonly log_index: string }>(
      sql`SELECT log_index::text FROM projection_cursor WHERE cluster_id = ${clusterId}`,
    );
    const doneIndex = Number(cursor?.log_index ?? 0);
    const entries = await this.#withoutSecrets(wholeEntries(source.historyAfter(doneIndex, BATCH_MAX + 1)));
    const last = entries.at(-1);
    if (last === undefined) {
      this.#projectedIndex = doneIndex;
      return 0;
    }
    await database.write([...toStatements(clusterId, entries), moveCursor(clusterId, last)]);
    this.#projectedIndex = last.logIndex;
    return entries.length;
  }
}

/** Cuts a full batch at the end of a log entry, so that the cursor can be a log index. */
function wholeEntries(entries: readonly HistoryEntry[]): readonly HistoryEntry[] {
  if (entries.length <= BATCH_MAX) {
    return entries;
  }
  const cut = entries.at(-1)?.logIndex;
  const whole = entries.filter(({ logIndex }) => logIndex !== cut);
  return whole.length > 0 ? whole : entries;
}

/** The cursor never goes back, even when a slower manager shares the database. */
function moveCursor(clusterId: string, last: HistoryEntry): Statement {
  return sql`
    INSERT INTO projection_cursor (cluster_id, log_index, seq, updated_at)
    VALUES (${clusterId}, ${last.logIndex}, ${last.seq}, now())
    ON CONFLICT (cluster_id) DO UPDATE SET
      log_index = EXCLUDED.log_index, seq = EXCLUDED.seq, updated_at = now()
    WHERE projection_cursor.log_index < EXCLUDED.log_index`;
}
