import {
  appendFileSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  statfsSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';

import { readTextIfPresent, removeTreeSync, sha256OfFile, syncFile } from '@skep/io/fs';
import { SwarmError, formatBytes, tryParseJson } from '@skep/kernel';
import { UpgradePackage } from '@skep/model';

import { inspectPackage } from './package-file.ts';

/** Files of this age are leftovers of abandoned uploads. */
const LEFTOVER_MS = 24 * 3600_000;
/** The free space that is reserved for the Raft log. */
const SPARE_BYTES = 256 * 1024 * 1024;

export interface PackagePart {
  readonly digest: string;
  /** The size of the complete file. */
  readonly sizeBytes: number;
  readonly offset: number;
  readonly data: Uint8Array;
}

export interface PackageState {
  /** The offset of the next part. */
  readonly heldBytes: number;
  /** Set once the file is complete and verified. */
  readonly package?: UpgradePackage;
}

/** Stores the upgrade packages that were uploaded to this manager. */
export class PackageStore {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /**
   * Appends the next part of a file. A part at another offset is ignored, and the result has the offset to resume from.
   * @throws SwarmError `invalid_argument` if the file is not a package or its digest does not match,
   * `resource_exhausted` if the disk is too full.
   */
  async write(part: PackagePart): Promise<PackageState> {
    const { digest, sizeBytes, offset, data } = part;
    const existing = this.find(digest);
    if (existing !== undefined) {
      return { heldBytes: existing.sizeBytes, package: existing };
    }
    const path = this.#path(digest, 'part');
    const heldBytes = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    if (offset !== heldBytes) {
      return { heldBytes };
    }
    if (heldBytes + data.byteLength > sizeBytes) {
      rmSync(path, { force: true });
      throw new SwarmError('invalid_argument', 'the file is larger than its declared size; upload it again');
    }
    if (heldBytes === 0) {
      this.#ensureSpace(sizeBytes);
    }
    // There is no await between the size check and the append, so concurrent uploads cannot interleave.
    appendFileSync(path, data);
    return heldBytes + data.byteLength < sizeBytes
      ? { heldBytes: heldBytes + data.byteLength }
      : { heldBytes: sizeBytes, package: await this.#finish(path, part) };
  }

  /** Returns a complete package. */
  find(digest: string): UpgradePackage | undefined {
    return UpgradePackage.safeParse(tryParseJson(readTextIfPresent(this.#path(digest, 'json')) ?? '')).data;
  }

  /** Reads a package from `offset`. The result is empty at the end of the file. */
  async read(digest: string, offset: number, bytesMax: number): Promise<Uint8Array<ArrayBuffer>> {
    const file = await open(this.#path(digest, 'package'));
    try {
      const { buffer, bytesRead } = await file.read(Buffer.alloc(bytesMax), 0, bytesMax, offset);
      return buffer.subarray(0, bytesRead);
    } finally {
      await file.close();
    }
  }

  clear(): void {
    removeTreeSync(this.#folder);
  }

  async #finish(path: string, { digest, sizeBytes }: PackagePart): Promise<UpgradePackage> {
    try {
      if ((await sha256OfFile(path)) !== digest) {
        throw new SwarmError(
          'invalid_argument',
          'the digest of the uploaded file does not match; upload it again',
        );
      }
      const found: UpgradePackage = { digest, sizeBytes, ...(await inspectPackage(path)) };
      await syncFile(path);
      renameSync(path, this.#path(digest, 'package'));
      writeFileSync(this.#path(digest, 'json'), JSON.stringify(found));
      return found;
    } catch (error) {
      rmSync(path, { force: true });
      throw error;
    }
  }

  #ensureSpace(sizeBytes: number): void {
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    for (const name of readdirSync(this.#folder)) {
      const path = join(this.#folder, name);
      if (Date.now() - statSync(path).mtimeMs > LEFTOVER_MS) {
        rmSync(path, { force: true });
      }
    }
    const { bavail, bsize } = statfsSync(this.#folder);
    if (bavail * bsize < sizeBytes + SPARE_BYTES) {
      throw new SwarmError(
        'resource_exhausted',
        `not enough disk space on the leader for the package: ${formatBytes(sizeBytes + SPARE_BYTES)} must be free in ${this.#folder}`,
      );
    }
  }

  #path(digest: string, ending: string): string {
    return join(this.#folder, `${digest}.${ending}`);
  }
}
