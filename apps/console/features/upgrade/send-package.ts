import type { ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { toBase64 } from '../../edit/files/base64.ts';

export type UpgradePackage = NonNullable<ResponseOf<'uploadUpgradePackage'>['package']>;

/** `UPLOAD_PART_BYTES` of the contract, whose module would bring its schemas along. */
export const PART_BYTES = 2 * 1024 * 1024;

/** Whether this page may compute digests: browsers let only pages of HTTPS and of this machine. */
export function canDigest(): boolean {
  // Types say that it is always there.
  return (globalThis.crypto as Partial<Crypto>).subtle !== undefined;
}

async function digestOf(file: Blob): Promise<string> {
  const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', await file.arrayBuffer()));
  return Array.from(hash, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/**
 * Gives a package to the leader, part by part; what the leader has already is not sent again.
 * @throws ApiError when it is no package, or when it cannot be sent.
 */
export async function sendPackage(
  file: Blob,
  onSent: (share: number) => void,
  send: typeof call<'uploadUpgradePackage'> = call,
): Promise<UpgradePackage> {
  const digest = await digestOf(file);
  for (let offset = 0; ;) {
    onSent(offset / file.size);
    const part = new Uint8Array(await file.slice(offset, offset + PART_BYTES).arrayBuffer());
    const { receivedBytes, package: whole } = await send('uploadUpgradePackage', {
      params: { digest },
      body: { sizeBytes: file.size, offset, data: toBase64(part) },
    });
    if (whole !== undefined) {
      return whole;
    }
    offset = receivedBytes;
  }
}
