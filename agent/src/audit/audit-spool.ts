import { randomBytes } from 'node:crypto';

import type { Logger } from 'pino';

import { backoffMs, defined, errorMessage, tryParseJson, type Timers } from '@skep/kernel';
import { SOCKET_AUDIT_BATCH_MAX, SOCKET_AUDIT_TEXT_MAX, SocketRequest } from '@skep/wire';

import { StateDatabase, type StateWrite } from '../process/state-database.ts';

const SCHEMA =
  'CREATE TABLE IF NOT EXISTS request (id TEXT PRIMARY KEY, nodeId TEXT NOT NULL, value TEXT NOT NULL);';
const SPOOL_MAX = 10_000;
/** Requests are collected for this long, so that a busy host causes one Raft entry per second. */
const BATCH_DELAY_MS = 1000;
const RETRY = { baseMs: 1000, maxMs: 15_000 };

export type AuditedRequest = Omit<SocketRequest, 'id' | 'atMs' | 'droppedAfter'>;

interface SpoolOptions {
  readonly path: string;
  /** Returns undefined while the host is in no cluster. */
  readonly nodeId: () => string | undefined;
  readonly send: (requests: SocketRequest[]) => Promise<unknown>;
  readonly timers: Timers;
  readonly log: Pick<Logger, 'warn' | 'info'>;
  readonly capacity?: number;
}

/**
 * Keeps the audit entries of the local sockets on disk until the leader has committed them. Recording never throws,
 * and never waits for the network or for fsync.
 */
export class AuditSpool {
  readonly #options: SpoolOptions;
  readonly #database: StateDatabase;
  #entries: { readonly nodeId: string; readonly request: SocketRequest }[];
  #cancelTimer: (() => void) | undefined;
  #sending: Promise<void> | undefined;
  #failures = 0;
  #isClosed = false;

  constructor(options: SpoolOptions) {
    this.#options = options;
    this.#database = new StateDatabase(options.path, { schema: SCHEMA, log: options.log });
    this.#entries = this.#database.read('SELECT nodeId, value FROM request ORDER BY rowid').flatMap((row) => {
      const { data } = SocketRequest.safeParse(tryParseJson(String(row['value'])));
      return data === undefined ? [] : [{ nodeId: String(row['nodeId']), request: data }];
    });
    this.#schedule();
  }

  record({ container, detail, ...fields }: AuditedRequest): void {
    const { capacity = SPOOL_MAX } = this.#options;
    const nodeId = this.#options.nodeId();
    if (nodeId === undefined || this.#isClosed) {
      return;
    }
    // A full spool keeps the oldest entries, so that a flood of requests cannot erase an earlier one.
    let request = this.#entries[capacity - 1]?.request;
    if (request === undefined) {
      const texts = { container: container && shorten(container), detail: shorten(detail) };
      request = defined<SocketRequest>({
        ...fields,
        ...texts,
        id: randomBytes(8).toString('hex'),
        atMs: Date.now(),
      });
      this.#entries.push({ nodeId, request });
    } else {
      request.droppedAfter = (request.droppedAfter ?? 0) + 1;
    }
    const sql = 'INSERT OR REPLACE INTO request (id, nodeId, value) VALUES (?, ?, ?)';
    this.#write([{ key: request.id, sql, values: [request.id, nodeId, JSON.stringify(request)] }]);
    this.#schedule();
  }

  /** Sends all entries now. Never rejects: a failure is retried later. */
  flush(): Promise<void> {
    this.#sending ??= this.#sendAll().finally(() => {
      this.#sending = undefined;
      this.#schedule();
    });
    return this.#sending;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    this.#database.close();
  }

  #schedule(): void {
    if (this.#entries.length > 0 && !this.#isClosed) {
      const delayMs = this.#failures === 0 ? BATCH_DELAY_MS : backoffMs(this.#failures - 1, RETRY);
      this.#cancelTimer ??= this.#options.timers.after(delayMs, () => {
        this.#cancelTimer = undefined;
        void this.flush();
      });
    }
  }

  async #sendAll(): Promise<void> {
    const { nodeId, send, log } = this.#options;
    try {
      for (let count = this.#entries.length; count > 0 && !this.#isClosed; count -= SOCKET_AUDIT_BATCH_MAX) {
        const batch = this.#entries.slice(0, SOCKET_AUDIT_BATCH_MAX);
        // The entries of a cluster that the host has left must not reach another one.
        const requests = batch.flatMap((entry) => (entry.nodeId === nodeId() ? entry.request : []));
        if (requests.length > 0) {
          await send(requests);
        }
        this.#entries = this.#entries.slice(batch.length);
        const sql = 'DELETE FROM request WHERE id = ?';
        this.#write(batch.map(({ request: { id } }) => ({ key: id, sql, values: [id] })));
        this.#failures = 0;
      }
    } catch (error) {
      if (this.#failures === 0) {
        log.info({ err: errorMessage(error) }, 'cannot send audit entries to the leader; retrying');
      }
      this.#failures += 1;
    }
  }

  #write(writes: readonly StateWrite[]): void {
    try {
      if (!this.#isClosed) {
        this.#database.write(writes);
      }
    } catch (error) {
      this.#options.log.warn({ err: errorMessage(error) }, 'failed to write the audit spool');
    }
  }
}

/** Also replaces invalid Unicode, which the RPC cannot encode. */
function shorten(text: string): string {
  return text.slice(0, SOCKET_AUDIT_TEXT_MAX).toWellFormed();
}
