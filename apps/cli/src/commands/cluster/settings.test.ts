import { expect, test } from 'vitest';

import { settingsPatch } from './settings.ts';

test('patches only the given settings, in the units of the API', () => {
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

test('patches the failover settings, including 0 and false', () => {
  const flags = {
    disconnectTimeout: '1m',
    adoptionWindow: '2s',
    failoverHold: '0',
    networkVolumeFailover: 'false',
  };
  const failover = {
    disconnectTimeoutMs: 60_000,
    adoptionWindowMs: 2000,
    holdTimeoutMs: 0,
    networkVolumes: false,
  };
  expect(settingsPatch(flags)).toEqual({ ok: true, value: { failover } });
});

test('rejects an update without settings', () => {
  expect(settingsPatch({})).toMatchObject({ ok: false, error: { code: 'invalid_argument' } });
});

test.each([
  ['host.paths, host.network', ['host.paths', 'host.network']],
  ['all', ['host.paths', 'host.privileges', 'host.network']],
  ['none', []],
])('parses the deployer permissions %s', (deployerPermissions, expected) => {
  expect(settingsPatch({ deployerPermissions })).toEqual({
    ok: true,
    value: { deployerPermissions: expected },
  });
});

test('rejects an unknown permission and lists the valid ones', () => {
  expect(() => settingsPatch({ deployerPermissions: 'paths' })).toThrow(
    'unknown permission "paths"; use all, none, or a comma-separated list of host.paths, host.privileges, host.network',
  );
});

test('--log-opt changes options, and --log-driver replaces them', () => {
  const current = { name: 'json-file', options: { 'max-size': '20m' } };
  expect(settingsPatch({ logOpt: ['max-size=-1'], logRetention: '0', logRetentionSize: '2m' })).toEqual({
    ok: true,
    value: {
      logDriver: { options: { 'max-size': '-1' } },
      logRetention: { periodMs: 0, maxBytes: 2 * 1024 ** 2 },
    },
  });
  expect(settingsPatch({ logDriver: 'json-file', logOpt: ['tag=a'] }, current)).toEqual({
    ok: true,
    value: { logDriver: { name: 'json-file', options: { 'max-size': null, tag: 'a' } } },
  });
});

test('--reserved-ports takes a list or none', () => {
  expect(settingsPatch({ reservedPorts: '22, 50-53/udp' })).toMatchObject({
    value: { reservedPorts: ['22', '50-53/udp'] },
  });
  expect(settingsPatch({ reservedPorts: 'none' })).toMatchObject({ value: { reservedPorts: [] } });
  expect(() => settingsPatch({ reservedPorts: '22,ssh' })).toThrow('--reserved-ports: "ssh" must be a port');
});
