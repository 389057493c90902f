import { open } from 'node:fs/promises';
import { basename } from 'node:path';

import { UPLOAD_PART_BYTES, type Client } from '@skep/contract';
import { sha256OfFile } from '@skep/io/fs';
import { SwarmError, errorMessage } from '@skep/kernel';
import type { UpgradePackage } from '@skep/model';

import type { ProgressLine } from '../../terminal/progress-line.ts';

/**
 * Uploads a package to the leader in parts, and resumes after the bytes that the leader already has.
 * @throws SwarmError if the file is unreadable or not a package.
 */
export async function sendPackage(
  client: Client,
  path: string,
  line: Pick<ProgressLine, 'show'>,
): Promise<UpgradePackage> {
  const name = basename(path);
  const file = await open(path).catch((error: unknown) => {
    throw new SwarmError('invalid_argument', `cannot read ${path}: ${errorMessage(error)}`);
  });
  try {
    const { size: sizeBytes } = await file.stat();
    if (sizeBytes === 0) {
      throw new SwarmError('invalid_argument', `${path} is empty`);
    }
    const digest = await sha256OfFile(path);
    const buffer = Buffer.alloc(UPLOAD_PART_BYTES);
    for (let offset = 0; ;) {
      line.show(`${name}: ${String(Math.floor((100 * offset) / sizeBytes))}% uploaded`);
      const { bytesRead } = await file.read(buffer, 0, buffer.length, offset);
      const data = buffer.toString('base64', 0, bytesRead);
      const response = await client.call('uploadUpgradePackage', {
        params: { digest },
        body: { sizeBytes, offset, data },
      });
      if (response.package !== undefined) {
        return response.package;
      }
      offset = response.receivedBytes;
    }
  } catch (error) {
    throw error instanceof SwarmError && error.code === 'invalid_argument' && !error.message.startsWith(path)
      ? new SwarmError('invalid_argument', `${path}: ${error.message}`)
      : error;
  } finally {
    await file.close();
  }
}
