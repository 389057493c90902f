import { expect, test } from 'vitest';

import { isVersionAtLeast } from './program-version.ts';

test.each([
  ['1.8', '1.8.0', true],
  ['1.10', '1.9', true],
  ['1.8.1', '1.10', false],
  ['1.1.0~rc93+ds1', '1.1', true],
  ['6.06.1.2-generic', '6.6', true],
  ['5.15.0-122-generic', '6.6', false],
  ['build 7', '1.0', undefined],
  [undefined, '1.0', undefined],
])('%j is at least %s: %s', (version, minimum, expected) => {
  expect(isVersionAtLeast(version, minimum)).toBe(expected);
});
