import fc from 'fast-check';
import { expect, test } from 'vitest';

import { FrameDecoder, encodeFrame, frameHeader } from './framing.ts';

test('the header has Docker’s format', () => {
  expect([...frameHeader('stderr', 0x01_02_03_04)]).toEqual([2, 0, 0, 0, 1, 2, 3, 4]);
});

const frames = fc.array(
  fc.record({
    stream: fc.constantFrom('stdin' as const, 'stdout' as const, 'stderr' as const, 'systemerr' as const),
    payload: fc.uint8Array({ maxLength: 300 }),
  }),
);

test('decodes frames from chunks of any size', () => {
  fc.assert(
    fc.property(frames, fc.integer({ min: 1, max: 50 }), (sent, chunkSize) => {
      const bytes = Buffer.concat(sent.map(({ stream, payload }) => encodeFrame(stream, payload)));
      const decoder = new FrameDecoder();
      const received = [];
      for (let i = 0; i < bytes.length; i += chunkSize) {
        received.push(...decoder.push(bytes.subarray(i, i + chunkSize)));
      }
      expect(received.map(({ stream, payload }) => [stream, [...payload]])).toEqual(
        sent.map(({ stream, payload }) => [stream, [...payload]]),
      );
    }),
  );
});
