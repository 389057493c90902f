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
  readonly marksDroppedLines = true;
  file: Position['file'];
  readonly #log: StoredLog;
  /** The JSON between the stream and the time of an entry. */
  readonly #attrs: string;
  /** The batch, with one line per message. */
  #batch: Buffer = Buffer.alloc(0);
  #writtenBytes = 0;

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
    this.#batch = Buffer.from(text, isJson ? 'utf8' : 'latin1');
    this.#writtenBytes = 0;
  }

  async flush(checkpoint: (written: number) => void): Promise<void> {
    const { path, limits } = this.#log;
    const batch = this.#batch;
    while (this.#writtenBytes < batch.length) {
      // The file is opened for each batch: an idle container holds no descriptor, and users truncate logs.
      const fd = openSync(path, 'a', FILE_MODE);
      try {
        const { size, ino } = fstatSync(fd);
        const isInLine = this.#writtenBytes > 0 && batch[this.#writtenBytes - 1] !== NEWLINE;
        // A rollback can undo a write only if the file and its size were persisted first.
        if (!isInLine && (ino !== this.file?.inode || size !== this.file.bytes)) {
          this.file = { inode: ino, bytes: size };
          checkpoint(countLines(batch.subarray(0, this.#writtenBytes)));
        }
        const bytesLeft = (limits?.bytesMax ?? Infinity) - size;
        if (limits !== undefined && bytesLeft <= 0 && !isInLine) {
          await replaceLogFile(path, limits.filesMax, FILE_MODE);
        } else {
          const bytes = await appendLines(fd, batch.subarray(this.#writtenBytes), bytesLeft);
          this.#writtenBytes += bytes;
          this.file = this.#writtenBytes === batch.length ? { inode: ino, bytes: size + bytes } : this.file;
        }
      } finally {
        closeSync(fd);
      }
    }
    this.close();
  }

  /** Frees the batch. */
  close(): void {
    this.#batch = Buffer.alloc(0);
  }
}

/** Writes the lines that start within `bytesLeft`. Returns the number of bytes. */
async function appendLines(fd: number, data: Buffer, bytesLeft: number): Promise<number> {
  const length =
    bytesLeft >= data.length ? data.length : data.indexOf(NEWLINE, Math.max(0, bytesLeft - 1)) + 1;
  return (await append(fd, data, 0, length)).bytesWritten;
}

function countLines(data: Buffer): number {
  let count = 0;
  for (let end = data.indexOf(NEWLINE); end !== -1; end = data.indexOf(NEWLINE, end + 1)) {
    count += 1;
  }
  return count;
}

function escapeJson(bytes: string): string {
  return /[^ !#-[\]-~]/.test(bytes) ? JSON.stringify(decodeBytes(bytes)).slice(1, -1) : bytes;
}
