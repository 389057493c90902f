import { DEFAULT_CLUSTER_SETTINGS, failoverSettingsOf } from '@skep/model';
import { defaultAddressPools } from '@skep/model/address-pools';
import { expect, test } from 'vitest';

import type { AppliedEntry } from '../../apply.ts';
import { aService } from '../../testing/objects.ts';
import { migrate, oldStore } from '../../testing/previous-release.ts';

const oldest = { id: 'c', spec: { name: 'c' }, addressPools: ['10.0.0.0/8'], subnetPrefixLength: 24 };

const settingsOf = ({ history }: AppliedEntry) =>
  history.map(({ record }) => (record.type === 'event' ? record.attributes?.['setting'] : undefined));

test('a cluster of 0.1.0 gets the safe defaults, each with an event, but no open port and no retention', () => {
  const store = oldStore({ cluster: [oldest] });
  const applied = migrate(store);
  const cluster = store.view().cluster();
  expect(cluster).toMatchObject({
    ...DEFAULT_CLUSTER_SETTINGS,
    publishIpv6: false,
    historyRetentionMs: 0,
    addressPools: [...defaultAddressPools(), '10.0.0.0/8'],
  });
  expect(failoverSettingsOf(cluster).networkVolumes).toBe(false);
  expect(settingsOf(applied).join(' ')).toBe(
    'addressPools deployerPermissions volumeFailover restrictLoopback maskSensitiveValues strictNodeAddresses ' +
      'portReadiness startFirst pinDigests portTakeoverDelayMs logDriver systemReserved failover.networkVolumes',
  );
});

test("an administrator's choices stay, without events", () => {
  const chosen = {
    ...oldest,
    ...DEFAULT_CLUSTER_SETTINGS,
    deployerRights: ['host.network'],
    volumeFailover: true,
    pinDigests: false,
    failover: { networkVolumes: true },
    logDriver: { name: 'journald' },
  };
  const store = oldStore({ cluster: [chosen] });
  expect(settingsOf(migrate(store))).toEqual([]);
  expect(store.view().cluster()).toMatchObject(chosen);
});

const job = (id: string, totalCompletions: number) => ({
  ...aService(id),
  spec: { ...aService(id).spec, mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions } },
  schedule: { nextTickMs: 5000, runCount: 0, runs: [] },
});

test('a scheduled job that 0.3.0 had scaled to 0 is suspended', () => {
  const store = oldStore({ service: [job('stopped', 0), job('active', 1)] });
  expect(settingsOf(migrate(store))).toEqual(['schedule']);
  expect(store.view().get('service', 'stopped')?.schedule).toEqual({
    runCount: 0,
    runs: [],
    suspended: { by: 'upgrade', sinceMs: 9000 },
  });
  expect(store.view().get('service', 'active')?.schedule).toEqual(job('active', 1).schedule);
});

test('a scheduled job with 0 replicas that has run under 0.4.0 keeps running', () => {
  const actor = { name: 'system', from: 'leader', via: 'system' } as const;
  const start = { atMs: 1, actor, requestId: 'r', action: 'audit.start', target: { kind: 'cluster' } };
  const store = oldStore({ service: [job('cron', 0)] }, [
    { ...start, type: 'audit', outcome: 'ok', startsChain: true },
  ]);
  migrate(store);
  expect(store.view().get('service', 'cron')?.schedule).toEqual(job('cron', 0).schedule);
});
