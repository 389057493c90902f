import { copyFileSync, globSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';

import { VERSION } from '@skep/kernel';

import { runReleasedCli, waitForManager } from './host-programs.ts';
import { MANAGERS, ReleasedCluster, WORKER } from './released-cluster.ts';
import { PREVIOUS, RELEASES } from './releases.ts';
import { EVENTUALLY, PAGE, fetchPage, get, post } from './sample-cluster.ts';

vi.setConfig({ testTimeout: 300_000, hookTimeout: 400_000 });

const CONFIG = { name: 'later', data: btoa('text') };

/** The tests are the steps of one upgrade. Until it is complete, no step may replace a task or restart a container. */
describe(`a rolling upgrade from ${PREVIOUS.version}`, () => {
  const cluster = new ReleasedCluster();
  const { fixture } = cluster;
  const traffic = { isOn: true, count: 0, failed: [] as string[], ended: Promise.resolve() };

  async function sendRequests(): Promise<void> {
    while (traffic.isOn) {
      const host = fixture.lab.hosts[(traffic.count += 1) % fixture.lab.hosts.length]!;
      if ((await fetchPage(fixture, host)) !== PAGE) {
        traffic.failed.push(`${host.paths.name} at ${new Date().toISOString()}`);
      }
    }
  }

  async function stopRequests(): Promise<void> {
    traffic.isOn = false;
    await traffic.ended;
  }

  beforeAll(async () => {
    await cluster.create(PREVIOUS);
    await cluster.expectServing();
    traffic.ended = sendRequests();
  });
  afterAll(stopRequests);

  test('an upgraded worker works with the released managers, and can be downgraded', async () => {
    await cluster.programs(WORKER).switchToToday();
    const job = `service create --detach=false --quiet --name job --mode replicated-job --mount target=/cache`;
    await fixture.dockerOk(
      'h1',
      `${job} --constraint node.hostname==${WORKER}`,
      fixture.image,
      'touch',
      '/cache/file',
    );
    await fixture.dockerOk('h1', 'service rm job');
    await cluster.programs(WORKER).switchToRelease(PREVIOUS);
    await cluster.expectIntact();
  });

  test('an upgraded manager serves the API, and returns the leadership to a released one', async () => {
    await cluster.programs('h3').switchToToday();
    await cluster.elect('h3');
    await expect.poll(() => cluster.leader('h3'), EVENTUALLY).toMatch(/^h[12]$/);
    await vi.waitFor(() => post(cluster.host('h3'), '/api/v1/secrets', CONFIG), EVENTUALLY);
    await fixture.swarmOk('h3', 'secret', 'rm', CONFIG.name);
    await cluster.expectReplication();
    await cluster.expectIntact();
  });

  test('the upgrade can be undone halfway', async () => {
    await cluster.programs('h3').switchToRelease(PREVIOUS);
    await cluster.elect('h3');
    await cluster.expectReplication();
    await cluster.expectIntact();
  });

  test('while the last released manager is down, changes are refused with the remedy', async () => {
    await cluster.programs('h2').switchToToday();
    await cluster.programs('h3').switchToToday();
    await cluster.programs('h1').stop();
    await vi.waitFor(async () => {
      await expect(post(cluster.host('h2'), '/api/v1/configs', CONFIG)).rejects.toThrow(
        'upgrade or demote h1',
      );
    }, EVENTUALLY);
    await cluster.expectState('h3');
    expect(await fixture.swarmOk('h2', 'service', 'logs', '--tail', '1', 'web')).toBe('');
    await expect
      .poll(async () => (await fixture.swarm('h2', 'doctor')).stdout, EVENTUALLY)
      .toContain('demote h1');
  });

  test('the last manager completes the upgrade, without a failed request', async () => {
    await cluster.programs('h1').startToday();
    await waitForManager(cluster.host('h1'), VERSION);
    await expect.poll(() => cluster.events('cluster.migrated'), EVENTUALLY).toHaveLength(1);
    await cluster.expectReplication();
    await cluster.expectIntact();
    await cluster.expectLogging();
    await stopRequests();
    expect(traffic.failed).toEqual([]);
    expect(traffic.count).toBeGreaterThan(100);
    expect(await cluster.events('cluster.default_applied')).toEqual([]);
    await cluster.expectUsableResources();
    for (const name of MANAGERS) {
      expect(
        globSync(join(cluster.host(name).paths.dataRoot, 'raft/snapshots/*.snapshot')),
        name,
      ).not.toEqual([]);
    }
  });

  test('a worker that missed the upgrade follows an update, and cannot become a manager', async () => {
    await fixture.swarmOk('h1', 'service', 'update', '--force', '--stop-grace-period', '1s', 'web');
    await cluster.expectServing();
    expect(await fixture.dockerOk(WORKER, 'ps --quiet --filter name=web')).not.toBe('');
    expect((await fixture.swarm('h1', 'doctor')).stdout).toMatch(new RegExp(`older version .*${WORKER}`));
    expect((await fixture.docker('h1', `node promote ${WORKER}`)).stderr).toContain('upgrade it');
  });

  test('the release restores the copy that the migration kept', async () => {
    const [message = ''] = await cluster.events('cluster.migrated');
    const [, path = '', name = ''] = / is in (\S+) on (\S+)$/.exec(message) ?? [];
    const [copy = '', passphrase = ''] = ['.backup', '.passphrase'].map((extension) => {
      const target = join(fixture.folder, `copy${extension}`);
      copyFileSync(path.replace('.backup', extension), target);
      return target;
    });
    const host = cluster.host(name);
    await Promise.all(MANAGERS.map((each) => post(cluster.host(each), '/local/v1/leave', { force: true })));
    await cluster.programs(name).switchToRelease(PREVIOUS);
    const flags = ['--passphrase-file', passphrase, '--advertise-addr', host.paths.address];
    await runReleasedCli(PREVIOUS, host, ['restore', copy, ...flags]);
    await waitForManager(host, PREVIOUS.version);
    const { items } = (await get(host, '/api/v1/services')) as { items: { spec: { name: string } }[] };
    expect(items.map(({ spec }) => spec.name).sort()).toEqual(['shop_idle', 'web']);
  });
});

describe.each(RELEASES.filter((release) => release !== PREVIOUS))('a cluster of $version', (release) => {
  const cluster = new ReleasedCluster();
  const hosts = [WORKER, ...MANAGERS];

  beforeAll(() => cluster.create(release));

  test('gets an error that names the step if one host is upgraded', async () => {
    await cluster.programs(WORKER).switchToToday();
    await expect
      .poll(async () => (await cluster.fixture.swarm(WORKER, 'doctor')).stdout, EVENTUALLY)
      .toMatch(/stop Skep on all managers/i);
    await cluster.expectServing();
  });

  test('is intact after all hosts were stopped and upgraded, and has the safe defaults', async () => {
    await Promise.all(hosts.map((name) => cluster.programs(name).stop()));
    await Promise.all(hosts.slice(0, -1).map((name) => cluster.programs(name).startToday()));
    await vi.waitFor(async () => {
      await expect(post(cluster.host('h1'), '/api/v1/configs', CONFIG)).rejects.toThrow(
        'on h3, stop Skep, install the new version and start it',
      );
    }, EVENTUALLY);
    await cluster.programs('h3').startToday();
    await waitForManager(cluster.host('h3'), VERSION);
    await expect.poll(() => cluster.events('cluster.default_applied'), EVENTUALLY).not.toEqual([]);
    expect(await get(cluster.host('h1'), '/api/v1/cluster')).toMatchObject({
      volumeFailover: false,
      maskSensitiveValues: true,
      strictNodeAddresses: true,
      historyRetentionMs: 0,
    });
    await cluster.expectReplication();
    await cluster.expectUsableResources();
    await cluster.expectIntact();
    await cluster.expectLogging();
  });
});
