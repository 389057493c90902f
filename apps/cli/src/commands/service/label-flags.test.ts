import { expect, test } from 'vitest';

import { toSpec } from './create.ts';
import { applyUpdateFlags } from './update.ts';

test.each([
  ['peerDiscovery', 'skep.peer-discovery'],
  ['atMostOnce', 'skep.at-most-once'],
])('%s sets, keeps and removes the label %s', (flag, label) => {
  const spec = toSpec('app', [], { [flag]: true });
  expect(applyUpdateFlags(spec, {}, new Map()).labels).toEqual({ [label]: 'true' });
  expect(applyUpdateFlags(spec, { [flag]: false }, new Map()).labels).toEqual({});
});
