import { expect, test } from 'vitest';

import { IMAGE_WATCH_LABEL } from '@skep/model';

import { watchIntervalMs, watchIntervalOf, watchPatch } from './image-watch.ts';

test('an interval may contain spaces', () => {
  expect(['1h 30m', '59s', 'off'].map(watchIntervalMs)).toEqual([5_400_000, undefined, undefined]);
});

test('reads and writes only the label of the watch', () => {
  expect(watchIntervalOf({ [IMAGE_WATCH_LABEL]: '5m' })).toBe('5m');
  expect(watchIntervalOf({ [IMAGE_WATCH_LABEL]: 'off' })).toBeUndefined();
  expect(watchPatch(' 1h 30m')).toEqual({ labels: { [IMAGE_WATCH_LABEL]: '1h30m' } });
  expect(watchPatch(undefined)).toEqual({ labels: { [IMAGE_WATCH_LABEL]: null } });
});
