import { existsSync } from 'node:fs';
import { join } from 'node:path';

import type { ResponseOf } from '@skep/contract';
import { afterAll, describe, expect, test, vi } from 'vitest';

import { callSocket, mustCall } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

/** The tasks run on the worker h4. Requests go to the follower h2, which relays them to the leader h1. */
const fixture = new LabFixture({ hosts: 4, managers: 3, isReusable: true });
const WAIT = { timeout: 60_000, interval: 200 };

type EndedTasks = ResponseOf<'listEndedTasks'>;

const api = (): string => fixture.lab.host('h2').paths.apiSocket;
const patchCluster = (body: object): Promise<unknown> =>
  mustCall(api(), { method: 'PATCH', path: '/api/v1/cluster', body });
const endedTasks = async (service: string): Promise<EndedTasks> =>
  (await mustCall(api(), { method: 'GET', path: `/api/v1/logs/tasks?service=${service}` })) as EndedTasks;
const logConfigOf = async (container: string): Promise<unknown> =>
  JSON.parse(
    await fixture.dockerOk('h4', 'inspect', '--format', '{{json .HostConfig.LogConfig}}', container),
  );

/** Waits until this many tasks of a service have left the task history and have retained logs. */
function waitRetained(service: string, count: number): Promise<EndedTasks['items']> {
  return vi.waitFor(async () => {
    const retained = (await endedTasks(service)).items.filter(({ sizeBytes }) => sizeBytes !== undefined);
    expect(retained).toHaveLength(count);
    return retained;
  }, WAIT);
}

afterAll(async () => {
  await patchCluster({ logDriver: null, logRetention: null });
});

describe('logs of ended tasks', () => {
  let scaledAway = '';

  test('a replica that was scaled away is readable by ID, by slot and with its service', async () => {
    await fixture.dockerOk(
      'h2',
      'service create --detach --name kept --replicas 2 --constraint node.hostname==h4 --env SLOT={{.Task.Slot}}',
      ...[
        fixture.image,
        'sh',
        '-c',
        'trap "echo bye $SLOT; exit 7" TERM; echo hello $SLOT; sleep 3000 & wait',
      ],
    );
    await fixture.waitReplicas('h2', 'kept', '2/2');
    await fixture.dockerOk('h2', 'service scale --detach kept=1');
    const [task] = await waitRetained('kept', 1);
    expect(task).toMatchObject({ service: 'kept', slot: 2, node: 'h4', exitCode: 7 });
    scaledAway = task?.id ?? '';
    expect(await fixture.swarmOk('h2', 'logs --raw', scaledAway)).toBe('hello 2\nbye 2');
    expect(await fixture.swarmOk('h2', 'logs --raw --tail 1 kept.2')).toBe('bye 2');
    const all = await fixture.swarmOk('h2', 'service logs kept');
    expect(all).toContain(`kept.2.${scaledAway.slice(0, 12)}@h4 | bye 2`);
    expect(all).toContain('| hello 1');
    // The Docker CLI fails on a line whose task it cannot inspect.
    expect(await fixture.dockerOk('h2', 'service logs kept')).toMatch(/^kept\.1\.\w+@h4 +\| hello 1$/);
  });

  test('the default size limit applies to tasks and standalone containers, and a change restarts nothing', async () => {
    const running = await fixture.dockerOk('h4', 'ps --quiet --filter name=kept');
    const initial = { Type: 'json-file', Config: { 'max-size': '20m', 'max-file': '5' } };
    expect(await logConfigOf(running)).toEqual(initial);
    await fixture.swarmOk('h2', 'update --log-opt max-size=1m');
    const changed = { 'max-size': '1m', 'max-file': '5' };
    await vi.waitFor(async () => {
      const container = await fixture.dockerOk('h4', 'create --log-driver json-file', fixture.image, 'true');
      const config = await logConfigOf(container);
      await fixture.dockerOk('h4', 'rm', container);
      expect(config).toEqual({ Type: 'json-file', Config: changed });
    }, WAIT);
    expect(
      await mustCall(fixture.lab.host('h2').paths.dockerSocket, { method: 'GET', path: '/swarm' }),
    ).toMatchObject({
      Spec: { TaskDefaults: { LogDriver: { Name: 'json-file', Options: changed } } },
    });
    expect(await fixture.dockerOk('h4', 'ps --quiet --filter name=kept')).toBe(running);
    expect(await logConfigOf(running)).toEqual(initial);
  });

  test('a reader learns that the node is down, and the logs of a removed service survive a restart of swarmd', async () => {
    await fixture.dockerOk('h2', 'service rm kept');
    await waitRetained('kept', 2);
    const host = fixture.lab.host('h4');
    await host.killAgent();
    const { stderr, exitCode } = await fixture.swarm('h2', 'logs', scaledAway);
    expect([exitCode, stderr]).toEqual([3, expect.stringContaining('is down or does not respond (h4)')]);
    expect((await endedTasks('kept')).missing).toMatchObject([{ node: 'h4' }]);
    await host.startAgent();
    await waitRetained('kept', 2);
    const lines = await fixture.swarmOk('h2', 'logs --raw kept');
    expect(lines.split('\n').sort()).toEqual(['bye 1', 'bye 2', 'hello 1', 'hello 2']);
  });

  test('expired logs are deleted, and a reader gets the reason', async () => {
    const directory = join(fixture.lab.host('h4').paths.dataRoot, 'engine', 'retained-logs', scaledAway);
    expect(existsSync(directory)).toBe(true);
    await patchCluster({ logRetention: { periodMs: 1_000 } });
    await waitRetained('kept', 0);
    await vi.waitFor(() => expect(existsSync(directory)).toBe(false), WAIT);
    const { status, body } = await callSocket(api(), {
      method: 'GET',
      path: `/api/v1/logs?task=${scaledAway}`,
    });
    expect([status, JSON.stringify(body)]).toEqual([404, expect.stringContaining('expire after 1s')]);
  });
});
