import { ComposeReader } from '@skep/controlplane/stacks';
import { processTimers, sleep } from '@skep/io/timers';
import type { Subscription } from '@skep/store';
import type { Logger } from 'pino';

import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, errorMessage, every, isSwarmError } from '@skep/kernel';
import type { HistoryEntry } from '@skep/model';

import { drain } from '../core/watch.ts';
import type { Database } from './database.ts';
import type { HistoryEncryption } from './encryption-policy.ts';
import { cleanRevisions, type Clean } from './old-revisions.ts';
import { purgePlaintext } from './plaintext-purge.ts';
import { toStatements, type IndexedRecord } from './record-rows.ts';
import { RestoredHistory } from './restored-history.ts';
import { rewindHistory } from './rewind-history.ts';
import { RowConverter } from './row-converter.ts';
import { sql, type Statement } from './sql.ts';

/** Records written in one transaction. */
const BATCH_MAX = 500;
const RETRY_MS = 2000;
const CATCH_UP_MS = 15_000;
/** The encryption policy can change without a history record. */
const POLICY_CHECK_MS = 5000;
/** A purge rewrites whole tables, so a failed one is not retried sooner. */
const PURGE_RETRY_MS = 10 * 60_000;

export interface ProjectorOptions {
  readonly source: Pick<ControlPlane, 'historyAfter' | 'watch'>;
  readonly database: Database;
  readonly clusterId: () => string;
  readonly encryption: () => HistoryEncryption;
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
  /** The pass over the existing rows for the policy `key`; `converter` is absent when it is complete. */
  #conversion: { readonly key: string; converter: RowConverter | undefined } | undefined;
  #stopPolicyChecks: (() => void) | undefined;
  #purgeAtMs: number | undefined;
  #purging: Promise<void> | undefined;
  #encrypting: Promise<void> | undefined;
  #isCleaned = false;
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
    const { restoredIn, database, clusterId, encryption, logger } = options;
    this.#restored =
      restoredIn === undefined
        ? undefined
        : new RestoredHistory(restoredIn, {
            rewind: (logIndex) => rewindHistory(database, clusterId(), logIndex),
            write: async (records) => {
              // A backup that an older version took of an encrypted database holds ciphertext.
              const { cipher } = encryption();
              const plain = records.map((one) => ({ ...one, record: cipher.decrypt(one.record) }));
              await database.write(this.#toStatements(await this.#withoutSecrets(plain)));
            },
            cipher: () => encryption().cipher,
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
    this.#stopPolicyChecks = every(processTimers, POLICY_CHECK_MS, () => {
      this.#checkPolicy();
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
        this.wake();
      }
    });
    this.wake();
  }

  async stop(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#stopPolicyChecks?.();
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
        await this.#cleanOnce();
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
      const isConverting = await this.#convertSome();
      count = (await this.projectBatch()) + (restored ?? 0) + Number(isConverting);
    } while (count > 0 && !this.#isClosed);
  }

  /** Converts one page of the rows that do not match the policy. Returns whether more may remain. */
  async #convertSome(): Promise<boolean> {
    const { database, clusterId } = this.#options;
    const encryption = this.#options.encryption();
    const key = policyKey(encryption);
    if (this.#conversion?.key !== key) {
      this.#conversion = { key, converter: new RowConverter(database, clusterId(), encryption) };
    }
    const conversion = this.#conversion;
    if (conversion.converter === undefined) {
      return false;
    }
    if (await conversion.converter.step()) {
      return true;
    }
    conversion.converter = undefined;
    this.#purgeAtMs = 0;
    this.#purgeIfDue();
    return false;
  }

  #checkPolicy(): void {
    if (this.#conversion !== undefined && this.#conversion.key !== policyKey(this.#options.encryption())) {
      this.wake();
    }
    this.#purgeIfDue();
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

  #toStatements(records: readonly IndexedRecord[]): Statement[] {
    return toStatements(this.#options.clusterId(), records, this.#options.encryption());
  }

  async #cleanOnce(): Promise<void> {
    if (!this.#isCleaned) {
      const { database, clusterId, logger } = this.#options;
      await cleanRevisions(database, { clusterId: clusterId(), clean: this.#clean, logger });
      this.#isCleaned = true;
    }
  }

  readonly #clean: Clean = async (source, variables) => {
    try {
      return await this.#reader.clean(source, variables);
    } catch (error: unknown) {
      if (isSwarmError(error, 'too_large')) {
        return { source: '# this Compose file was too large to parse and was not stored\n', variables: {} };
      }
      throw error;
    }
  };

  /** The log may still hold compose files that earlier versions recorded with their secrets. */
  async #withoutSecrets(entries: readonly IndexedRecord[]): Promise<IndexedRecord[]> {
    const clean: IndexedRecord[] = [];
    for (const entry of entries) {
      const { record } = entry;
      if (record.type === 'stackRevision' && record.source !== '') {
        const { source, variables } = await this.#clean(record.source, record.variables ?? {});
        clean.push({ ...entry, record: { ...record, source, ...(record.variables && { variables }) } });
      } else {
        clean.push(entry);
      }
    }
    return clean;
  }

  /** Writes the next records after the cursor and returns their number. */
  async projectBatch(): Promise<number> {
    const { source, database } = this.#options;
    const clusterId = this.#options.clusterId();
    const [cursor] = await database.rows<{ readonly log_index: string }>(
      sql`SELECT log_index::text FROM projection_cursor WHERE cluster_id = ${clusterId}`,
    );
    const doneIndex = Number(cursor?.log_index ?? 0);
    const entries = await this.#withoutSecrets(
      completeEntries(source.historyAfter(doneIndex, BATCH_MAX + 1)),
    );
    const last = entries.at(-1);
    if (last === undefined) {
      this.#projectedIndex = doneIndex;
      return 0;
    }
    await database.write([...this.#toStatements(entries), moveCursor(clusterId, last)]);
    this.#projectedIndex = last.logIndex;
    return entries.length;
  }
}

function policyKey({ isEncrypted, hasOlderWriter }: HistoryEncryption): string {
  return `${String(isEncrypted)}/${String(hasOlderWriter)}`;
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
