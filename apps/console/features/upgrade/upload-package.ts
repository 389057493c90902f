import type { ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { toBase64 } from '../../edit/files/base64.ts';

export type UpgradePackage = NonNullable<ResponseOf<'uploadUpgradePackage'>['package']>;

/** Equals `UPLOAD_PART_BYTES` of the contract, whose module would add the schemas to the bundle. */
export const PART_BYTES = 2 * 1024 * 1024;

/** Whether Web Crypto is available. Browsers provide it only over HTTPS and on localhost. */
export function canDigest(): boolean {
  // The types declare it as always present.
  return (globalThis.crypto as Partial<Crypto>).subtle !== undefined;
}

async function digestOf(file: Blob): Promise<string> {
  const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', await file.arrayBuffer()));
  return Array.from(hash, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/**
 * Uploads a package to the leader in parts, and skips the parts that the leader already has.
 * @throws ApiError if the file is not a package or the upload fails.
 */
export async function uploadPackage(
  file: Blob,
  onProgress: (share: number) => void,
  send: typeof call<'uploadUpgradePackage'> = call,
): Promise<UpgradePackage> {
  const digest = await digestOf(file);
  for (let offset = 0; ;) {
    onProgress(offset / file.size);
    const part = new Uint8Array(await file.slice(offset, offset + PART_BYTES).arrayBuffer());
    const { receivedBytes, package: uploaded } = await send('uploadUpgradePackage', {
      params: { digest },
      body: { sizeBytes: file.size, offset, data: toBase64(part) },
    });
    if (uploaded !== undefined) {
      return uploaded;
    }
    offset = receivedBytes;
  }
}
