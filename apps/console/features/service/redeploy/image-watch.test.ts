import { expect, test } from 'vitest';

import { IMAGE_WATCH_LABEL } from '@skep/model';

import { watchFlags, watchIntervalMs, watchIntervalOf, watchOptionsOf, watchPatch } from './image-watch.ts';

test('an interval may contain spaces', () => {
  expect(['1h 30m', '59s', 'off'].map(watchIntervalMs)).toEqual([5_400_000, undefined, undefined]);
});

test('reads and writes only the labels of the watch', () => {
  expect(watchIntervalOf({ [IMAGE_WATCH_LABEL]: '5m' })).toBe('5m');
  expect(watchIntervalOf({ [IMAGE_WATCH_LABEL]: 'off' })).toBeUndefined();
  const cleared = { 'skep.image.range': null, 'skep.image.action': null };
  expect(watchPatch(' 1h 30m')).toEqual({ labels: { ...cleared, [IMAGE_WATCH_LABEL]: '1h30m' } });
  expect(watchPatch(undefined)).toEqual({ labels: { ...cleared, [IMAGE_WATCH_LABEL]: null } });
});

test('the options become labels and flags', () => {
  const [none, both] = [watchOptionsOf({}), { range: '^1.4', isNotifyOnly: true }];
  expect(watchOptionsOf(watchPatch('5m', both).labels as Record<string, string>)).toEqual(both);
  expect(watchFlags(none, both)).toEqual(['--image-range', '^1.4', '--image-action', 'notify']);
  expect(watchFlags(both, none)).toEqual(['--no-image-range', '--image-action', 'deploy']);
});
