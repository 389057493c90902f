import { open, stat, type FileHandle } from 'node:fs/promises';

import { isErrno } from '@skep/io/fs';

const READ_BYTES = 64 * 1024;
export const ROTATED_MAX = 1000;
const NEWLINE = 0x0a;
/** The times in a log are only nearly sorted, so a binary search stops this far before its result. */
const SKIP_MARGIN_BYTES = 1024 * 1024;
const PROBE_LINES = 16;

/** One open file of a container's log, with a read position. It stays readable when rotation renames or removes it. */
export class LogFile {
  readonly inode: number;
  readonly #file: FileHandle;
  #position = 0;
  #rest: Buffer = Buffer.alloc(0);

  private constructor(file: FileHandle, inode: number) {
    this.#file = file;
    this.inode = inode;
  }

  /** Returns undefined if the file does not exist. */
  static async open(path: string): Promise<LogFile | undefined> {
    try {
      const file = await open(path, 'r');
      return new LogFile(file, (await file.stat()).ino);
    } catch (error: unknown) {
      if (isErrno(error, 'ENOENT')) {
        return undefined;
      }
      throw error;
    }
  }

  get fd(): number {
    return this.#file.fd;
  }

  /** Yields the complete lines from the read position to the current end of the file. */
  async *available(): AsyncGenerator<Buffer> {
    for (;;) {
      const buffer = Buffer.allocUnsafe(READ_BYTES);
      const { bytesRead } = await this.#file.read(buffer, 0, buffer.length, this.#position);
      if (bytesRead === 0) {
        return;
      }
      this.#position += bytesRead;
      let chunk = Buffer.concat([this.#rest, buffer.subarray(0, bytesRead)]);
      for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE)) {
        yield chunk.subarray(0, end);
        chunk = chunk.subarray(end + 1);
      }
      this.#rest = chunk;
    }
  }

  /** Returns the first bytes of the file, without moving the read position. */
  async head(bytes: number): Promise<Buffer> {
    const { buffer, bytesRead } = await this.#file.read(Buffer.alloc(bytes), 0, bytes, 0);
    return buffer.subarray(0, bytesRead);
  }

  /** Moves the read position behind the last complete line, and returns it. */
  async seekEnd(): Promise<number> {
    return this.#seekLineAt((await this.#file.stat()).size);
  }

  /** Moves the read position over most of the leading lines that are old, with a binary search. */
  async skipWhile(isOld: (line: Buffer) => boolean): Promise<void> {
    let [low, high] = [0, (await this.#file.stat()).size];
    while (high - low > SKIP_MARGIN_BYTES) {
      const middle = Math.floor((low + high) / 2);
      const { buffer, bytesRead } = await this.#file.read(Buffer.alloc(READ_BYTES), 0, READ_BYTES, middle);
      const lines = buffer.toString('latin1', 0, bytesRead).split('\n').slice(1, -1).slice(0, PROBE_LINES);
      const areOld = lines.length > 0 && lines.every((line) => isOld(Buffer.from(line, 'latin1')));
      [low, high] = areOld ? [middle, high] : [low, middle];
    }
    await this.#seekLineAt(Math.max(0, low - SKIP_MARGIN_BYTES));
  }

  /** Moves the read position to the start of the line that contains an offset. */
  async #seekLineAt(offset: number): Promise<number> {
    this.#position = offset;
    for await (const { length } of this.#segmentsBackwards()) {
      this.#position -= length;
      break;
    }
    return this.#position;
  }

  /** Yields the lines before the read position, newest first, and moves the position before each one. */
  async *rewind(): AsyncGenerator<Buffer> {
    let isFirst = true;
    for await (const line of this.#segmentsBackwards()) {
      // The first segment is the empty one behind the last newline.
      if (!isFirst) {
        this.#position -= line.length + 1;
        yield line;
      }
      isFirst = false;
    }
  }

  /** Splits the bytes before the read position at newlines, and yields the segments in reverse order. */
  async *#segmentsBackwards(): AsyncGenerator<Buffer> {
    let rest = Buffer.alloc(0);
    for (let position = this.#position; position > 0;) {
      const block = Buffer.alloc(Math.min(READ_BYTES, position));
      position -= block.length;
      await this.#file.read(block, 0, block.length, position);
      rest = Buffer.concat([block, rest]);
      for (let end = rest.lastIndexOf(NEWLINE); end !== -1; end = rest.lastIndexOf(NEWLINE)) {
        yield rest.subarray(end + 1);
        rest = rest.subarray(0, end);
      }
    }
    yield rest;
  }

  /** Whether `path` names another file. While it names nothing, conmon still writes to the rotated file. */
  async isReplacedAt(path: string): Promise<boolean> {
    const inode = await inodeAt(path);
    return inode !== undefined && inode !== this.inode;
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

/**
 * Opens the files of a log and returns them oldest first: `log.2`, `log.1`, `log`. It follows the direction in which
 * rotation renames them, so a concurrent rotation can show a file twice or leave one name free, but cannot hide a file.
 */
export async function openLogFiles(path: string): Promise<LogFile[]> {
  const files: LogFile[] = [];
  try {
    for (let number = 0, missing = 0; number <= ROTATED_MAX && missing < 2; number += 1) {
      const file = await LogFile.open(number === 0 ? path : `${path}.${String(number)}`);
      missing = file === undefined ? missing + 1 : 0;
      // During a rotation, the next file is briefly named `log.1`.
      const isNext = number === 1 && file !== undefined && file.inode === (await inodeAt(path));
      if (isNext || files.some(({ inode }) => inode === file?.inode)) {
        await file?.close();
      } else if (file !== undefined) {
        files.unshift(file);
      }
    }
  } catch (error: unknown) {
    await closeLogFiles(files);
    throw error;
  }
  return files;
}

async function inodeAt(path: string): Promise<number | undefined> {
  return (await stat(path).catch(() => undefined))?.ino;
}

export async function closeLogFiles(files: readonly LogFile[]): Promise<void> {
  await Promise.all(files.map((file) => file.close()));
}
