import { createCipheriv, createDecipheriv, createSecretKey, randomBytes, type KeyObject } from 'node:crypto';

import { SwarmError } from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';

import { json } from './sql.ts';

/** Marks an encrypted column value. */
export const ENCRYPTED_PREFIX = 'skep-encrypted:v1:';

const ALGORITHM = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const UNREADABLE = '(this text cannot be decrypted)';

/**
 * The fields that are encrypted. Each key is a column that holds the ciphertext of itself and of the listed fields.
 */
const SENSITIVE: Readonly<Record<string, readonly string[]>> = {
  detail: ['detailParts'],
  message: ['attributes'],
  source: ['variables'],
  spec: [],
};

type Fields = Record<string, unknown>;

/**
 * An encrypted spec is stored in the labels of a valid spec of this name.
 */
const PLACEHOLDER_NAME = 'skep-encrypted-revision';
const LABEL_CHARS_MAX = 65_536;

/**
 * Encrypts the sensitive fields of history records (AES-256-GCM). The key (see `historyKeyOf`)
 * is stored only in the Raft state. So auto-lock protects it, all managers share it, and it is part of every backup.
 */
export class HistoryCipher {
  /** With plain bytes as the key, Node.js takes four times as long per record. */
  readonly #key: KeyObject;

  constructor(key: Uint8Array) {
    this.#key = createSecretKey(key);
  }

  /** Returns the record or row with its sensitive fields encrypted. The node of an event stays readable for filtering. */
  encrypt<T extends object>(record: T): T {
    let stored = record as Fields;
    for (const [column, others] of Object.entries(SENSITIVE)) {
      if (stored[column] !== undefined && stored[column] !== null) {
        const fields = Object.entries(stored).filter(([name]) => name === column || others.includes(name));
        const bytes = this.encryptBytes(Buffer.from(json(Object.fromEntries(fields))), column);
        const text = ENCRYPTED_PREFIX + bytes.toString('base64');
        stored = {
          ...stored,
          ...Object.fromEntries(fields.map(([name]) => [name, undefined])),
          [column]: column === 'spec' ? toPlaceholder(text) : text,
        };
      }
    }
    const node = (record as { attributes?: Fields | null }).attributes?.['node'];
    return (node === undefined ? stored : { ...stored, attributes: { node } }) as T;
  }

  /**
   * Returns the record or row in plaintext; fields that are not encrypted stay as they are. A damaged detail or message is
   * replaced by a note, unless `isStrict` is set.
   * @throws SwarmError `data_loss` for a spec or compose file that is damaged or belongs to another cluster.
   */
  decrypt<T extends object>(row: T, { isStrict = false } = {}): T {
    let plain = row as Fields;
    for (const column of Object.keys(SENSITIVE)) {
      const value = column === 'spec' ? fromPlaceholder(plain[column]) : plain[column];
      if (typeof value === 'string' && value.startsWith(ENCRYPTED_PREFIX)) {
        const isOptional = !isStrict && (column === 'detail' || column === 'message');
        plain = { ...plain, ...this.#fieldsIn(value, column, isOptional) };
      }
    }
    return plain as T;
  }

  /** Encrypts the value of a column of its own. Without the key, no such value can be forged. */
  encryptJson(value: object, column: string): string {
    return this.encryptBytes(Buffer.from(json(value)), column).toString('base64');
  }

  /** Returns undefined for a value that is absent or damaged. */
  decryptJson(text: string | null, column: string): unknown {
    try {
      return text === null
        ? undefined
        : JSON.parse(this.decryptBytes(Buffer.from(text, 'base64'), column).toString());
    } catch {
      return undefined;
    }
  }

  /** Encrypts `plain` and authenticates it together with `label`. */
  encryptBytes(plain: Uint8Array, label: string): Buffer {
    const nonce = randomBytes(NONCE_BYTES);
    const cipher = createCipheriv(ALGORITHM, this.#key, nonce).setAAD(Buffer.from(label));
    return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
  }

  /** @throws SwarmError `data_loss` when the bytes, the label or the key differ from those of {@link encryptBytes}. */
  decryptBytes(bytes: Buffer, label: string): Buffer {
    try {
      const nonce = bytes.subarray(0, NONCE_BYTES);
      const decipher = createDecipheriv(ALGORITHM, this.#key, nonce, { authTagLength: TAG_BYTES });
      decipher.setAAD(Buffer.from(label)).setAuthTag(bytes.subarray(-TAG_BYTES));
      return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
    } catch (error) {
      throw new SwarmError('data_loss', `the ${label} in the history is damaged and cannot be decrypted`, {
        cause: error,
      });
    }
  }

  #fieldsIn(value: string, column: string, isOptional: boolean): Fields {
    try {
      const bytes = Buffer.from(value.slice(ENCRYPTED_PREFIX.length), 'base64');
      return JSON.parse(this.decryptBytes(bytes, column).toString()) as Fields;
    } catch (error) {
      if (isOptional) {
        return { [column]: UNREADABLE };
      }
      throw error;
    }
  }
}

function toPlaceholder(text: string): ServiceSpec {
  const chunks = Array.from({ length: Math.ceil(text.length / LABEL_CHARS_MAX) }, (_, at) => [
    String(at),
    text.slice(at * LABEL_CHARS_MAX, (at + 1) * LABEL_CHARS_MAX),
  ]);
  return {
    name: PLACEHOLDER_NAME,
    labels: Object.fromEntries(chunks) as Record<string, string>,
    task: { container: { image: PLACEHOLDER_NAME } },
    mode: { type: 'replicated', replicas: 0 },
  };
}

/** Objects list integer keys in ascending order. */
function fromPlaceholder(spec: unknown): string | undefined {
  const { name, labels = {} } = (spec ?? {}) as Partial<ServiceSpec>;
  return name === PLACEHOLDER_NAME ? Object.values(labels).join('') : undefined;
}
