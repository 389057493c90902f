import { DEFAULT_CAPABILITY_NAMES } from '@skep/model';
import { describe, expect, test } from 'vitest';

import {
  ALL_CAPABILITIES,
  DEFAULT_CAPABILITIES,
  capabilitiesOfMask,
  chooseCapabilities,
} from './capabilities.ts';

describe('capabilities', () => {
  const choose = (add: string[], drop: string[]): readonly string[] => {
    const chosen = chooseCapabilities({ add, drop, isPrivileged: false, available: ALL_CAPABILITIES });
    return chosen.ok ? chosen.value : [];
  };

  test('adds and drops capabilities', () => {
    expect(choose([], [])).toHaveLength(DEFAULT_CAPABILITIES.length);
    expect(choose(['net_admin'], ['CHOWN'])).toEqual(
      ALL_CAPABILITIES.filter(
        (name) => name === 'CAP_NET_ADMIN' || (name !== 'CAP_CHOWN' && DEFAULT_CAPABILITIES.includes(name)),
      ),
    );
    expect(choose(['SYS_TIME'], ['ALL'])).toEqual(['CAP_SYS_TIME']);
    expect(choose(['ALL'], ['SYS_ADMIN'])).toHaveLength(ALL_CAPABILITIES.length - 1);
  });

  test('decodes a kernel capability mask', () => {
    expect(capabilitiesOfMask('a80425fb')).toEqual(
      ALL_CAPABILITIES.filter((name) => DEFAULT_CAPABILITIES.includes(name)),
    );
  });

  test('the default capabilities are those that need no extra permission', () => {
    expect(DEFAULT_CAPABILITY_NAMES.map((name) => `CAP_${name}`).sort()).toEqual(
      [...DEFAULT_CAPABILITIES].sort(),
    );
  });
});
