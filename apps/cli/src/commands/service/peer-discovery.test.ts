import { expect, test } from 'vitest';

import { toSpec } from './create.ts';
import { applyUpdateFlags } from './update.ts';

test('--peer-discovery sets, keeps and removes the label', () => {
  const spec = toSpec('app', [], { peerDiscovery: true });
  expect(applyUpdateFlags(spec, {}, new Map()).labels).toEqual({ 'skep.peer-discovery': 'true' });
  expect(applyUpdateFlags(spec, { peerDiscovery: false }, new Map()).labels).toEqual({});
});
