import { expect, test } from 'vitest';

import { middleEllipsis } from './service-cells.tsx';

test.each([
  ['10.0.0.1:5000/blog/site', '', '10.0.0.1:5000/blog/site'],
  ['10.0.0.1:5000/blog/site', ' 21b7401', '…/blog/site'],
  ['postgres:17.2-alpine', ' 21b7401', 'postgres:17.2-alpine'],
])('shortens %s with the suffix "%s" to %s', (name, suffix, expected) => {
  expect(middleEllipsis(name, 24, suffix)).toBe(expected);
});
