import { expect, test } from 'vitest';

import { volumeLocation } from './volume-location.ts';

test.each<[Parameters<typeof volumeLocation>[0], string]>([
  [{ driver: 'local' }, 'this node'],
  [{ driver: 'local', mountedFrom: 'nfs nas:/exports/data' }, 'nfs nas:/exports/data'],
  [{ driver: 'rclone' }, 'rclone'],
])('%j is stored on %s', (volume, location) => {
  expect(volumeLocation(volume, 'this node')).toBe(location);
});
