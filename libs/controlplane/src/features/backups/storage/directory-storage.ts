import { open, readFile, readdir, rename, rm, statfs } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';

import { errnoOf } from '@skep/io/fs';
import { SwarmError, errorMessage } from '@skep/kernel';

import type { BackupStorage } from '../backup-storage.ts';

/** Volume data leaves this much free, because the disk may also hold the Raft log and the volumes themselves. */
const RESERVE = { bytes: 1024 ** 3, share: 0.05 };

const tempFilesInUse = new Set<string>();

/** Stores backups in a local directory. The directory must exist: creating it would hide a missing mount. */
export class DirectoryStorage implements BackupStorage {
  readonly #path: string;
  readonly #hostname: string;
  readonly #nodeId: string;

  constructor(path: string, writer: { readonly nodeId: string; readonly hostname: string }) {
    this.#path = path;
    this.#hostname = writer.hostname;
    this.#nodeId = writer.nodeId;
  }

  async write(name: string, file: Uint8Array): Promise<void> {
    const tempFile = this.#freeTempFile();
    tempFilesInUse.add(tempFile);
    try {
      if (name.endsWith('.pack')) {
        await this.#assertSpace(file.byteLength);
      }
      const handle = await open(tempFile, 'w', 0o600);
      try {
        await handle.writeFile(file);
        await handle.sync();
      } finally {
        await handle.close();
      }
      await rename(tempFile, join(this.#path, name));
      await this.#sync();
    } catch (error) {
      await rm(tempFile, { force: true }).catch(() => undefined);
      throw this.#toError(error);
    } finally {
      tempFilesInUse.delete(tempFile);
    }
  }

  async #assertSpace(bytes: number): Promise<void> {
    const { bavail, blocks, bsize } = await statfs(this.#path);
    // Some network file systems report no size.
    if (blocks > 0 && bavail * bsize - bytes < Math.min(RESERVE.bytes, blocks * bsize * RESERVE.share)) {
      throw Object.assign(new Error('the disk is almost full'), { code: 'ENOSPC' });
    }
  }

  /** Each concurrent write of each manager has its own temporary file. Names are reused, so crashes leave few behind. */
  #freeTempFile(): string {
    for (let slot = 0; ; slot += 1) {
      const tempFile = join(this.#path, `.skep-${this.#nodeId}${slot === 0 ? '' : `.${String(slot)}`}.part`);
      if (!tempFilesInUse.has(tempFile)) {
        return tempFile;
      }
    }
  }

  async read(name: string): Promise<Uint8Array> {
    try {
      return await readFile(join(this.#path, name));
    } catch (error) {
      throw errnoOf(error) === 'ENOENT'
        ? new SwarmError('not_found', `${name} not found in ${this.#path} on ${this.#hostname}`)
        : this.#toError(error, 'readable');
    }
  }

  async list(prefix: string): Promise<string[]> {
    try {
      return (await readdir(this.#path)).filter((name) => name.startsWith(prefix));
    } catch (error) {
      throw this.#toError(error, 'readable');
    }
  }

  async remove(name: string): Promise<void> {
    try {
      await rm(join(this.#path, name), { force: true });
    } catch (error) {
      throw this.#toError(error);
    }
  }

  /** A rename is durable only after the directory is synced. Some network file systems do not support that. */
  async #sync(): Promise<void> {
    const directory = await open(this.#path, 'r');
    try {
      await directory.sync();
    } catch (error) {
      if (errnoOf(error) !== 'EINVAL') {
        throw error;
      }
    } finally {
      await directory.close();
    }
  }

  #toError(error: unknown, access = 'writable'): SwarmError {
    const where = `${this.#path} on ${this.#hostname}`;
    const user = userInfo().username;
    const files = access === 'readable' ? ' and its files' : '';
    const messages: Readonly<Record<string, string>> = {
      ENOENT: `directory ${where} does not exist; create or mount it, and make it ${access} for the user ${user}`,
      ENOTDIR: `${where} is not a directory`,
      EACCES: `permission denied for ${where}; make the directory${files} ${access} for the user ${user}`,
      EPERM: `permission denied for ${where}; make the directory${files} ${access} for the user ${user}`,
      EROFS: `${where} is mounted read-only`,
      ENOSPC: `no space left in ${where}`,
      EDQUOT: `disk quota exceeded in ${where} for the user ${user}`,
    };
    const text = messages[errnoOf(error)] ?? `cannot use ${where}: ${errorMessage(error)}`;
    return new SwarmError('failed_precondition', text, { cause: error });
  }
}
