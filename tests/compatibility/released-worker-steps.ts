import { expect, test, vi } from 'vitest';

import type { ResponseOf } from '@skep/contract';

import type { LabFixture } from '../integration/lab-fixture.ts';
import { EVENTUALLY, get, post } from './sample-cluster.ts';

const TOO_OLD = 'h2 cannot become a manager, because its version of Skep does not support';

/** Registers the steps for a cluster in which h1 and h3 are current managers, and h2 is a released worker. */
export function releasedWorkerSteps(fixture: LabFixture): void {
  test('keeps tasks that need a newer version off the worker, and shows the reason', () =>
    checkScheduling(fixture));
  test('rotates the CA only without the worker, which can then return only as a worker', () =>
    checkRotation(fixture));
}

async function checkScheduling(fixture: LabFixture): Promise<void> {
  const manager = fixture.lab.host('h1');
  const networks = [
    { name: 'encrypted', driverOpts: { encrypted: '' } },
    { name: 'dual', ipv6: true },
  ];
  for (const network of networks) {
    // The leader learns the level of a manager shortly after that manager has connected.
    await vi.waitFor(() => post(manager, '/api/v1/networks', { driver: 'overlay', ...network }), EVENTUALLY);
  }
  for (const [name, flags, reason] of [
    ['encrypted', '--network encrypted', /^encrypted: .*h2.*too old/],
    ['dual', '--network dual', /^dual: .*too old/],
    ['plugin', '--mount source=remote,target=/data,volume-driver=rclone', /^plugin: .*rclone/],
  ] as const) {
    const create = `service create --detach --name ${name} --constraint node.hostname==h2 ${flags}`;
    await fixture.dockerOk('h1', create, fixture.image, 'sleep', '9999');
    await vi.waitFor(async () => {
      expect((await fixture.swarm('h1', 'why', name)).stdout).toMatch(reason);
    }, EVENTUALLY);
    const { items } = (await get(manager, `/api/v1/tasks?service=${name}`)) as ResponseOf<'listTasks'>;
    expect(items.map(({ nodeId, status }) => [nodeId, status.state])).toEqual([[undefined, 'pending']]);
  }
  expect((await fixture.docker('h1', 'node promote h2')).stderr).toContain(
    `${TOO_OLD} encrypted networks, overlay networks with IPv6`,
  );
  await fixture.dockerOk('h1', 'service rm encrypted dual plugin');
}

async function checkRotation(fixture: LabFixture): Promise<void> {
  const worker = fixture.lab.host('h2');
  expect((await fixture.swarm('h1', 'ca --rotate --yes')).stderr).toContain('upgrade or remove h2');
  await post(worker, '/local/v1/leave', { force: false });
  await fixture.dockerOk('h1', 'node rm --force h2');
  await fixture.swarmOk('h1', 'ca --rotate --yes');
  const join = async (role: string) => {
    const token = await fixture.dockerOk('h1', 'swarm join-token --quiet', role);
    return fixture.docker('h2', 'swarm join --token', token, `${fixture.lab.host('h1').paths.address}:2377`);
  };
  expect((await join('manager')).stderr).toContain(`${TOO_OLD} a rotated CA`);
  expect(await join('worker')).toMatchObject({ exitCode: 0 });
  await fixture.lab.waitReady(3, EVENTUALLY.timeout);
}
