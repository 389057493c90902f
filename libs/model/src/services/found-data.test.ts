import fc from 'fast-check';
import { expect, test } from 'vitest';

import { normalizeHostPath } from '../volumes/data-directories.ts';
import { parseSlotVolume, slotVolumeName, slotVolumePrefix } from './found-data.ts';

const PREFIX = slotVolumePrefix('shop_db', 2);

test('the name of a kept volume shows its service, slot and path', () => {
  expect(slotVolumeName(PREFIX, '/var/lib/mysql/')).toBe('shop_db.2.anonymous.var.lib.mysql');
  expect(slotVolumeName(PREFIX, `/${'a'.repeat(250)}`)).toBeUndefined();
  expect(parseSlotVolume('shop_db.2.data')).toBeUndefined();
});

test('every path gets a valid name that leads back to it', () => {
  const segment = fc.string({
    unit: fc.constantFrom('a', '2', 'e', '_', '.', '-', ' ', 'é', '𝄞'),
    maxLength: 4,
  });
  fc.assert(
    fc.property(fc.array(segment, { maxLength: 3 }), (segments) => {
      const target = normalizeHostPath(`/${segments.join('/')}/x`);
      const name = slotVolumeName(PREFIX, target) ?? '';
      expect(name).toMatch(/^[\w.-]+$/);
      expect(parseSlotVolume(name)).toEqual({ service: 'shop_db', slot: 2, target });
    }),
    { seed: 1 },
  );
});
