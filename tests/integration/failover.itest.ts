import { mustCall } from '@skep/lab';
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

test('a worker protects a bound volume, with and without a leader', async () => {
  const { lab } = fixture;
  const removal = async (): Promise<string> => (await fixture.docker('h3', 'volume rm kept')).stderr;
  const mounts = ['kept', 'forced'].map((name) => `--mount source=${name},target=/${name}`).join(' ');
  const create = `service create --name db --stop-signal KILL --constraint node.hostname==h3 ${mounts}`;
  await fixture.swarmOk('h1', create, fixture.image, 'sleep', '99999');
  await fixture.swarmOk('h1', 'service scale db=0');
  await expect.poll(removal, POLL).toContain('in use by service db');
  expect((await fixture.swarm('h3', 'volume rm kept')).stderr).toContain('in use by service db');
  const request = { method: 'DELETE', path: '/api/v1/volumes/kept?node=h3' };
  await expect(mustCall(lab.host('h1').paths.apiSocket, request)).rejects.toThrow('in use by service db');
  await fixture.dockerOk('h3', 'volume prune --all --force');
  await fixture.dockerOk('h3', 'run --rm --volume standalone:/data', fixture.image, 'true');
  await lab.switch.partition(MANAGERS, ['h3']);
  try {
    const [error] = await Promise.all([removal(), fixture.dockerOk('h3', 'volume rm standalone')]);
    expect(error).toContain('no leader is available');
    await fixture.dockerOk('h3', 'volume rm --force forced');
  } finally {
    await lab.switch.heal();
  }
  await fixture.swarmOk('h1', 'service rm db');
  await expect.poll(removal, POLL).toBe('');
  expect(await fixture.dockerOk('h3', 'volume ls --quiet')).toBe('');
  await waitSettled(lab);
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
