import { expect, test } from 'vitest';

import { kernelFeatures } from './programs.ts';

test.each([
  ['5.10.0-32-amd64', false, false, false],
  ['5.15.0-119-generic', true, false, false],
  ['6.1.0-28-arm64', true, false, false],
  ['6.6.13', true, false, true],
  ['6.7.1', true, true, true],
  ['7.0.0-rc1', true, true, true],
  ['strange', false, false, false],
])(
  'kernel %s has a coarse clock: %s, counts packets redirected to a peer: %s, has tcx: %s',
  (release, hasCheapClock, hasCountedPeers, hasTcx) => {
    expect(kernelFeatures(release)).toEqual({
      hasCoarseClock: hasCheapClock,
      hasPeerStats: hasCountedPeers,
      hasTcx,
    });
  },
);
