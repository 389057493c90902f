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
  /** Makes room in the database for what comes after a log index, see `rewindHistory`. */
  readonly makeRoom: (logIndex: number) => Promise<void>;
  /** One that is there already must stay. */
  readonly write: (records: readonly IndexedRecord[]) => Promise<void>;
  readonly cipher: () => HistoryCipher;
  readonly logger: Logger;
}

interface Reading {
  readonly records: ReturnType<typeof readHistory>;
  /** Written so far. */
  count: number;
}

/**
 * The history of the backup that this cluster was restored from, on its way into the database. It waits on disk until all of it is
 * there: after a crash or an outage it is written from its beginning again.
 */
export class RestoredHistory {
  readonly #files: Files;
  readonly #ports: RestoredHistoryPorts;
  #reading: Reading | undefined;
  #isDone = false;

  constructor(folder: string, ports: RestoredHistoryPorts) {
    this.#files = filesIn(folder);
    this.#ports = ports;
  }

  /** Puts it on disk before the cluster begins anew at `logIndex`, in place of that of an attempt before. */
  static async keep(folder: string, logIndex: number, history?: Uint8Array): Promise<void> {
    const files = filesIn(folder);
    forget(files);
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
   * Writes some of it; answers how many records it has read, 0 when nothing is left. The first call makes room, so it must come
   * before anything new is written.
   */
  async step(): Promise<number> {
    if (this.#isDone) {
      return 0;
    }
    await this.encrypt();
    const { begun, settled, encrypted } = this.#files;
    const logIndex = Number(readIfThere(begun) ?? readIfThere(settled) ?? Number.NaN);
    if (existsSync(begun)) {
      await this.#ports.makeRoom(logIndex);
      renameSync(begun, settled);
    }
    if (Number.isNaN(logIndex) || !existsSync(encrypted)) {
      this.#end();
      return 0;
    }
    try {
      this.#reading ??= {
        records: readHistory(
          Readable.from([this.#ports.cipher().decryptBytes(readFileSync(encrypted), LABEL)]),
        ),
        count: 0,
      };
      return await this.#writeSome(this.#reading, logIndex);
    } catch (error) {
      this.#reading = undefined;
      if (!isSwarmError(error, 'data_loss')) {
        throw error;
      }
      this.#ports.logger.error({ err: error }, 'failed to restore the rest of the history from the backup');
      this.#end();
      return 0;
    }
  }

  async #writeSome(reading: Reading, logIndex: number): Promise<number> {
    const found: (IndexedRecord | undefined)[] = [];
    while (found.length < BATCH_MAX) {
      const next = await reading.records.next();
      if (next.done === true) {
        break;
      }
      found.push(next.value);
    }
    // The state of a manager that was cut off may be older than a database that it shares.
    const records = found.filter((record) => record !== undefined && record.logIndex <= logIndex);
    if (records.length > 0) {
      await this.#ports.write(records as IndexedRecord[]);
      reading.count += records.length;
    }
    if (found.length < BATCH_MAX) {
      this.#ports.logger.info({ records: reading.count }, 'restored the history from the backup');
      this.#end();
    }
    return found.length;
  }

  #end(): void {
    forget(this.#files);
    this.#isDone = true;
  }
}

interface Files {
  readonly history: string;
  readonly encrypted: string;
  /** Has the log index until there is room in the database, */
  readonly begun: string;
  /** and this one from then on. */
  readonly settled: string;
}

function filesIn(folder: string): Files {
  const [history = '', encrypted = '', begun = '', settled = ''] = [
    'zst',
    'encrypted',
    'begun',
    'settled',
  ].map((end) => join(folder, `restored-history.${end}`));
  return { history, encrypted, begun, settled };
}

/** The history last: without its index it is nothing. */
function forget({ history, encrypted, begun, settled }: Files): void {
  for (const path of [begun, settled, history, encrypted]) {
    rmSync(path, { force: true });
  }
}

function readIfThere(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, 'utf8') : undefined;
}
