import {
  createCipheriv,
  createDecipheriv,
  createSecretKey,
  randomBytes,
  randomFillSync,
  type KeyObject,
} from 'node:crypto';
import { join } from 'node:path';

import { readTextIfPresent } from '@skep/io/fs';
import { z } from 'zod';

import { SwarmError, errorMessage } from '@skep/kernel';

import { writeFileDurably } from './durable-file.ts';

const ALGORITHM = 'aes-256-gcm';
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const FILE_NAME = 'data-key.json';
const WRAP_LABEL = Buffer.from('skep data key');

/** The size that encryption adds to the plaintext. */
export const SEAL_OVERHEAD_BYTES = NONCE_BYTES + TAG_BYTES;

const keyFileSchema = z.strictObject({
  version: z.literal(1),
  currentKeyId: z.int().min(1),
  keys: z
    .array(z.strictObject({ keyId: z.int().min(1), isWrapped: z.boolean(), key: z.base64() }))
    .min(1)
    .max(16),
});

/**
 * The keys that encrypt the WAL and snapshots (AES-256-GCM, NIST SP 800-38D, random 96-bit nonces). They are stored in
 * one file, optionally wrapped by a key encryption key. Older keys are retained until re-encryption finishes.
 */
export class DataKeys {
  #keys: ReadonlyMap<number, KeyObject>;
  #currentKeyId: number;
  #wrappingKey: Uint8Array | undefined;

  private constructor(keys: ReadonlyMap<number, KeyObject>, currentKeyId: number, wrappingKey?: Uint8Array) {
    this.#keys = keys;
    this.#currentKeyId = currentKeyId;
    this.#wrappingKey = wrappingKey;
  }

  get currentKeyId(): number {
    return this.#currentKeyId;
  }

  /** Whether an older key is retained, because data may still be encrypted with it. */
  get hasOldKeys(): boolean {
    return this.#keys.size > 1;
  }

  /**
   * Reads the keys in `dataDir`, or creates the first one.
   * @throws SwarmError `failed_precondition` if the keys are wrapped and `wrappingKey` is missing or wrong, `data_loss`
   * if the file is corrupt.
   */
  static openOrCreate(dataDir: string, wrappingKey: Uint8Array | undefined): DataKeys {
    const text = readTextIfPresent(join(dataDir, FILE_NAME));
    if (text === undefined) {
      const keys = new DataKeys(new Map([[1, newKey()]]), 1);
      keys.save(dataDir, wrappingKey);
      return keys;
    }
    const file = parseKeyFile(text, dataDir);
    const opened = new Map<number, KeyObject>();
    for (const item of file.keys) {
      const bytes = Buffer.from(item.key, 'base64');
      opened.set(item.keyId, createSecretKey(item.isWrapped ? unwrap(bytes, wrappingKey) : bytes));
    }
    if (!opened.has(file.currentKeyId)) {
      throw new SwarmError('data_loss', `${FILE_NAME} in ${dataDir} does not contain its current key`);
    }
    return new DataKeys(opened, file.currentKeyId, wrappingKey);
  }

  /** Writes the keys durably, wrapped when a key is given. */
  save(dataDir: string, wrappingKey: Uint8Array | undefined): void {
    const keys = [...this.#keys].map(([keyId, secret]) => {
      const key = secret.export();
      return {
        keyId,
        isWrapped: wrappingKey !== undefined,
        key: (wrappingKey === undefined ? key : sealWith(wrappingKey, key, WRAP_LABEL)).toString('base64'),
      };
    });
    const file = { version: 1, currentKeyId: this.currentKeyId, keys };
    writeFileDurably(join(dataDir, FILE_NAME), [Buffer.from(`${JSON.stringify(file, null, 2)}\n`)]);
    this.#wrappingKey = wrappingKey;
  }

  /** Creates a new current key, and persists it before it is used. */
  rotate(dataDir: string): void {
    const before = { keys: this.#keys, currentKeyId: this.#currentKeyId };
    const keyId = Math.max(...this.#keys.keys()) + 1;
    this.#keys = new Map([...this.#keys, [keyId, newKey()]]);
    this.#currentKeyId = keyId;
    try {
      this.save(dataDir, this.#wrappingKey);
    } catch (error) {
      this.#keys = before.keys;
      this.#currentKeyId = before.currentKeyId;
      throw error;
    }
  }

  /** Deletes all keys but the current one. No data may still be encrypted with them. */
  forgetOldKeys(dataDir: string): void {
    this.#keys = new Map([[this.#currentKeyId, this.#key(this.#currentKeyId)]]);
    this.save(dataDir, this.#wrappingKey);
  }

  /**
   * Encrypts `plain` with `label` as additional authenticated data. The output starts with an unencrypted `head`, which
   * saves callers a copy. `allocate` optionally provides the output buffer.
   */
  seal(plain: Uint8Array, label: Uint8Array, head?: Uint8Array, allocate?: Allocator): Buffer {
    return sealWith(this.#key(this.currentKeyId), plain, label, { head, allocate });
  }

  /** @throws SwarmError `data_loss` if the ciphertext, label or key does not match. */
  open(keyId: number, sealed: Uint8Array, label: Uint8Array): Buffer {
    try {
      return openWith(this.#key(keyId), sealed, label);
    } catch (error) {
      throw new SwarmError('data_loss', `decryption failed: ${errorMessage(error)}`, {
        cause: error,
      });
    }
  }

  #key(keyId: number): KeyObject {
    const key = this.#keys.get(keyId);
    if (key === undefined) {
      throw new SwarmError('data_loss', `${FILE_NAME} does not contain key ${String(keyId)}`);
    }
    return key;
  }
}

function parseKeyFile(text: string, dataDir: string): z.infer<typeof keyFileSchema> {
  try {
    return keyFileSchema.parse(JSON.parse(text));
  } catch (error) {
    throw new SwarmError(
      'data_loss',
      `${FILE_NAME} in ${dataDir} is corrupt; restore a copy, or remove this manager and join it again`,
      { cause: error },
    );
  }
}

function unwrap(wrapped: Buffer, wrappingKey: Uint8Array | undefined): Buffer {
  if (wrappingKey === undefined) {
    throw new SwarmError(
      'failed_precondition',
      'this manager is locked: its data key is encrypted; provide the unlock key',
      { details: { isLocked: true } },
    );
  }
  try {
    return openWith(wrappingKey, wrapped, WRAP_LABEL);
  } catch (error) {
    throw new SwarmError('failed_precondition', 'incorrect unlock key for this cluster', {
      cause: error,
      details: { isLocked: true },
    });
  }
}

function newKey(): KeyObject {
  return createSecretKey(randomBytes(KEY_BYTES));
}

/** A pool of random nonces, because fetching random bytes costs more than encrypting a small record. */
const NONCES = Buffer.alloc(NONCE_BYTES * 256);
let noncesUsed = NONCES.length;

/** Returns a view that is overwritten when the pool is refilled, so the caller must copy it. */
function nextNonce(): Buffer {
  if (noncesUsed === NONCES.length) {
    randomFillSync(NONCES);
    noncesUsed = 0;
  }
  noncesUsed += NONCE_BYTES;
  return NONCES.subarray(noncesUsed - NONCE_BYTES, noncesUsed);
}

/** Returns a buffer of the given size, with arbitrary contents. */
export type Allocator = (sizeBytes: number) => Buffer;

const defaultAllocator: Allocator = (sizeBytes) => Buffer.allocUnsafe(sizeBytes);
const NO_HEAD = new Uint8Array(0);
/**
 * Data is encrypted in slices of this size. Larger ones need a system allocation, which costs more than the encryption.
 */
const SLICE_BYTES = 64 * 1024;

function sealWith(
  key: KeyObject | Uint8Array,
  plain: Uint8Array,
  label: Uint8Array,
  output: { readonly head?: Uint8Array | undefined; readonly allocate?: Allocator | undefined } = {},
): Buffer {
  const { head = NO_HEAD, allocate = defaultAllocator } = output;
  const nonce = nextNonce();
  const cipher = createCipheriv(ALGORITHM, key, nonce, { authTagLength: TAG_BYTES });
  cipher.setAAD(label);
  const sealed = allocate(head.length + plain.length + SEAL_OVERHEAD_BYTES);
  sealed.set(head);
  sealed.set(nonce, head.length);
  let at = head.length + NONCE_BYTES;
  for (let i = 0; i < plain.length; i += SLICE_BYTES) {
    at += cipher.update(plain.subarray(i, i + SLICE_BYTES)).copy(sealed, at);
  }
  cipher.final();
  cipher.getAuthTag().copy(sealed, at);
  return sealed;
}

function openWith(key: KeyObject | Uint8Array, sealed: Uint8Array, label: Uint8Array): Buffer {
  if (sealed.length < SEAL_OVERHEAD_BYTES) {
    throw new SwarmError('data_loss', 'ciphertext is truncated');
  }
  const nonce = sealed.subarray(0, NONCE_BYTES);
  const decipher = createDecipheriv(ALGORITHM, key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAAD(label);
  decipher.setAuthTag(sealed.subarray(sealed.length - TAG_BYTES));
  const body = decipher.update(sealed.subarray(NONCE_BYTES, sealed.length - TAG_BYTES));
  return Buffer.concat([body, decipher.final()]);
}
