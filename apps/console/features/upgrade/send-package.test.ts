import { createHash } from 'node:crypto';

import { expect, test } from 'vitest';

import { UPLOAD_PART_BYTES } from '@skep/contract';

import type { CallOptions } from '../../api/call.ts';
import { PART_BYTES, sendPackage } from './send-package.ts';

test("the part size equals the contract's", () => {
  expect(PART_BYTES).toBe(UPLOAD_PART_BYTES);
});

test("uploads a package in parts and resumes at the leader's offset", async () => {
  const data = Buffer.alloc(2 * PART_BYTES + 5, 'skep');
  const digest = createHash('sha256').update(data).digest('hex');
  // An earlier attempt uploaded the first part.
  let held = data.subarray(0, PART_BYTES);
  const offsets: number[] = [];
  const shares: number[] = [];
  const send = (_: string, { params, body }: CallOptions<'uploadUpgradePackage'> = {}) => {
    expect(params).toEqual({ digest });
    offsets.push(body?.offset ?? -1);
    if (body?.offset === held.length) {
      held = Buffer.concat([held, Buffer.from(body.data, 'base64')]);
    }
    return Promise.resolve({
      receivedBytes: held.length,
      ...(held.length < data.length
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
  const whole = await sendPackage(new Blob([data]), (share) => shares.push(share), send);
  expect(whole.version).toBe('0.2.0');
  expect(offsets).toEqual([0, PART_BYTES, 2 * PART_BYTES]);
  expect(shares[0]).toBe(0);
  expect(held.equals(data)).toBe(true);
});
