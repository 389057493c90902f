import { beforeAll, expect, test } from 'vitest';

import { runningContainers, taskIds, waitSettled } from './cluster-view.ts';
import { LabFixture } from './lab-fixture.ts';

/** The decisions of docs/operations/failover.md that involve a second manager or an operator. */
const fixture = new LabFixture({ hosts: 5, managers: 2, readsHistory: false });
const MANAGERS = ['h1', 'h2'];
const WORKERS = ['h3', 'h4', 'h5'];
const POLL = { timeout: 60_000, interval: 300 };

const containersOn = (hosts: readonly string[]) =>
  runningContainers(hosts.map((name) => fixture.lab.host(name)));
const servicesOn = async (hosts: readonly string[]): Promise<string[]> =>
  (await containersOn(hosts)).map(({ service }) => service).sort();

beforeAll(async () => {
  const create = 'service create --detach --stop-signal KILL --constraint node.role==worker --name';
  await fixture.swarmOk('h1', `${create} web`, fixture.image, 'sleep', '99999');
  await fixture.swarmOk('h1', `${create} writer --at-most-once`, fixture.image, 'sleep', '99999');
  await waitSettled(fixture.lab);
  for (const name of ['web', 'writer']) {
    await fixture.dockerOk('h1', 'service update --detach --constraint-rm node.role==worker', name);
  }
  await waitSettled(fixture.lab);
});

test('a leader that most nodes cannot reach hands over, and no task is replaced', async () => {
  const { lab } = fixture;
  const [leader, before] = await Promise.all([fixture.leader('h1'), taskIds(lab)]);
  await lab.switch.partition([leader], WORKERS);
  try {
    await expect.poll(() => fixture.leader('h1'), POLL).toBe(leader === 'h1' ? 'h2' : 'h1');
    await waitSettled(lab);
  } finally {
    await lab.switch.heal();
  }
  expect((await taskIds(lab)).sort()).toEqual(before.sort());
});

test('a command ends a hold, and only a confirmed power-off releases an at-most-once task', async () => {
  const { lab } = fixture;
  const host = (await containersOn(WORKERS)).find(({ service }) => service === 'writer')?.host ?? '';
  await lab.switch.partition(MANAGERS, WORKERS);
  await expect
    .poll(async () => (await fixture.swarmOk('h1', 'node ls')).match(/failoverHeld/g), POLL)
    .toHaveLength(3);
  expect(await servicesOn(MANAGERS)).toEqual([]);

  await fixture.swarmOk('h1', 'node failover --all');
  await expect.poll(() => servicesOn(MANAGERS), POLL).toEqual(['web']);
  expect((await fixture.swarm('h1', 'why writer')).stdout).toContain(
    `swarm node failover --powered-off ${host}`,
  );

  await lab.crash(host);
  await fixture.swarmOk('h1', 'node failover --powered-off --yes', host);
  await expect.poll(() => servicesOn(MANAGERS), POLL).toEqual(['web', 'writer']);

  await lab.switch.heal();
  await lab.start(host);
  await waitSettled(lab);
  expect(await servicesOn(MANAGERS)).toContain('writer');
});
