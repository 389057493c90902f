import {
  closeSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';

import { isDiskFull, isErrno } from '@skep/io/fs';
import { WriteRetry } from '@skep/io/write-retry';
import { SwarmError, errorMessage } from '@skep/kernel';
import type { z } from 'zod';

/** A small JSON file that is replaced atomically. */
export class StateFile<T> {
  readonly #path: string;
  readonly #schema: z.ZodType<T>;
  readonly #retry = new WriteRetry();

  constructor(directory: string, name: string, schema: z.ZodType<T>) {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    this.#path = join(directory, name);
    this.#schema = schema;
  }

  /** @throws SwarmError `data_loss` if the file is corrupt. */
  read(): T | undefined {
    let text: string;
    try {
      text = readFileSync(this.#path, 'utf8');
    } catch (error) {
      if (isErrno(error, 'ENOENT')) {
        return undefined;
      }
      throw error;
    }
    try {
      return this.#schema.parse(JSON.parse(text));
    } catch (error) {
      throw new SwarmError(
        'data_loss',
        `${this.#path} is corrupt (${errorMessage(error)}); move it away to start without it`,
        { cause: error },
      );
    }
  }

  /** On a full disk the value is written later, unless `mustSucceed` is set. */
  write(value: T, options: { readonly isDurable: boolean; readonly mustSucceed?: boolean }): void {
    try {
      this.#replace(value, options);
      this.#retry.cancel();
    } catch (error) {
      if (options.mustSucceed === true || !isDiskFull(error)) {
        throw error;
      }
      this.#retry.schedule(() => {
        this.#replace(value, options);
      });
    }
  }

  remove(): void {
    this.#retry.cancel();
    rmSync(this.#path, { force: true });
  }

  #replace(value: T, options: { readonly isDurable: boolean }): void {
    mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 });
    const temporary = `${this.#path}.new`;
    const fd = openSync(temporary, 'w', 0o600);
    try {
      // Unlike `writeSync`, this reports a partial write.
      writeFileSync(fd, JSON.stringify(value));
      if (options.isDurable) {
        fsyncSync(fd);
      }
    } finally {
      closeSync(fd);
    }
    renameSync(temporary, this.#path);
  }
}
