import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test, vi } from 'vitest';

import { must } from '@skep/lab';

import { runningContainers } from './cluster-view.ts';
import { LabFixture } from './lab-fixture.ts';

/** The metadata service is a mock on the lab's client. The node adds its address to the blocked ones. */
const MOCK = '10.88.0.201';
const OUTSIDE = '10.88.0.200';
const fixture = new LabFixture({
  hosts: 1,
  managers: 1,
  readsHistory: false,
  agentFlags: [`--metadata-address=${MOCK}`],
});
vi.setConfig({ testTimeout: 240_000 });
const EVENTUALLY = { timeout: 90_000, interval: 500 };

const probe = (address: string): string =>
  `if timeout 10 wget -Y off -qO- http://${address}:8099/token 2>/dev/null; then :; else echo closed; fi`;

async function fromTask(service: string, address: string): Promise<string> {
  const [task] = await runningContainers(fixture.lab.hosts, `com.docker.swarm.service.name=${service}`);
  return (await fixture.dockerOk('h1', 'exec', task?.id ?? '', 'sh', '-c', probe(address))).trim();
}

async function createService(name: string, flags: string): Promise<void> {
  const command = `service create --detach --no-resolve-image --stop-signal KILL --name ${name} ${flags}`;
  await fixture.dockerOk('h1', command.trim(), fixture.image, 'httpd', '-f', '-p', '80');
  await fixture.waitReplicas('h1', name, '1/1');
}

test('a task reaches the metadata service only while its service allows it', async () => {
  writeFileSync(join(fixture.folder, 'token'), 'token\n');
  await must(fixture.lab.client(['ip', 'address', 'add', `${MOCK}/24`, 'dev', 'eth0']));
  await must(fixture.lab.client(['busybox', 'httpd', '-p', '8099', '-h', fixture.folder]));
  await createService('app', '');
  expect([await fromTask('app', OUTSIDE), await fromTask('app', MOCK)]).toEqual(['token', 'closed']);
  await fixture.swarmOk('h1', 'service update --detach --network-allow-metadata app');
  await expect.poll(() => fromTask('app', MOCK), EVENTUALLY).toBe('token');
  await fixture.swarmOk('h1', 'service update --detach --no-network-allow-metadata app');
  await expect.poll(() => fromTask('app', MOCK), EVENTUALLY).toBe('closed');
});

test('a published port gives an internal task no way out', async () => {
  await fixture.dockerOk('h1', 'network create --driver overlay --internal inner');
  await createService('inner', '--network inner --publish 8080:80');
  expect([await fromTask('app', OUTSIDE), await fromTask('inner', OUTSIDE)]).toEqual(['token', 'closed']);
  const request = fixture.lab.client(['curl', '-s', '--noproxy', '*', '-m', '5', 'http://10.88.0.1:8080/']);
  await expect.poll(() => must(request), EVENTUALLY).toContain('404');
});

test("an administrator's build reaches it neither with RUN nor with ADD", async () => {
  const build = (instruction: string) => {
    const context = join(fixture.folder, 'context');
    mkdirSync(context, { recursive: true });
    writeFileSync(join(context, 'Dockerfile'), `FROM ${fixture.image}\n${instruction}\n`);
    return fixture.docker('h1', 'build --no-cache', context);
  };
  const run = await build(`RUN test "$(${probe(OUTSIDE)}) $(${probe(MOCK)})" = "token closed"`);
  expect(run).toMatchObject({ exitCode: 0 });
  const add = await build(`ADD http://${MOCK}:8099/token /token`);
  expect(add.stdout + add.stderr).toContain("is an address of the cloud's metadata service");
});
