import { expect, test } from 'vitest';

import { volumePlace } from './volume-place.ts';

test.each<[Parameters<typeof volumePlace>[0], string]>([
  [{ driver: 'local' }, 'this node'],
  [{ driver: 'local', mountedFrom: 'nfs nas:/exports/data' }, 'nfs nas:/exports/data'],
  [{ driver: 'rclone' }, 'rclone'],
])('%j is stored on %s', (volume, place) => {
  expect(volumePlace(volume, 'this node')).toBe(place);
});
