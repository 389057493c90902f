import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto';

import { SwarmError, type RandomBytes } from '@skep/kernel';
import type { Cluster } from '@skep/model';
import { z } from 'zod';

/** The secrets of a channel. They are stored encrypted, and the API never returns them. */
export const ChannelKeys = z.strictObject({
  /** The complete webhook URL. */
  url: z.string().optional(),
  /** The HMAC key that signs webhook requests. */
  signWith: z.string().optional(),
  /** The SMTP password. */
  password: z.string().optional(),
});
export type ChannelKeys = z.infer<typeof ChannelKeys>;

const CIPHER = 'aes-256-gcm';
const IV_BYTES = 12;
const TAG_BYTES = 16;

type Owner = Pick<Cluster, 'id' | 'ca'>;

/** Derives the encryption key from the CA key, which only managers have. */
function keyOf({ id, ca }: Owner): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', ca.keyPem, id, 'skep notification channels', 32));
}

export function sealKeys(cluster: Owner, keys: ChannelKeys, randomBytes: RandomBytes): string {
  const iv = randomBytes(IV_BYTES);
  const cipher = createCipheriv(CIPHER, keyOf(cluster), iv);
  const sealed = Buffer.concat([cipher.update(JSON.stringify(keys), 'utf8'), cipher.final()]);
  return Buffer.concat([iv, cipher.getAuthTag(), sealed]).toString('base64');
}

/** @throws SwarmError `data_loss` if another cluster encrypted them. */
export function openKeys(cluster: Owner, sealed: string): ChannelKeys {
  const bytes = Buffer.from(sealed, 'base64');
  try {
    const decipher = createDecipheriv(CIPHER, keyOf(cluster), bytes.subarray(0, IV_BYTES));
    decipher.setAuthTag(bytes.subarray(IV_BYTES, IV_BYTES + TAG_BYTES));
    const text = Buffer.concat([decipher.update(bytes.subarray(IV_BYTES + TAG_BYTES)), decipher.final()]);
    return ChannelKeys.parse(JSON.parse(text.toString('utf8')));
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
