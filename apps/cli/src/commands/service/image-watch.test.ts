import { expect, test } from 'vitest';

import { toSpec } from './create.ts';
import { applyUpdateFlags } from './update.ts';

test('--image-watch sets, keeps and removes the label', () => {
  const spec = toSpec('app', [], { imageWatch: '5m' });
  const labelsAfter = (flags: { imageWatch?: string | false }): unknown =>
    applyUpdateFlags(spec, flags, new Map()).labels;
  expect(labelsAfter({})).toEqual({ 'skep.image.watch': '5m' });
  expect(labelsAfter({ imageWatch: false })).toEqual({});
  expect(() => labelsAfter({ imageWatch: '5s' })).toThrow(
    '--image-watch "5s" is out of range; use an interval',
  );
});
