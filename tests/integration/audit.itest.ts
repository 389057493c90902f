import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test, vi } from 'vitest';

import type { AuditView } from '@skep/contract';
import { mustCall, run } from '@skep/lab';

import { LabFixture, SWARM_CLI } from './lab-fixture.ts';

const fixture = new LabFixture({ hosts: 2, managers: 1 });
const WAIT = { timeout: 60_000, interval: 250 };
/** The account `daemon` exists on every host. */
const BY_DAEMON = { user: { name: 'daemon' }, credential: { type: 'unix', id: '0', name: 'root' } };

/** Runs a command on a host as root, as after a login and `sudo`. */
async function afterLogin(host: string, command: string): Promise<void> {
  const script = `echo 1 > /proc/self/loginuid; ${command}`;
  const { exitCode, stderr } = await run(fixture.lab.host(host).enter(['sh', '-ec', script]), {
    timeoutMs: 60_000,
  });
  expect(exitCode, stderr).toBe(0);
}

const paths = (host: string) => fixture.lab.host(host).paths;
const docker = (host: string): string => `docker -H unix://${paths(host).dockerSocket}`;

async function entries(action: string): Promise<AuditView[]> {
  const path = `/api/v1/audit?action=${action}`;
  return ((await mustCall(paths('h1').apiSocket, { method: 'GET', path })) as { items: AuditView[] }).items;
}

test('cluster changes on both sockets name the login user', async () => {
  await afterLogin('h1', `echo x | ${docker('h1')} config create first -`);
  await afterLogin(
    'h1',
    `${process.execPath} ${SWARM_CLI} --host unix://${paths('h1').apiSocket} config rm first`,
  );
  await vi.waitFor(async () => expect(await entries('config.')).toMatchObject([BY_DAEMON, BY_DAEMON]), WAIT);
});

test('a worker records containers and exec while the cluster has no leader', async () => {
  await fixture.lab.crash('h1');
  await afterLogin('h2', `${docker('h2')} run -d --name box -e KEY=PLANTED ${fixture.image} sleep 1000`);
  await afterLogin('h2', `${docker('h2')} exec box echo PLANTED`);
  await afterLogin(
    'h2',
    `curl -s --unix-socket ${paths('h2').apiSocket} --json '{}' http://host/local/v1/unlock`,
  );
  await fixture.lab.start('h1');
  const onBox = { ...BY_DAEMON, actor: { from: 'h2' }, target: { name: 'box' } };
  await vi.waitFor(async () => {
    expect(await entries('container.exec')).toMatchObject([
      { ...onBox, detail: expect.stringMatching(/^program echo/) },
    ]);
  }, WAIT);
  const requests = await entries('docker.request');
  expect(
    requests.find(({ outcome, detail }) => outcome === 'ok' && detail?.includes('/containers/create')),
  ).toMatchObject(onBox);
  expect(await entries('host.request')).toContainEqual(
    expect.objectContaining({ ...BY_DAEMON, detail: expect.stringMatching(/^POST \/unlock/) }),
  );
});

test('the log and its export pass verification, and a changed export does not', async () => {
  expect(await fixture.swarmOk('h1', 'audit verify')).toMatch(/^The audit log on h1 is intact/);
  expect(await fixture.swarmOk('h1', 'audit ls --user daemon --since 1h')).toMatch(
    /daemon +unix 0 +container.exec +box/,
  );
  const [text, file] = [await fixture.swarmOk('h1', 'audit export'), join(fixture.folder, 'audit.ndjson')];
  expect(text).not.toContain('PLANTED');
  writeFileSync(file, text);
  expect(await fixture.swarmOk('h1', `audit verify --file ${file}`)).toMatch(/^The file is intact/);
  writeFileSync(file, text.replace('"daemon"', '"nobody"'));
  await expect(fixture.swarmOk('h1', `audit verify --file ${file}`)).rejects.toThrow();
});
