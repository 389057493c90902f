import { spawn } from 'node:child_process';

import { expect, onTestFinished, test, vi } from 'vitest';

import type { ResponseOf } from '@skep/contract';

import type { LabFixture } from '../integration/lab-fixture.ts';
import { EVENTUALLY, get, post } from './sample-cluster.ts';

const TOO_OLD = 'h2 cannot become a manager, because its version of Skep does not support';

/** Registers the steps for a cluster in which h1 and h3 are current managers, and h2 is a released worker. */
export function releasedWorkerSteps(fixture: LabFixture): void {
  test('keeps tasks that need a newer version off the worker, and shows the reason', () =>
    checkScheduling(fixture));
  test('sends nothing of an encrypted ingress network in plain text', () => checkIngress(fixture));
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

async function checkIngress(fixture: LabFixture): Promise<void> {
  const { lab } = fixture;
  await fixture.dockerOk('h1', 'service rm web');
  await vi.waitFor(() => fixture.swarmOk('h1', 'network rm ingress'), EVENTUALLY);
  await vi.waitFor(
    () => fixture.swarmOk('h1', 'network create --ingress --opt encrypted ingress'),
    EVENTUALLY,
  );
  const tcpdump = ['tcpdump', '-i', 'switch', '--immediate-mode', '-U', '-w', '-', 'udp'];
  const capture = spawn('nsenter', [`--net=/run/netns/${lab.switch.netns}`, ...tcpdump], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  onTestFinished(() => void capture.kill());
  let packets = '';
  capture.stdout.on('data', (data: Buffer) => (packets += data.toString('latin1')));
  const serve = 'mkdir /www; echo served >/www/confidential; exec httpd -f -h /www';
  const create = 'service create --detach --stop-signal KILL --network front --constraint';
  await fixture.dockerOk(
    'h1',
    `${create} node.hostname==h1 --name site --publish 8080:80`,
    fixture.image,
    'sh',
    '-c',
    serve,
  );
  // The control: the worker still runs tasks, and the capture sees their traffic on a plain network.
  const control = 'while sleep 0.2; do timeout 2 wget -qO- http://site/public-control; done';
  await fixture.dockerOk(
    'h1',
    `${create} node.hostname==h2 --name control`,
    fixture.image,
    'sh',
    '-c',
    control,
  );
  const fetch = async (host: string): Promise<string> =>
    (
      await fixture.client(
        'wget',
        '-qO-',
        '-T2',
        '-t1',
        `http://${lab.host(host).paths.address}:8080/confidential`,
      )
    ).stdout;
  await vi.waitFor(async () => {
    expect(await fetch('h3')).toBe('served\n');
    expect(packets.includes('public-control')).toBe(true);
  }, EVENTUALLY);
  expect(await fetch('h2')).toBe('');
  const { length } = packets;
  await vi.waitFor(() => expect(packets.includes('public-control', length)).toBe(true), EVENTUALLY);
  expect(packets.includes('confidential')).toBe(false);
  await fixture.dockerOk('h1', 'service rm site control');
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
