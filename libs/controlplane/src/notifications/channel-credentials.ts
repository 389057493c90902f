import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto';

import { SwarmError, type RandomBytes } from '@skep/kernel';
import type { Cluster } from '@skep/model';
import { z } from 'zod';

/** What nobody reads of a channel. */
export const ChannelKeys = z.strictObject({
  /** The whole address of a webhook. */
  url: z.string().optional(),
  /** Signs what is sent there. */
  signWith: z.string().optional(),
  /** Of the login at the mail server. */
  password: z.string().optional(),
});
export type ChannelKeys = z.infer<typeof ChannelKeys>;

const CIPHER = 'aes-256-gcm';
const IV_BYTES = 12;
const TAG_BYTES = 16;

type Owner = Pick<Cluster, 'id' | 'ca'>;

/** Only managers have the key of the cluster's authority, from which this one is made. */
function keyOf({ id, ca }: Owner): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', ca.keyPem, id, 'skep notification channels', 32));
}

export function sealKeys(cluster: Owner, keys: ChannelKeys, randomBytes: RandomBytes): string {
  const iv = randomBytes(IV_BYTES);
  const cipher = createCipheriv(CIPHER, keyOf(cluster), iv);
  const sealed = Buffer.concat([cipher.update(JSON.stringify(keys), 'utf8'), cipher.final()]);
  return Buffer.concat([iv, cipher.getAuthTag(), sealed]).toString('base64');
}

/** @throws SwarmError `data_loss` for what another cluster sealed. */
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
