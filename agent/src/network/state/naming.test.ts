import { describe, expect, test } from 'vitest';

import {
  DEFAULT_NAMING,
  bridgeName,
  containerMac,
  endpointIdOf,
  nodeMac,
  routedVethName,
  vxlanName,
} from './naming.ts';

describe('kernel object names', () => {
  test('fit into 15 characters', () => {
    const endpointId = endpointIdOf('c'.repeat(64), 'n'.repeat(25));
    for (const name of [
      vxlanName(DEFAULT_NAMING, 0xff_ff_ff),
      routedVethName(DEFAULT_NAMING, endpointId),
      bridgeName(DEFAULT_NAMING, 'f'.repeat(64)),
    ]) {
      expect(name.length).toBeLessThanOrEqual(15);
    }
  });

  test('MAC addresses derive from IP addresses', () => {
    expect(nodeMac('10.88.0.1')).toBe('02:53:0a:58:00:01');
    expect(containerMac('172.17.0.2')).toBe('02:42:ac:11:00:02');
  });
});
