import { expect, test } from 'vitest';
import { z } from 'zod';

import { SwarmError, encodeCbor, fromErrorRecord, toErrorRecord } from '@skep/kernel';

import { decodeFrame, isFrameRejected } from './frame.ts';

test('a rejected frame is recognised by its code, and keeps the text that 0.2.0 looks for', () => {
  expect.assertions(2);
  try {
    decodeFrame(z.string(), encodeCbor(1));
  } catch (error) {
    const record = toErrorRecord(error);
    expect(isFrameRejected(fromErrorRecord({ ...record, message: 'reworded' }))).toBe(true);
    expect(record.message).toMatch(/^frame refused/);
  }
});

test('the rejection by a released version is recognised by its text', () => {
  expect(isFrameRejected(new SwarmError('invalid_argument', 'frame refused: kind: Invalid input'))).toBe(
    true,
  );
  expect(isFrameRejected(new SwarmError('invalid_argument', 'no such node'))).toBe(false);
});
