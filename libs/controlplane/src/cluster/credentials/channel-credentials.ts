import { createCipheriv, createDecipheriv } from 'node:crypto';

import { SwarmError, type RandomBytes } from '@skep/kernel';
import type { Cluster } from '@skep/model';
import { z } from 'zod';

import { channelKeyOf } from '../ca/derived-keys.ts';

/** The secrets of a channel. They are stored encrypted, and the API never returns them. */
export const ChannelCredentials = z.strictObject({
  /** The complete webhook URL. */
  url: z.string().optional(),
  /** The HMAC key that signs webhook requests. */
  signWith: z.string().optional(),
  /** The SMTP password. */
  password: z.string().optional(),
  /** The bearer token of the floating IP's hook, or the credential of a Vault server. */
  token: z.string().optional(),
});
export type ChannelCredentials = z.infer<typeof ChannelCredentials>;

const CIPHER = 'aes-256-gcm';
const IV_BYTES = 12;
const TAG_BYTES = 16;

type KeySource = Pick<Cluster, 'id' | 'ca'>;

export function encryptCredentials(
  cluster: KeySource,
  credentials: ChannelCredentials,
  randomBytes: RandomBytes,
): string {
  const iv = randomBytes(IV_BYTES);
  const cipher = createCipheriv(CIPHER, channelKeyOf(cluster), iv);
  const ciphertext = Buffer.concat([cipher.update(JSON.stringify(credentials), 'utf8'), cipher.final()]);
  return Buffer.concat([iv, cipher.getAuthTag(), ciphertext]).toString('base64');
}

/** @throws SwarmError `data_loss` if another cluster encrypted them. */
export function decryptCredentials(cluster: KeySource, ciphertext: string): ChannelCredentials {
  const bytes = Buffer.from(ciphertext, 'base64');
  try {
    const decipher = createDecipheriv(CIPHER, channelKeyOf(cluster), bytes.subarray(0, IV_BYTES));
    decipher.setAuthTag(bytes.subarray(IV_BYTES, IV_BYTES + TAG_BYTES));
    const text = Buffer.concat([decipher.update(bytes.subarray(IV_BYTES + TAG_BYTES)), decipher.final()]);
    return ChannelCredentials.parse(JSON.parse(text.toString('utf8')));
  } catch (error) {
    throw new SwarmError(
      'data_loss',
      'the credentials of this channel cannot be decrypted: configure the channel again',
      {
        cause: error,
      },
    );
  }
}
