import { SwarmError, type RandomBytes } from '@skep/kernel';
import type { Cluster } from '@skep/model';

import { decryptCredentials, encryptCredentials } from '../../cluster/credentials/channel-credentials.ts';

/** The purpose is encrypted with the value, so that one kind of ciphertext cannot be used as another. */
type Purpose = 'client secret' | 'refresh token' | 'sign-in request';

export function encryptSsoSecret(
  cluster: Cluster,
  { purpose, value }: { readonly purpose: Purpose; readonly value: string },
  randomBytes: RandomBytes,
): string {
  return encryptCredentials(cluster, { password: `${purpose}:${value}` }, randomBytes);
}

/** @throws SwarmError `data_loss` if this cluster did not encrypt it for this purpose. */
export function decryptSsoSecret(cluster: Cluster, purpose: Purpose, ciphertext: string): string {
  let cause: unknown;
  try {
    const { password = '' } = decryptCredentials(cluster, ciphertext);
    if (password.startsWith(`${purpose}:`)) {
      return password.slice(purpose.length + 1);
    }
  } catch (error) {
    cause = error;
  }
  throw new SwarmError('data_loss', `the ${purpose} cannot be decrypted`, { cause });
}
