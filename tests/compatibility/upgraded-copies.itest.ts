import { chmodSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, expect, test, vi } from 'vitest';

import { VERSION } from '@skep/kernel';
import type { Host } from '@skep/lab';

import { LabFixture } from '../integration/lab-fixture.ts';
import { HostPrograms, runReleasedCli, waitForManager } from './host-programs.ts';
import { RELEASES } from './releases.ts';
import { EVENTUALLY, post } from './sample-cluster.ts';

vi.setConfig({ testTimeout: 300_000, hookTimeout: 400_000 });

/** Copies and backups of 0.3.0, which has moves but no lineages. The tests are the steps of one upgrade. */
const release = RELEASES.find(({ version }) => version === '0.3.0')!;
const fixture = new LabFixture({ hosts: 3, managers: 1, isBare: true, readsHistory: true });
const host = (name: string): Host => fixture.lab.host(name);
const file = (name: string): string => join(fixture.folder, name);
const PASSPHRASE = `--passphrase-file ${file('passphrase')}`;
const programs = new Map<string, HostPrograms>();

const swarm = (line: string): Promise<string> => fixture.swarmOk('h1', ...line.split(' '));

const releasedCli = (line: string): Promise<void> => runReleasedCli(release, host('h1'), line.split(' '));

/** Runs a script in the container of a service, as soon as the node has one. */
const inTask = (node: string, service: string, script: string): Promise<string> =>
  vi.waitFor(async () => {
    const id = await fixture.dockerOk(node, `ps --quiet --filter name=${service}.1`);
    return fixture.dockerOk(node, 'exec', id, 'sh', '-c', script);
  }, EVENTUALLY);

/** Adds the name of the node to the volume, and returns all names. */
const append = (node: string): Promise<string> =>
  inTask(node, 'shop_db', `echo ${node} >>/d/rows; xargs </d/rows`);

function writeCompose(checkout: string, volume: string): string {
  const db = {
    image: fixture.image,
    entrypoint: ['sleep', '9999'],
    healthcheck: { disable: true },
    stop_signal: 'KILL',
    environment: { CHECKOUT: checkout },
    volumes: [`${volume}:/d`],
    deploy: { placement: { constraints: ['node.hostname == h2'] } },
  };
  const path = file(`${checkout}/compose.yaml`);
  mkdirSync(file(checkout));
  writeFileSync(path, JSON.stringify({ services: { db }, volumes: { rows: {} } }));
  return path;
}

beforeAll(async () => {
  chmodSync(fixture.folder, 0o755);
  mkdirSync(file('backups'));
  chmodSync(file('backups'), 0o777);
  writeFileSync(file('passphrase'), 'correct horse battery');
  fixture.lab.hosts.forEach((each) => programs.set(each.paths.name, new HostPrograms(each)));
  await Promise.all([...programs.values()].map((each) => each.switchToRelease(release)));
  const { address } = host('h1').paths;
  await post(host('h1'), '/local/v1/init', { advertiseAddr: address });
  const token = await fixture.dockerOk('h1', 'swarm join-token --quiet worker');
  for (const name of ['h2', 'h3']) {
    await fixture.dockerOk(name, 'swarm', 'join', '--token', token, `${address}:2377`);
  }
  await fixture.lab.waitReady(3, EVENTUALLY.timeout);
  await releasedCli(`stack deploy -c ${writeCompose('shop', 'rows')} shop`);
  await releasedCli(`stack deploy -c ${writeCompose('first', './data')} site`);
  await inTask('h2', 'site_db', 'echo kept >/d/page');
  await append('h2');
  await releasedCli(`backup schedule --every 24h --volumes --directory ${file('backups')} ${PASSPHRASE}`);
  await releasedCli('backup run');
  await releasedCli(`backup ${file('state.backup')} ${PASSPHRASE}`);
  await releasedCli('volume move shop_rows --to h3');
  await append('h3');
});

test('the upgrade keeps the current copy and its backup', async () => {
  await Promise.all([...programs.values()].map((each) => each.stop()));
  await Promise.all([...programs.values()].map((each) => each.startToday()));
  await waitForManager(host('h1'), VERSION);
  await fixture.lab.waitReady(3, EVENTUALLY.timeout);
  await swarm('service update --force shop_db');
  expect(await append('h3')).toBe('h2 h3 h3');
  const copies = await swarm('volume ls');
  expect(copies).toMatch(/^shop_rows +h3 .* bound +\w+_db +(now|\d\w* ago)/m);
  expect(copies).toMatch(/^shop_rows +h2 .* stale /m);
  expect(copies).not.toMatch(/diverged|outdated/);
});

test('a data directory stays where it is, and is backed up', async () => {
  await swarm(`stack deploy -c ${writeCompose('second', './data')} site`);
  expect(await inTask('h2', 'site_db', 'echo $CHECKOUT $(cat /d/page)')).toBe('second kept');
  expect(existsSync(file('second/data'))).toBe(false);
  await swarm('backup run');
  expect(await swarm('volume ls')).toMatch(/first\/data +h2 .* bound +\w+_db +(now|\d\w* ago)/);
});

test('a state that the release saved before the moves finds the current copy', async () => {
  await swarm('leave --force');
  await swarm(`restore ${file('state.backup')} ${PASSPHRASE} --advertise-addr ${host('h1').paths.address}`);
  await expect.poll(() => swarm('volume ls'), EVENTUALLY).toMatch(/^shop_rows +h3 .* bound /m);
  await swarm('service update --force shop_db');
  expect(await append('h3')).toBe('h2 h3 h3 h3');
});
