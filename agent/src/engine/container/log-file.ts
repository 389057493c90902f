import { open, stat, type FileHandle } from 'node:fs/promises';

import { isErrno } from '@skep/oci';

const READ_BYTES = 64 * 1024;
const ROTATED_MAX = 1000;
const NEWLINE = 0x0a;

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

  /** Moves the read position before the last `count` lines. Returns how many lines follow it. */
  async seekTail(count: number): Promise<number> {
    const { size } = await this.#file.stat();
    const { offset, lines } =
      count === 0 ? { offset: size, lines: 0 } : await scanBackwards(this.#file, size, count);
    this.#position = offset;
    return lines;
  }

  /** Whether `path` names another file. While it names nothing, conmon still writes to the rotated file. */
  async isReplacedAt(path: string): Promise<boolean> {
    const named = await stat(path).catch(() => undefined);
    return named !== undefined && named.ino !== this.inode;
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
      if (files.some(({ inode }) => inode === file?.inode)) {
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

export async function closeLogFiles(files: readonly LogFile[]): Promise<void> {
  await Promise.all(files.map((file) => file.close()));
}

async function scanBackwards(
  file: FileHandle,
  size: number,
  count: number,
): Promise<{ offset: number; lines: number }> {
  const buffer = Buffer.alloc(READ_BYTES);
  let found = 0;
  let position = size;
  while (position > 0) {
    const length = Math.min(READ_BYTES, position);
    position -= length;
    const { bytesRead } = await file.read(buffer, 0, length, position);
    for (let index = bytesRead - 1; index >= 0; index -= 1) {
      // The newline at the very end closes the last line and begins none.
      const isBetweenLines = buffer[index] === NEWLINE && position + index !== size - 1;
      found += isBetweenLines ? 1 : 0;
      if (isBetweenLines && found === count) {
        return { offset: position + index + 1, lines: count };
      }
    }
  }
  return { offset: 0, lines: size === 0 ? 0 : found + 1 };
}
