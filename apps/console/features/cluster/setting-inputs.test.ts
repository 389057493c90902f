import type { ClusterRow } from '@skep/contract';
import { DEFAULT_CLUSTER_SETTINGS, failoverSettingsOf } from '@skep/model';
import { defaultClusterSpec } from '@skep/model/defaults';
import { expect, test } from 'vitest';

import { readEdits, settingInputs } from './setting-inputs.ts';

const spec = { ...defaultClusterSpec('lab'), ca: { nodeCertExpiryNs: 1 } };
const cluster = {
  ...DEFAULT_CLUSTER_SETTINGS,
  failover: failoverSettingsOf({ failover: { networkVolumes: true, holdTimeoutMs: 0 } }),
  spec,
  addressPools: ['10.0.0.0/8'],
  subnetPrefixLength: 24,
} as unknown as ClusterRow;
const INPUTS = Object.values(settingInputs(cluster, String as never)).flat();

test('an unchanged input is neither sent nor validated', () => {
  const edits = Object.fromEntries(INPUTS.map(({ path, text }) => [path, text]));
  expect(readEdits(INPUTS, edits)).toEqual({ patch: {}, invalid: [] });
});

test('patches the changed inputs in the units of the API', () => {
  const { patch } = readEdits(INPUTS, {
    name: ' shop ',
    'ca.nodeCertExpiryNs': '30',
    'dispatcher.heartbeatPeriodNs': '1,5',
    'alertThresholds.cpuPercent': '0',
    'alertThresholds.durationMs': '2',
    'failover.holdTimeoutMs': '5m',
    'failover.networkVolumes': 'false',
    reservedPorts: '22, 8000-8010',
    'systemReserved.memoryBytes': '1,5g',
  });
  expect(patch).toEqual({
    name: 'shop',
    ca: { nodeCertExpiryNs: 30 * 86_400e9 },
    dispatcher: { heartbeatPeriodNs: 1.5e9 },
    alertThresholds: { cpuPercent: 0, durationMs: 120_000 },
    failover: { holdTimeoutMs: 300_000, networkVolumes: false },
    reservedPorts: ['22', '8000-8010'],
    systemReserved: { memoryBytes: 1.5 * 2 ** 30 },
  });
});

test.each([
  ['name', ' '],
  ['orchestration.taskHistoryRetentionLimit', '-1'],
  ['orchestration.taskHistoryRetentionLimit', '1.5'],
  ['orchestration.taskHistoryRetentionLimit', ''],
  ['ca.nodeCertExpiryNs', 'soon'],
  ['dispatcher.heartbeatPeriodNs', '0'],
  ['alertThresholds.diskPercent', '0'],
  ['failover.holdTimeoutMs', '2d'],
  ['addressPools', ''],
  ['addressPools', 'fd00::/8'],
  ['subnetPrefixLength', '30'],
  ['reservedPorts', '22, ssh'],
])('rejects %s = %j', (path, text) => {
  expect(readEdits(INPUTS, { [path]: text })).toEqual({ patch: {}, invalid: [path] });
});
