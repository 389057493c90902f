// Decrypts the files of SOPS with the age keys of a project. ADR 30 explains why Skep does not run the sops program.
import { createDecipheriv, createHash, hash, hkdfSync, webcrypto } from 'node:crypto';

import { parseSopsValue, type SopsFile } from '@skep/compose';
import { SwarmError, present } from '@skep/kernel';
import { sopsKeysOf } from '@skep/orchestrator/features/rotation/secret-sources';
import type { ReadTx } from '@skep/store';

import { channelKeyOf } from '../../cluster/ca/derived-keys.ts';

/** The PKCS #8 encoding of an X25519 key, without its 32 bytes. */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex');

export interface SopsSeed {
  readonly seed: Uint8Array;
  readonly createdAtMs: number;
}

export interface SopsIdentity {
  /** The public key, as `age1…`. */
  readonly recipient: string;
  readonly createdAtMs: number;
  /** It cannot be exported. */
  readonly key: webcrypto.CryptoKey;
}

/** Derives the private keys of a project, newest first. The store has only their salts. */
export function sopsSeedsOf(tx: ReadTx, project: string): SopsSeed[] {
  const root = channelKeyOf(present(tx.cluster(), 'the cluster'));
  return sopsKeysOf(tx, project).map(({ salt, createdAtMs }) => ({
    seed: new Uint8Array(hkdfSync('sha256', root, salt, `skep sops key of ${project}`, 32)),
    createdAtMs,
  }));
}

export async function toSopsIdentity({ seed, createdAtMs }: SopsSeed): Promise<SopsIdentity> {
  // Most managers never need the library, so it is loaded on demand.
  const { identityToRecipient } = await import('age-encryption');
  const pkcs8 = Buffer.concat([PKCS8_PREFIX, seed]);
  const key = await webcrypto.subtle.importKey('pkcs8', pkcs8, 'X25519', false, ['deriveBits']);
  return { recipient: await identityToRecipient(key), createdAtMs, key };
}

/**
 * Returns the plain form of each value of a file, or undefined if it is not encrypted for one of the identities.
 * @throws SwarmError `invalid_argument` if the file was changed without SOPS. The message contains no value.
 */
export async function decryptSopsFile(
  file: SopsFile,
  identities: readonly SopsIdentity[],
): Promise<Uint8Array[] | undefined> {
  const [match] = identities.flatMap(({ recipient, key }) =>
    file.ageKeys.filter((each) => each.recipient === recipient).map(({ enc }) => ({ key, enc })),
  );
  if (match === undefined) {
    return undefined;
  }
  const { Decrypter, armor } = await import('age-encryption');
  const decrypter = new Decrypter();
  decrypter.addIdentity(match.key);
  try {
    return decryptValues(file, await decrypter.decrypt(armor.decode(match.enc)));
  } catch {
    throw new SwarmError(
      'invalid_argument',
      `${file.path} fails the integrity check of SOPS, for example after a merge or a manual edit; restore it, and change it with "sops edit"`,
    );
  }
}

function decryptValues(
  { values, mac, lastModified, isMacOnlyEncrypted }: SopsFile,
  dataKey: Uint8Array,
): Uint8Array[] {
  const digest = createHash('sha512').update(isMacOnlyEncrypted ? hash('sha256', 'sops', 'buffer') : '');
  const plain = values.map(({ keys, text }) => {
    const decrypted = decryptValue(text, dataKey, `${keys.join(':')}:`);
    if (decrypted !== undefined || !isMacOnlyEncrypted) {
      digest.update(decrypted ?? text);
    }
    return new Uint8Array(decrypted ?? Buffer.from(text));
  });
  if (decryptValue(mac, dataKey, lastModified)?.toString() !== digest.digest('hex').toUpperCase()) {
    throw new Error('MAC mismatch');
  }
  return plain;
}

/** Returns undefined for a value that is not encrypted. */
function decryptValue(text: string, dataKey: Uint8Array, authenticated: string): Buffer | undefined {
  const value = parseSopsValue(text);
  if (value === undefined) {
    return undefined;
  }
  const decipher = createDecipheriv('aes-256-gcm', dataKey, Buffer.from(value.iv, 'base64'), {
    authTagLength: 16,
  });
  decipher.setAAD(Buffer.from(authenticated)).setAuthTag(Buffer.from(value.tag, 'base64'));
  return Buffer.concat([decipher.update(value.data, 'base64'), decipher.final()]);
}
