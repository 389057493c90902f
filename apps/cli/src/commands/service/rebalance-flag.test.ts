import { expect, test } from 'vitest';

import { toSpec } from './create.ts';
import { applyUpdateFlags } from './update.ts';

test.each([
  [{}, { 'skep.rebalance': 'false' }],
  [{ rebalance: 'true' }, { 'skep.rebalance': 'true' }],
  [{ rebalance: 'default' }, {}],
] as const)('after --rebalance false, an update with %j leaves the labels %j', (flags, labels) => {
  const spec = toSpec('app', [], { rebalance: 'false' });
  expect(applyUpdateFlags(spec, flags, new Map()).labels).toEqual(labels);
});
