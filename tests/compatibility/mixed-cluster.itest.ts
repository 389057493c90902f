import { beforeAll, describe, expect, test, vi } from 'vitest';

import { createClient, type ResponseOf } from '@skep/contract';
import { callSocket, mustCall, type Host } from '@skep/lab';

import { LabFixture } from '../integration/lab-fixture.ts';
import { HostPrograms } from './host-programs.ts';
import { releasedWorkerSteps } from './released-worker-steps.ts';
import { RELEASES } from './releases.ts';
import {
  EVENTUALLY,
  PAGE,
  RESOURCE_FLAGS,
  createResources,
  createWorkloads,
  fetchPage,
  get,
  post,
  readContainers,
  readHistory,
  readState,
  waitForHistory,
} from './sample-cluster.ts';
import { writeUpgradePackage } from './upgrade-package.ts';

vi.setConfig({ testTimeout: 300_000, hookTimeout: 400_000 });

const LOGIN = { registry: 'registry.example.com', credentials: { username: 'ada', password: 'secret' } };

/** The tests are the steps of one rolling upgrade and its rollback. Until the rollback is complete, no step may replace a task or restart a container. */
describe.each(RELEASES)('a cluster of three $version managers', (release) => {
  const fixture = new LabFixture({ hosts: 3, managers: 3, isBare: true });
  const host = (name: string): Host => fixture.lab.host(name);
  let programs: Readonly<Record<'h1' | 'h2' | 'h3', HostPrograms>>;
  let original: { state: object; history: string[]; containers: string[][]; tasks: string[] };

  const readAllContainers = (): Promise<string[][]> => Promise.all(fixture.lab.hosts.map(readContainers));

  async function readTasks(): Promise<string[]> {
    const { items } = (await get(host('h1'), '/api/v1/tasks?service=web')) as ResponseOf<'listTasks'>;
    return items.map(({ id, desiredState }) => `${id} ${desiredState}`).sort();
  }

  /**
   * Asserts that every manager has the original state and history, and that the original containers still serve on
   * every host.
   */
  async function expectIntact(): Promise<void> {
    for (const each of fixture.lab.hosts) {
      // A restarted manager needs time to catch up.
      await vi.waitFor(async () => {
        expect(await readState(each), each.paths.name).toMatchObject(original.state);
        expect(await readHistory(each), each.paths.name).toEqual(expect.arrayContaining(original.history));
        expect(await fetchPage(fixture, each), each.paths.name).toBe(PAGE);
      }, EVENTUALLY);
    }
    expect(await readTasks()).toEqual(original.tasks);
    expect(await readAllContainers()).toEqual(original.containers);
  }

  /** Asserts that the log of a container that the release started still grows, and has each line once. */
  async function expectLogging(): Promise<void> {
    const readLines = async (): Promise<string[]> => (await fixture.dockerOk('h1', 'logs alone')).split('\n');
    const { length } = await readLines();
    await vi.waitFor(async () => {
      const lines = await readLines();
      expect(lines.length).toBeGreaterThan(length);
      expect(lines).toEqual(lines.map((_, index) => String(index + 1)));
    }, EVENTUALLY);
  }

  async function expectLeader(name: string): Promise<void> {
    const { members } = (await get(host(name), '/api/v1/cluster/raft')) as ResponseOf<'getRaft'>;
    expect(members.find(({ isLeader }) => isLeader)?.name).toBe(name);
  }

  const transfer = (node: string): Promise<unknown> =>
    post(host('h1'), '/api/v1/cluster/raft/transfer', { node });

  /** Transfers leadership, with retries: a transfer is rejected until the target has caught up. */
  async function elect(name: string): Promise<void> {
    await vi.waitFor(async () => {
      await transfer(name);
      await expectLeader(name);
    }, EVENTUALLY);
  }

  /** Asserts that a write through each manager reaches all managers. */
  async function expectReplication(): Promise<void> {
    for (const writer of fixture.lab.hosts) {
      const labels = { written: crypto.randomUUID() };
      const request = { method: 'PATCH', path: '/api/v1/nodes/h1', body: { labels } };
      // An election, which a busy machine can cause at any time, interrupts a write.
      await vi.waitFor(() => mustCall(writer.paths.apiSocket, request), EVENTUALLY);
      for (const reader of fixture.lab.hosts) {
        await vi.waitFor(async () => {
          expect(await get(reader, request.path)).toMatchObject({ spec: { labels } });
        }, EVENTUALLY);
      }
    }
  }

  beforeAll(async () => {
    const programsOf = (name: string): HostPrograms =>
      new HostPrograms(host(name), ['--upgrade-command=/bin/true']);
    programs = { h1: programsOf('h1'), h2: programsOf('h2'), h3: programsOf('h3') };
    await Promise.all(Object.values(programs).map((each) => each.switchToRelease(release)));
    const { address } = host('h1').paths;
    await post(host('h1'), '/local/v1/init', { advertiseAddr: address });
    // A leader moves the tasks of a node after three missed heartbeats, or one and a half after an election. With this
    // period neither a slow restart nor an election can do that. A 0.1.0 session keeps the period that it was opened
    // with, so the period is set before h2 and h3 join, and the change of leader below renews the session of h1.
    await fixture.dockerOk('h1', 'swarm update --dispatcher-heartbeat 10m');
    await createResources(host('h1'));
    const token = await fixture.dockerOk('h1', 'swarm join-token --quiet manager');
    for (const name of ['h2', 'h3']) {
      await fixture.dockerOk(name, 'swarm', 'join', '--token', token, `${address}:2377`);
    }
    await fixture.lab.waitReady(3, EVENTUALLY.timeout);
    await elect('h2');
    await createWorkloads(fixture);
    original = {
      history: await waitForHistory(host('h1')),
      state: await readState(host('h1')),
      containers: await readAllContainers(),
      tasks: await readTasks(),
    };
    expect(original.containers.map((list) => list.length)).toEqual([2, 1, 1]);
  });

  test('works with one upgraded host, under a released and under an upgraded leader', async () => {
    await programs.h3.switchToToday();
    await elect('h2');
    await expectReplication();
    await expectIntact();
    await elect('h3');
    await expectReplication();
    await expectIntact();
  });

  if (release.storeLevel > 0) {
    test('accepts the standard field names under a released leader', async () => {
      const destination = { type: 'webhook', format: 'slack', url: 'http://127.0.0.1:9/' } as const;
      const body = { destination, minSeverity: 'error', language: 'en' } as const;
      const item = {
        destination: { format: 'slack' },
        place: { form: 'slack' },
        minSeverity: 'error',
        least: 'error',
      };
      const path = '/api/v1/cluster/notification-channels/ops';
      // The current client, connected to a released manager.
      const client = createClient(async (request) => {
        const sent = { ...request, body: JSON.parse(request.body ?? '{}') as unknown };
        const response = await callSocket(host('h2').paths.apiSocket, sent);
        return { status: response.status, body: JSON.stringify(response.body) };
      });
      await vi.waitFor(async () => {
        await elect('h2');
        expect(await mustCall(host('h3').paths.apiSocket, { method: 'PUT', path, body })).toMatchObject({
          item,
        });
        expect(
          await client.call('putNotificationChannel', { params: { channel: 'ops' }, body }),
        ).toMatchObject({ item });
        await mustCall(host('h3').paths.apiSocket, { method: 'DELETE', path });
      }, EVENTUALLY);
    });
  }

  if (release.storeLevel === 0) {
    test('rejects a feature that the released managers lack', async () => {
      await vi.waitFor(async () => {
        await transfer('h3');
        const login = post(host('h3'), '/api/v1/registry-logins', LOGIN);
        await expect(login).rejects.toThrow('on all managers: upgrade h1, h2');
      }, EVENTUALLY);
    });

    test('moves the leadership away from a manager that cannot run `swarm upgrade`', async () => {
      await elect('h3');
      const file = writeUpgradePackage(fixture.lab.paths.root);
      await fixture.swarmOk('h3', 'upgrade', '--skip-missing', '--detach', file);
      await vi.waitFor(() => transfer('h1'), EVENTUALLY);
      await vi.waitFor(() => expectLeader('h3'), EVENTUALLY);
      await fixture.swarmOk('h3', 'upgrade', 'cancel');
      await expectIntact();
    });
  }

  test('is intact after the upgrade, and a new service can use its resources', async () => {
    await programs.h1.switchToToday();
    await programs.h2.switchToToday();
    await expectIntact();
    await expectLogging();
    const script =
      'test "$(cat /text /run/secrets/word /data/file)" = "$0" -a "$(wget -qO- http://web/)" = "$0"';
    await fixture.dockerOk(
      'h1',
      `service create --detach=false --quiet --name next --mode replicated-job ${RESOURCE_FLAGS}`,
      ...[fixture.image, 'sh', '-c', script, PAGE.trim()],
    );
    await fixture.dockerOk('h1', 'service rm next');
    // The leader learns the level of a manager shortly after that manager has connected.
    await vi.waitFor(() => post(host('h1'), '/api/v1/registry-logins', LOGIN), EVENTUALLY);
  });

  test('rolls back with the objects that the upgraded managers wrote', async () => {
    await programs.h2.switchToRelease(release);
    await elect('h2');
    await expectIntact();
    await programs.h1.switchToRelease(release);
    await expectReplication();
    await expectIntact();
  });

  // The newest release whose workers lack the features of these steps.
  if (release.version === '0.2.0') {
    describe('with current managers and a released worker', () => {
      beforeAll(async () => {
        await programs.h1.switchToToday();
        await vi.waitFor(() => fixture.dockerOk('h1', 'node demote h2'), EVENTUALLY);
        await vi.waitFor(async () => {
          expect(await get(host('h2'), '/local/v1/info')).toMatchObject({ role: 'worker', state: 'active' });
        }, EVENTUALLY);
      });

      releasedWorkerSteps(fixture);
    });
  }
});
