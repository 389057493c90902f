import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';

import { streamFileDurably } from '@skep/controlplane';
import { isSwarmError } from '@skep/kernel';
import type { Logger } from 'pino';

import type { HistoryCipher } from './history-cipher.ts';
import { readHistory } from './history-copy.ts';
import type { IndexedRecord } from './record-rows.ts';

/** Records written in one transaction. */
const BATCH_MAX = 500;
const LABEL = 'restored backup';

interface RestoredHistoryPorts {
  /** Frees the log indexes after `logIndex` in the database. See `rewindHistory`. */
  readonly rewind: (logIndex: number) => Promise<void>;
  /** Must not overwrite existing records. */
  readonly write: (records: readonly IndexedRecord[]) => Promise<void>;
  readonly cipher: () => HistoryCipher;
  readonly logger: Logger;
}

interface ImportProgress {
  readonly records: ReturnType<typeof readHistory>;
  /** The number of records written so far. */
  count: number;
}

/**
 * Imports the history of a restored backup into the database. The file stays on disk until the import is complete, so
 * the import restarts from the beginning after a crash or an outage.
 */
export class RestoredHistory {
  readonly #files: Files;
  readonly #ports: RestoredHistoryPorts;
  #progress: ImportProgress | undefined;
  #isDone = false;

  constructor(folder: string, ports: RestoredHistoryPorts) {
    this.#files = filesIn(folder);
    this.#ports = ports;
  }

  get isDone(): boolean {
    return this.#isDone;
  }

  /**
   * Stores the history on disk, replacing that of an earlier attempt. Call it before the cluster restarts at
   * `logIndex`.
   */
  static async stage(folder: string, logIndex: number, history?: Uint8Array): Promise<void> {
    const files = filesIn(folder);
    removeFiles(files);
    if (history !== undefined) {
      await streamFileDurably(files.history, [history]);
    }
    await streamFileDurably(files.begun, [Buffer.from(String(logIndex))]);
  }

  /** Replaces the plaintext file by an encrypted one. The key is known only after the cluster's state is restored. */
  async encrypt(): Promise<void> {
    const { history, encrypted } = this.#files;
    if (existsSync(history)) {
      await streamFileDurably(encrypted, [this.#ports.cipher().encryptBytes(readFileSync(history), LABEL)]);
      rmSync(history);
    }
  }

  /**
   * Imports one batch. Returns the number of records read, or 0 when done. The first call rewinds the database, so it
   * must precede any new write.
   */
  async step(): Promise<number> {
    if (this.#isDone) {
      return 0;
    }
    await this.encrypt();
    const { begun, settled, encrypted } = this.#files;
    const logIndex = Number(readIfExists(begun) ?? readIfExists(settled) ?? Number.NaN);
    if (existsSync(begun)) {
      await this.#ports.rewind(logIndex);
      renameSync(begun, settled);
    }
    if (Number.isNaN(logIndex) || !existsSync(encrypted)) {
      this.#end();
      return 0;
    }
    try {
      this.#progress ??= {
        records: readHistory(
          Readable.from([this.#ports.cipher().decryptBytes(readFileSync(encrypted), LABEL)]),
        ),
        count: 0,
      };
      return await this.#writeBatch(this.#progress, logIndex);
    } catch (error) {
      this.#progress = undefined;
      if (!isSwarmError(error, 'data_loss')) {
        throw error;
      }
      this.#ports.logger.error({ err: error }, 'failed to restore the rest of the history from the backup');
      this.#end();
      return 0;
    }
  }

  async #writeBatch(progress: ImportProgress, logIndex: number): Promise<number> {
    const found: (IndexedRecord | undefined)[] = [];
    while (found.length < BATCH_MAX) {
      const next = await progress.records.next();
      if (next.done === true) {
        break;
      }
      found.push(next.value);
    }
    // The state of a partitioned manager may be older than a database that it shares.
    const records = found.filter((record) => record !== undefined && record.logIndex <= logIndex);
    if (records.length > 0) {
      await this.#ports.write(records as IndexedRecord[]);
      progress.count += records.length;
    }
    if (found.length < BATCH_MAX) {
      this.#ports.logger.info({ records: progress.count }, 'restored the history from the backup');
      this.#end();
    }
    return found.length;
  }

  #end(): void {
    removeFiles(this.#files);
    this.#isDone = true;
  }
}

interface Files {
  readonly history: string;
  readonly encrypted: string;
  /** Holds the log index until the database is rewound. */
  readonly begun: string;
  /** Holds the log index after the rewind. */
  readonly settled: string;
}

function filesIn(folder: string): Files {
  const file = (extension: string): string => join(folder, `restored-history.${extension}`);
  return {
    history: file('zst'),
    encrypted: file('encrypted'),
    begun: file('begun'),
    settled: file('settled'),
  };
}

/** Removes the index files first, because the history is ignored without them. */
function removeFiles({ history, encrypted, begun, settled }: Files): void {
  for (const path of [begun, settled, history, encrypted]) {
    rmSync(path, { force: true });
  }
}

function readIfExists(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, 'utf8') : undefined;
}
