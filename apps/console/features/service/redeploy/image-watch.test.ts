import { expect, test } from 'vitest';

import { IMAGE_WATCH_LABEL, parseWatchInterval } from '@skep/model';

import { watchIntervalMs, watchIntervalOf, watchPatch } from './image-watch.ts';

test.each(['59s', '1m', '1h30m', '7d', '7d1s', '5', ''])(
  'agrees with the manager on the interval %j',
  (text) => {
    const parsed = parseWatchInterval(text);
    expect(watchIntervalMs(text)).toBe(parsed.ok ? parsed.value : undefined);
  },
);

test('reads and writes only the label of the watch', () => {
  expect(watchIntervalOf({ [IMAGE_WATCH_LABEL]: '5m' })).toBe('5m');
  expect(watchIntervalOf({ [IMAGE_WATCH_LABEL]: 'off' })).toBeUndefined();
  expect(watchPatch(' 1h 30m')).toEqual({ labels: { [IMAGE_WATCH_LABEL]: '1h30m' } });
  expect(watchPatch(undefined)).toEqual({ labels: { [IMAGE_WATCH_LABEL]: null } });
});
