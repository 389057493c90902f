import { expect, test } from 'vitest';

import { moveEdge } from './histogram.ts';

test.each([
  [[2, 5], 0, 'ArrowRight', [3, 5]],
  [[4, 5], 0, 'ArrowRight', [4, 5]],
  [[2, 5], 0, 'Home', [0, 5]],
  [[2, 5], 1, 'End', [2, 10]],
  [[2, 5], 1, 'PageDown', [2, 3]],
  [[2, 5], 1, 'ArrowUp', [2, 6]],
  [[2, 5], 1, 'a', undefined],
] as const)('in %j, moves edge %i on %s to %j', (edges, side, key, expected) => {
  expect(moveEdge(edges, side, key, 10)).toEqual(expected);
});
