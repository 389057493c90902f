import { expect, test } from 'vitest';

import { settingsPatch } from './cluster-settings.ts';

test('only what is named is changed, in the units of the API', () => {
  expect(settingsPatch({ dispatcherHeartbeat: '20s' })).toEqual({
    ok: true,
    value: { dispatcher: { heartbeatPeriodNs: 20_000_000_000 } },
  });
  expect(settingsPatch({ autolock: 'false', certExpiry: '48h', taskHistoryLimit: '3' })).toEqual({
    ok: true,
    value: {
      autoLockManagers: false,
      ca: { nodeCertExpiryNs: 172_800_000_000_000 },
      orchestration: { taskHistoryRetentionLimit: 3 },
    },
  });
});

test('without any setting it says how to name one', () => {
  expect(settingsPatch({})).toMatchObject({ ok: false, error: { code: 'invalid_argument' } });
});

test.each([
  ['host.paths, host.network', ['host.paths', 'host.network']],
  ['all', ['host.paths', 'host.privileges', 'host.network']],
  ['none', []],
])('deployers get the rights %s', (deployerPermissions, expected) => {
  expect(settingsPatch({ deployerPermissions })).toEqual({
    ok: true,
    value: { deployerPermissions: expected },
  });
});

test('a right that there is not is refused with those that there are', () => {
  expect(() => settingsPatch({ deployerPermissions: 'paths' })).toThrow(
    'unknown permission "paths"; use all, none, or a comma-separated list of host.paths, host.privileges, host.network',
  );
});
