import { createHash } from 'node:crypto';

import { expect, test } from 'vitest';

import { UPLOAD_PART_BYTES } from '@skep/contract';

import type { CallOptions } from '../../api/call.ts';
import { PART_BYTES, uploadPackage } from './upload-package.ts';

test("the part size equals the contract's", () => {
  expect(PART_BYTES).toBe(UPLOAD_PART_BYTES);
});

test("uploads a package in parts and resumes at the leader's offset", async () => {
  const data = Buffer.alloc(2 * PART_BYTES + 5, 'skep');
  const digest = createHash('sha256').update(data).digest('hex');
  // An earlier attempt uploaded the first part.
  let stored = data.subarray(0, PART_BYTES);
  const offsets: number[] = [];
  const shares: number[] = [];
  const send = (_: string, { params, body }: CallOptions<'uploadUpgradePackage'> = {}) => {
    expect(params).toEqual({ digest });
    offsets.push(body?.offset ?? -1);
    if (body?.offset === stored.length) {
      stored = Buffer.concat([stored, Buffer.from(body.data, 'base64')]);
    }
    return Promise.resolve({
      receivedBytes: stored.length,
      ...(stored.length < data.length
        ? {}
        : {
            package: {
              digest,
              sizeBytes: data.length,
              kind: 'deb' as const,
              architecture: 'amd64' as const,
              version: '0.2.0',
            },
          }),
    });
  };
  const uploaded = await uploadPackage(new Blob([data]), (share) => shares.push(share), send);
  expect(uploaded.version).toBe('0.2.0');
  expect(offsets).toEqual([0, PART_BYTES, 2 * PART_BYTES]);
  expect(shares[0]).toBe(0);
  expect(stored.equals(data)).toBe(true);
});
