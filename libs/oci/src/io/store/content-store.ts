import { createHash, randomUUID, type Hash } from 'node:crypto';
import { createReadStream, existsSync, rmSync } from 'node:fs';
import {
  mkdir,
  open,
  readFile,
  readdir,
  rename,
  rm,
  stat,
  writeFile,
  type FileHandle,
} from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { trackCopiedBytes } from '@skep/io/buffer-gc';
import { isDiskFull, isErrno, moveAside, syncDirectory } from '@skep/io/fs';
import { SwarmError, isSwarmError, unwrap } from '@skep/kernel';
import { isDigest, parseDigest, type Digest } from '../../core/digest.ts';
import type { Descriptor } from '../../core/manifest.ts';
import { describeDiskError } from '../archive/no-space.ts';
import { BlockWriter } from './block-writer.ts';
import { IncomingBlob, IncomingBlobs } from './incoming-blobs.ts';

/** Size limit for manifests and configurations, the same as in registries. */
export const DOCUMENT_BYTES_MAX = 4 * 1024 * 1024;

type BlobInfo = Pick<Descriptor, 'digest' | 'size'>;

/** Receives the number of bytes stored so far. */
export type BytesListener = (bytes: number) => void;

/** Pins a blob before it becomes visible to garbage collection. */
export type PinBlob = (digest: Digest) => void;

/** A `Readable`, or a download from another node. */
export type BlobStream = AsyncIterable<Buffer> & { destroy(): void };

/** Opens a blob at `offset`. It may be called again to resume after a failure. */
export type BlobSource = (offset: number) => Promise<BlobStream>;

/**
 * Content-addressed blob store in an OCI image layout (`oci-layout`, `blobs/<algorithm>/<hex>`). A blob is written to
 * `ingest/`, verified and renamed, so a file in `blobs/` with the expected size is complete.
 */
export class ContentStore {
  readonly root: string;
  readonly incoming = new IncomingBlobs();
  readonly #ingesting = new Map<Digest, Promise<void>>();

  private constructor(root: string) {
    this.root = root;
  }

  static async open(root: string): Promise<ContentStore> {
    await mkdir(join(root, 'blobs/sha256'), { recursive: true, mode: 0o700 });
    await mkdir(join(root, 'blobs/sha512'), { recursive: true, mode: 0o700 });
    await mkdir(join(root, 'ingest'), { recursive: true, mode: 0o700 });
    // An existing store must open on a full disk.
    if (!existsSync(join(root, 'oci-layout'))) {
      await writeFile(join(root, 'oci-layout'), '{"imageLayoutVersion":"1.0.0"}');
    }
    return new ContentStore(root);
  }

  /** Returns the path of a blob, whether or not it exists. */
  blobPath(digest: Digest): string {
    const { algorithm, hex } = partsOf(digest);
    return join(this.root, 'blobs', algorithm, hex);
  }

  /** Returns the size in bytes, or undefined if the blob does not exist. */
  async size(digest: Digest): Promise<number | undefined> {
    try {
      return (await stat(this.blobPath(digest))).size;
    } catch (error: unknown) {
      if (isErrno(error, 'ENOENT')) {
        return undefined;
      }
      throw error;
    }
  }

  /** Reads a manifest or configuration and verifies its digest. */
  async readDocument(digest: Digest): Promise<Buffer> {
    const size = await this.size(digest);
    if (size === undefined) {
      throw new SwarmError('not_found', `content ${digest} is not in the local store`);
    }
    if (size > DOCUMENT_BYTES_MAX) {
      throw new SwarmError(
        'too_large',
        `content ${digest} is too large for a manifest or configuration (${String(size)} bytes)`,
      );
    }
    const bytes = await readFile(this.blobPath(digest));
    if (hashOf(digest).update(bytes).digest('hex') !== partsOf(digest).hex) {
      throw new SwarmError('data_loss', `content ${digest} is corrupt on disk; pull the image again`);
    }
    return bytes;
  }

  openBlob(digest: Digest, offset = 0): Readable {
    return createReadStream(this.blobPath(digest), { start: offset });
  }

  /** Stores a document and returns its digest. Calls `hold` before the blob becomes visible. */
  async putDocument(content: string | Uint8Array, hold: PinBlob = () => undefined): Promise<Digest> {
    const bytes = Buffer.from(content);
    const digest = `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
    hold(digest);
    if ((await this.size(digest)) !== bytes.length || !(await this.verify(digest))) {
      await this.#exclusive(digest, async () => {
        const temporary = this.#ingestPath(digest);
        const file = await open(temporary, 'w', 0o600);
        try {
          await file.writeFile(bytes);
        } catch (error: unknown) {
          await file.close();
          throw error;
        }
        await this.#commit(file, digest, temporary);
      });
    }
    return digest;
  }

  /**
   * Fetches a blob of known digest and size, and resumes an interrupted transfer. Concurrent calls share one transfer.
   * Throws `data_loss` on a digest mismatch.
   * The blob is not synced: the caller syncs all blobs at once before it references them. A blob that a crash truncated
   * has the wrong size and is fetched again.
   */
  async ingest(blob: BlobInfo, source: BlobSource, onBytes: BytesListener = () => undefined): Promise<void> {
    if ((await this.size(blob.digest)) === blob.size) {
      onBytes(blob.size);
      return;
    }
    await this.#exclusive(blob.digest, () => this.#transfer(blob, source, onBytes));
  }

  /** Stores a stream under its computed digest. Calls `hold` as {@link putDocument} does. */
  async ingestUnnamed(stream: Readable, hold: PinBlob = () => undefined): Promise<BlobInfo> {
    const temporary = join(this.root, 'ingest', `unnamed-${randomUUID()}`);
    const hash = createHash('sha256');
    const file = await open(temporary, 'wx', 0o600);
    const writer = new BlockWriter(file, hash);
    let size = 0;
    try {
      for await (const chunk of stream as AsyncIterable<Buffer>) {
        trackCopiedBytes(chunk.length);
        await writer.write(chunk);
        size += chunk.length;
      }
      await writer.end();
      const digest = `sha256:${hash.digest('hex')}`;
      hold(digest);
      await this.#commit(file, digest, temporary);
      return { digest, size };
    } catch (error: unknown) {
      await file.close().catch(() => undefined);
      await rm(temporary, { force: true });
      throw describeDiskError(error, 'a layer');
    }
  }

  /** Moves a file whose digest the caller has computed into the store. Like {@link ingest}, it does not sync. */
  async adopt(path: string, blob: BlobInfo): Promise<void> {
    // A power failure can leave a blob with the right size and other content.
    if (!(await this.verify(blob.digest))) {
      await rename(path, this.blobPath(blob.digest));
    }
  }

  /** Whether a blob exists and matches its digest. */
  async verify(digest: Digest): Promise<boolean> {
    if ((await this.size(digest)) === undefined) {
      return false;
    }
    const hash = hashOf(digest);
    for await (const chunk of this.openBlob(digest) as AsyncIterable<Buffer>) {
      hash.update(chunk);
    }
    return hash.digest('hex') === partsOf(digest).hex;
  }

  /** Removes the corrupt blobs among `digests`, so that they can be fetched again. Returns their number. */
  async dropCorrupt(digests: readonly Digest[]): Promise<number> {
    let dropped = 0;
    for (const digest of digests) {
      if ((await this.size(digest)) !== undefined && !(await this.verify(digest))) {
        await this.remove(digest);
        dropped += 1;
      }
    }
    return dropped;
  }

  /** Returns the digests of all blobs. */
  async list(): Promise<Digest[]> {
    const found: Digest[] = [];
    for (const algorithm of ['sha256', 'sha512']) {
      for (const hex of await readdir(join(this.root, 'blobs', algorithm))) {
        const digest = `${algorithm}:${hex}`;
        if (isDigest(digest)) {
          found.push(digest);
        }
      }
    }
    return found;
  }

  /** Removes a blob atomically. Idempotent. */
  async remove(digest: Digest): Promise<void> {
    const trash = join(this.root, 'ingest', `removed-${randomUUID()}`);
    try {
      moveAside(this.blobPath(digest), trash);
    } catch (error: unknown) {
      if (!isErrno(error, 'ENOENT')) {
        throw error;
      }
    }
    await rm(trash, { force: true });
  }

  /** Deletes the partial data of interrupted transfers. Transfers in progress are not affected. */
  dropPartial(digests: readonly Digest[]): void {
    for (const digest of digests.filter((candidate) => !this.#ingesting.has(candidate))) {
      // Synchronous, so that no transfer can start between the check and the removal.
      rmSync(this.#ingestPath(digest), { force: true });
    }
  }

  /** Deletes the files of inactive transfers. */
  async removeLeftovers(): Promise<void> {
    for (const name of await readdir(join(this.root, 'ingest'))) {
      const isActive = [...this.#ingesting.keys()].some((digest) =>
        this.#ingestPath(digest).endsWith(`/${name}`),
      );
      if (!isActive) {
        await rm(join(this.root, 'ingest', name), { force: true });
      }
    }
  }

  async #exclusive(digest: Digest, work: () => Promise<void>): Promise<void> {
    const running = this.#ingesting.get(digest);
    if (running !== undefined) {
      await running;
      return;
    }
    const promise = work()
      .catch(async (error: unknown) => {
        if (isDiskFull(error)) {
          // Free the space of the partial data.
          await rm(this.#ingestPath(digest), { force: true });
        }
        throw describeDiskError(error, digest);
      })
      .finally(() => {
        this.#ingesting.delete(digest);
        this.incoming.end(digest);
      });
    this.#ingesting.set(digest, promise);
    await promise;
  }

  async #transfer(blob: BlobInfo, source: BlobSource, onBytes: BytesListener): Promise<void> {
    const temporary = this.#ingestPath(blob.digest);
    const file = await open(temporary, 'a+', 0o600);
    try {
      const { hash, offset } = await resumePoint(file, blob);
      onBytes(offset);
      if (offset < blob.size || blob.size === 0) {
        const stream = await source(offset);
        const incoming = new IncomingBlob(blob.size, {
          partial: temporary,
          complete: this.blobPath(blob.digest),
        });
        incoming.onWritten(offset);
        this.incoming.add(blob.digest, incoming);
        await append({ file, hash, offset, blob, onBytes, stream, incoming });
      }
      if (hash.digest('hex') !== partsOf(blob.digest).hex) {
        await file.truncate(0);
        throw new SwarmError('data_loss', `downloaded content ${blob.digest} is corrupt; try again`, {
          temporary: true,
        });
      }
    } catch (error: unknown) {
      await file.close();
      // A corrupt or oversized file must not be resumed. A truncated one can be.
      if (isSwarmError(error, 'data_loss')) {
        await rm(temporary, { force: true });
      }
      throw error;
    }
    await file.close();
    await rename(temporary, this.blobPath(blob.digest));
  }

  async #commit(file: FileHandle, digest: Digest, temporary: string): Promise<void> {
    try {
      await file.sync();
    } finally {
      await file.close();
    }
    const path = this.blobPath(digest);
    await rename(temporary, path);
    await syncDirectory(join(path, '..'));
  }

  #ingestPath(digest: Digest): string {
    const { algorithm, hex } = partsOf(digest);
    return join(this.root, 'ingest', `${algorithm}-${hex}`);
  }
}

function partsOf(digest: Digest): { algorithm: 'sha256' | 'sha512'; hex: string } {
  return unwrap(parseDigest(digest));
}

function hashOf(digest: Digest): Hash {
  return createHash(partsOf(digest).algorithm);
}

/** Hashes the partial data of an earlier transfer, and returns the offset to resume at. */
async function resumePoint(file: FileHandle, blob: BlobInfo): Promise<{ hash: Hash; offset: number }> {
  const hash = hashOf(blob.digest);
  const { size } = await file.stat();
  if (size === 0 || size > blob.size) {
    await file.truncate(0);
    return { hash, offset: 0 };
  }
  const buffer = Buffer.alloc(1024 * 1024);
  let offset = 0;
  while (offset < size) {
    const { bytesRead } = await file.read(buffer, 0, buffer.length, offset);
    if (bytesRead === 0) {
      break;
    }
    hash.update(buffer.subarray(0, bytesRead));
    offset += bytesRead;
  }
  return { hash, offset };
}

async function append(transfer: {
  readonly file: FileHandle;
  readonly hash: Hash;
  readonly offset: number;
  readonly blob: BlobInfo;
  readonly onBytes: BytesListener;
  readonly stream: BlobStream;
  readonly incoming: IncomingBlob;
}): Promise<void> {
  const { file, hash, blob, onBytes, stream, incoming } = transfer;
  const writer = new BlockWriter(file, hash, (bytes) => incoming.onWritten(bytes));
  let offset = transfer.offset;
  try {
    for await (const chunk of stream) {
      trackCopiedBytes(chunk.length);
      offset += chunk.length;
      if (offset > blob.size) {
        throw new SwarmError(
          'data_loss',
          `content ${blob.digest} is larger than the expected ${String(blob.size)} bytes`,
        );
      }
      await writer.write(chunk);
      onBytes(offset);
    }
  } catch (error: unknown) {
    // Keep the received data for a resume.
    await writer.end();
    throw error;
  } finally {
    stream.destroy();
  }
  await writer.end();
  if (offset < blob.size) {
    throw new SwarmError(
      'unavailable',
      `the transfer of ${blob.digest} was interrupted after ${String(offset)} of ${String(blob.size)} bytes`,
    );
  }
}
