import { closeSync, fstatSync, openSync, statSync, truncateSync, write } from 'node:fs';
import { promisify } from 'node:util';

import { hardLimit, replaceLogFile } from './log-rotation.ts';
import { hasLargeAttributes, type LogOrigin, type StoredLog } from './log-settings.ts';
import type { Position } from './log-spool.ts';
import { decodeBytes, type LogMessage } from './message-splitter.ts';
import type { LogSink } from './spool-consumer.ts';

const NEWLINE = 0x0a;
/** As in Docker. */
const FILE_MODE = 0o640;

const append = promisify(write);

/** Writes the files that `docker logs` and log shippers read, and rotates them by renaming. */
export class LogStore implements LogSink {
  readonly batchBytes: number;
  readonly capacityBytes: number | undefined;
  readonly backoff = { baseMs: 250, maxMs: 2000 };
  file: Position['file'];
  readonly #log: StoredLog;
  /** The JSON between the stream and the time of an entry. */
  readonly #attrs: string;
  #unwritten: Buffer = Buffer.alloc(0);
  /** A short write has left the file in the middle of a line. */
  #isInLine = false;

  constructor(log: StoredLog, origin: LogOrigin, file: Position['file']) {
    const { options, attributes, tag } = origin;
    const attrs = { ...attributes, ...(options['tag'] ? { tag } : {}) };
    this.batchBytes = (hasLargeAttributes(origin) ? 32 : 256) * 1024;
    this.capacityBytes = log.limits && hardLimit(log.limits);
    this.#log = log;
    this.#attrs = Object.keys(attrs).length === 0 ? '' : `,"attrs":${JSON.stringify(attrs)}`;
    this.file = file;
  }

  /** Creates the file, so that readers can open it before the first line. */
  create(): void {
    closeSync(openSync(this.#log.path, 'a', FILE_MODE));
  }

  /** Removes what was written after the persisted position, because it will be written again. */
  rollBack(): void {
    const stats = statSync(this.#log.path, { throwIfNoEntry: false });
    if (this.file !== undefined && stats?.ino === this.file.inode && stats.size > this.file.bytes) {
      truncateSync(this.#log.path, this.file.bytes);
    }
  }

  enqueue(messages: readonly LogMessage[]): void {
    const isJson = this.#log.format === 'json';
    let text = '';
    for (const { stream, time, bytes, part } of messages) {
      const hasNewline = part?.isLast !== false;
      text += isJson
        ? `{"log":"${escapeJson(bytes)}${hasNewline ? '\\n' : ''}","stream":"${stream}"${this.#attrs},"time":"${time}"}\n`
        : `${time} ${stream} ${hasNewline ? 'F' : 'P'} ${bytes}\n`;
    }
    this.#unwritten = Buffer.from(text, isJson ? 'utf8' : 'latin1');
  }

  async flush(): Promise<void> {
    const { path, limits } = this.#log;
    while (this.#unwritten.length > 0) {
      // The file is opened for each batch: an idle container holds no descriptor, and users truncate logs.
      const fd = openSync(path, 'a', FILE_MODE);
      try {
        const { size, ino } = fstatSync(fd);
        const bytesLeft = (limits?.bytesMax ?? Infinity) - size;
        if (limits !== undefined && bytesLeft <= 0 && !this.#isInLine) {
          await replaceLogFile(path, limits.filesMax, FILE_MODE);
        } else {
          const bytes = size + (await this.#write(fd, bytesLeft));
          this.file = this.#unwritten.length === 0 ? { inode: ino, bytes } : this.file;
        }
      } finally {
        closeSync(fd);
      }
    }
  }

  close(): void {
    this.#unwritten = Buffer.alloc(0);
  }

  /** Writes the lines that start within `bytesLeft`. Returns the number of bytes. */
  async #write(fd: number, bytesLeft: number): Promise<number> {
    const data = this.#unwritten;
    const length =
      bytesLeft >= data.length ? data.length : data.indexOf(NEWLINE, Math.max(0, bytesLeft - 1)) + 1;
    const { bytesWritten } = await append(fd, data, 0, length);
    this.#isInLine = bytesWritten < length;
    // An empty slice would keep the batch in memory.
    this.#unwritten = bytesWritten === data.length ? Buffer.alloc(0) : data.subarray(bytesWritten);
    return bytesWritten;
  }
}

function escapeJson(bytes: string): string {
  return /[^ !#-[\]-~]/.test(bytes) ? JSON.stringify(decodeBytes(bytes)).slice(1, -1) : bytes;
}
