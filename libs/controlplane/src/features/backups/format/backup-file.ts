import { createCipheriv, createDecipheriv, createHash, randomBytes, scrypt } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { promisify } from 'node:util';
import { zstdCompress, zstdDecompress, type ZstdOptions } from 'node:zlib';

import { z } from 'zod';

import { SwarmError } from '@skep/kernel';
import { DataClock } from '@skep/model';

import { encodeHistoryFrame, splitHistory } from './history-frame.ts';

const scryptAsync = promisify<string, Buffer, number, object, Buffer>(scrypt);
const compress = promisify<Uint8Array, ZstdOptions, Buffer>(zstdCompress);
const decompress = promisify<Uint8Array, ZstdOptions, Buffer>(zstdDecompress);
/** The zstd output chunk size. With Node's default of 16 KiB, 16 MiB take a second. */
const ZSTD_OPTIONS = { chunkSize: 1024 * 1024 };
/** Encryption yields to the event loop after this many bytes. */
const SLICE_BYTES = 4 * 1024 * 1024;

const MAGIC = Buffer.from('SKEPBACKUP');
/** The format versions of state files and of archive files. All versions up to the last one have the same envelope. */
const STATE_VERSION = 1;
const ARCHIVE_VERSION = 4;
const KEY_BYTES = 32;
const SALT_BYTES = 16;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const CHECKSUM_BYTES = 32;
const LENGTH_BYTES = 4;
/** The header of a head lists its packs, which takes about 3 MB for each TB of data. */
const HEADER_BYTES_MAX = 64 * 1024 * 1024;
/** The scrypt cost: 32 MiB and about 100 ms per guess (RFC 7914). */
const COST = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 1024 * 1024 };

const BACKUP_PASSPHRASE_LENGTH_MIN = 12;

const FileId = z.string().regex(/^[0-9a-f]{24}$/);

/** The file that commits one copy of a volume or image. See docs/internals/adr/0017-own-backup-archive-format.md. */
const archiveHead = z.strictObject({
  type: z.literal('head'),
  kind: z.enum(['volume', 'image']),
  backup: z.string(),
  /** Empty for an image. */
  node: z.string(),
  name: z.string(),
  dataId: z.string(),
  clock: DataClock.optional(),
  /** The stack of the volume, and the revision that wrote it. */
  stack: z.string().optional(),
  revision: z.int().optional(),
  sizeBytes: z.int().nonnegative(),
  /** For each pack: its ID, the bytes of the chunks that this copy uses, and the bytes of all its chunks. */
  packs: z.array(z.tuple([FileId, z.int(), z.int()])),
  /** The IDs of the manifest parts, in order. */
  manifest: z.array(FileId),
});
export type ArchiveHead = z.infer<typeof archiveHead>;

const archiveRole = z.discriminatedUnion('type', [
  archiveHead,
  z.strictObject({ type: z.enum(['pack', 'manifest']), id: FileId }),
]);
export type ArchiveRole = z.infer<typeof archiveRole>;

/** The plaintext header, readable without the passphrase. */
const backupHeader = z.strictObject({
  version: z.int(),
  clusterId: z.string(),
  logIndex: z.int().positive(),
  createdAtMs: z.int(),
  kdf: z.strictObject({ name: z.literal('scrypt'), N: z.int(), r: z.int(), p: z.int(), salt: z.base64() }),
  nonce: z.base64(),
  /** Only ../migrations reads it. */
  part: z.unknown().optional(),
  /** Absent in a file with the state of the cluster. */
  archive: archiveRole.optional(),
});
export type BackupHeader = z.infer<typeof backupHeader>;

/** A passphrase with a cache of its derived keys. Each derivation takes about 100 ms, and a volume has many files. */
export class BackupKey {
  readonly salt: Buffer;
  readonly #passphrase: string;
  #keys = new Map<string, Promise<Buffer>>();

  constructor(passphrase: string, salt: Buffer = randomBytes(SALT_BYTES)) {
    this.#passphrase = passphrase;
    this.salt = salt;
  }

  /** Returns a key that encrypts with the salt of an existing file, so that one key derivation opens old and new files. */
  withSaltOf({ kdf }: BackupHeader): BackupKey {
    const key = new BackupKey(this.#passphrase, Buffer.from(kdf.salt, 'base64'));
    key.#keys = this.#keys;
    return key;
  }

  /** @throws SwarmError `invalid_argument` if the passphrase is too short to encrypt with. */
  assertMinLength(): void {
    if (this.#passphrase.length < BACKUP_PASSPHRASE_LENGTH_MIN) {
      throw new SwarmError(
        'invalid_argument',
        `passphrase: must have at least ${String(BACKUP_PASSPHRASE_LENGTH_MIN)} characters, because the backup contains every secret of the cluster`,
      );
    }
  }

  derive({ N, r, p, salt }: BackupHeader['kdf']): Promise<Buffer> {
    const id = [N, r, p, salt].join();
    const cost = { N, r, p, maxmem: COST.maxmem };
    const key =
      this.#keys.get(id) ?? scryptAsync(this.#passphrase, Buffer.from(salt, 'base64'), KEY_BYTES, cost);
    this.#keys.set(id, key);
    return key;
  }
}

export interface OpenedBackup {
  readonly header: BackupHeader;
  /** The input of {@link Store.restore}, or a part of a volume's data. */
  readonly data: Uint8Array;
  /** The bytes that were passed to {@link encryptBackup}. */
  readonly history?: Uint8Array;
}

/**
 * Encrypts the cluster state or a part of a volume into a backup file. The layout is:
 * - `SKEPBACKUP`, the header length and the JSON header.
 * - The compressed data and optional history, encrypted with AES-256-GCM. The key is derived from the passphrase, and
 * the header is authenticated.
 * - A SHA-256 of everything before it, which distinguishes corruption from a wrong passphrase.
 * @throws SwarmError `invalid_argument` if the passphrase is too short.
 */
export async function encryptBackup(
  data: Uint8Array,
  {
    history,
    ...metadata
  }: Pick<BackupHeader, 'clusterId' | 'logIndex' | 'createdAtMs' | 'archive'> & Pick<OpenedBackup, 'history'>,
  passphrase: string | BackupKey,
): Promise<Buffer> {
  const secret = typeof passphrase === 'string' ? new BackupKey(passphrase) : passphrase;
  secret.assertMinLength();
  const nonce = randomBytes(NONCE_BYTES);
  const header: BackupHeader = {
    version: metadata.archive === undefined ? STATE_VERSION : ARCHIVE_VERSION,
    ...metadata,
    kdf: { name: 'scrypt', N: COST.N, r: COST.r, p: COST.p, salt: secret.salt.toString('base64') },
    nonce: nonce.toString('base64'),
  };
  const head = Buffer.from(JSON.stringify(header));
  const key = await secret.derive(header.kdf);
  const cipher = createCipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
  cipher.setAAD(head);
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(head.length);
  const chunks: Buffer[] = [];
  const checksum = createHash('sha256');
  const append = (chunk: Buffer): void => {
    chunks.push(chunk);
    checksum.update(chunk);
  };
  [MAGIC, length, head].forEach(append);
  const compressed = await compress(data, ZSTD_OPTIONS);
  for (const plain of history === undefined ? [compressed] : [compressed, encodeHistoryFrame(history)]) {
    for (let offset = 0; offset < plain.length; offset += SLICE_BYTES) {
      if (offset > 0) {
        await setImmediate();
      }
      append(cipher.update(plain.subarray(offset, offset + SLICE_BYTES)));
    }
  }
  [cipher.final(), cipher.getAuthTag()].forEach(append);
  return Buffer.concat([...chunks, checksum.digest()]);
}

/**
 * Decrypts a backup of the cluster state.
 * @throws SwarmError `invalid_argument` if the file is not a backup or the passphrase is wrong, `data_loss` if it is
 * corrupt, `unimplemented` if a newer version wrote it.
 */
export async function openBackup(file: Uint8Array, passphrase: string): Promise<OpenedBackup> {
  const opened = await openBackupFile(file, new BackupKey(passphrase));
  if (opened.header.version !== STATE_VERSION) {
    throw new SwarmError(
      'invalid_argument',
      'file: this file contains volume or image data; the cluster state is in the file that ends in .backup',
    );
  }
  return opened;
}

/** Verifies the checksum and returns the header, which is not authenticated yet. @throws SwarmError as {@link openBackup}. */
export function readBackupHeader(file: Uint8Array): BackupHeader {
  return parseFile(Buffer.from(file.buffer, file.byteOffset, file.byteLength)).header;
}

/** Decrypts a file of any version. @throws SwarmError as {@link openBackup}. */
export async function openBackupFile(file: Uint8Array, secret: BackupKey): Promise<OpenedBackup> {
  const { header, head, sealed } = parseFile(Buffer.from(file.buffer, file.byteOffset, file.byteLength));
  const key = await secret.derive(header.kdf);
  const nonce = Buffer.from(header.nonce, 'base64');
  const decipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAAD(head);
  decipher.setAuthTag(sealed.subarray(sealed.length - TAG_BYTES));
  let packed: Buffer;
  try {
    packed = Buffer.concat([
      decipher.update(sealed.subarray(0, sealed.length - TAG_BYTES)),
      decipher.final(),
    ]);
  } catch (error) {
    throw new SwarmError('invalid_argument', 'passphrase: incorrect passphrase for this backup', {
      cause: error,
    });
  }
  const { state, ...rest } = header.version === STATE_VERSION ? splitHistory(packed) : { state: packed };
  return { header, data: new Uint8Array(await decompress(state, ZSTD_OPTIONS)), ...rest };
}

function parseFile(file: Buffer): {
  readonly header: BackupHeader;
  readonly head: Buffer;
  readonly sealed: Buffer;
} {
  const start = MAGIC.length + LENGTH_BYTES;
  if (!file.subarray(0, MAGIC.length).equals(MAGIC)) {
    throw new SwarmError('invalid_argument', 'file: not a cluster backup; create one with "swarm backup"');
  }
  const body = file.subarray(0, file.length - CHECKSUM_BYTES);
  const headBytes = body.length < start ? HEADER_BYTES_MAX : body.readUInt32BE(MAGIC.length);
  const isComplete = headBytes < HEADER_BYTES_MAX && body.length >= start + headBytes + TAG_BYTES;
  if (!isComplete || !sha256(body).equals(file.subarray(body.length))) {
    throw new SwarmError(
      'data_loss',
      'file: the backup is damaged (checksum mismatch); copy it again, or use another backup',
    );
  }
  const head = body.subarray(start, start + headBytes);
  return { header: readHeader(head), head, sealed: body.subarray(start + headBytes) };
}

function readHeader(head: Buffer): BackupHeader {
  const value = JSON.parse(head.toString()) as { readonly version?: unknown };
  if (typeof value.version !== 'number' || value.version < STATE_VERSION || value.version > ARCHIVE_VERSION) {
    throw new SwarmError(
      'unimplemented',
      `file: the backup has format ${String(value.version)}, but this version of Skep supports format ${String(ARCHIVE_VERSION)}; use the version that created it`,
    );
  }
  return backupHeader.parse(value);
}

function sha256(bytes: Uint8Array): Buffer {
  return createHash('sha256').update(bytes).digest();
}
