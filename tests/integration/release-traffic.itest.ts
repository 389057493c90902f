import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test, vi } from 'vitest';

import { LabFixture } from './lab-fixture.ts';

/** A client calls a domain and a published port during good and bad releases, with the defaults of a new cluster. */
const fixture = new LabFixture({ hosts: 2, managers: 1, readsHistory: false });
vi.setConfig({ testTimeout: 180_000 });
const WAIT = { timeout: 60_000, interval: 250 };

const docker = (...args: string[]) => fixture.dockerOk('h1', ...args);
const serve = (text: string, port: number): string =>
  `mkdir /site; echo ${text} >/site/index.html; exec httpd -f -h /site -p ${port}`;
const route = (labels = {}) => ({ 'skep.domain': 'app.test', 'skep.domain.certificate': 'none', ...labels });

function app(script: string, labels: object, rest = {}, replicas = 1): object {
  return {
    image: fixture.image,
    entrypoint: ['sh', '-c', script],
    stop_grace_period: '1s',
    deploy: { labels, replicas, update_config: { monitor: '4s' } },
    ...rest,
  };
}

function deploy(stack: string, services: object): Promise<string> {
  const file = join(fixture.folder, 'compose.json');
  writeFileSync(file, JSON.stringify({ services }));
  return fixture.swarmOk('h1', 'stack', 'deploy', '--detach', '-c', file, stack);
}

const request = (port: number, host = 'h2'): string =>
  `curl -fsS -m 20 --noproxy '*' -H 'Host: app.test' http://${fixture.lab.host(host).paths.address}:${port}/ 2>&1`;
const untilServed = async (text: string, port = 80): Promise<void> => {
  const both = `${request(port, 'h1')}; ${request(port)}`;
  await expect
    .poll(async () => (await fixture.client('sh', '-c', both)).stdout, WAIT)
    .toBe(`${text}\n${text}\n`);
};
const untilUpdate = (state: string) =>
  expect
    .poll(() => docker('service', 'inspect', '-f', '{{.UpdateStatus.State}}', 'blue_web'), WAIT)
    .toBe(state);

/** Returns the distinct responses and errors on both hosts while `work` runs. */
async function responsesDuring(ports: readonly number[], work: () => Promise<void>): Promise<string[]> {
  const [log, flag] = [join(fixture.folder, 'responses'), join(fixture.folder, 'running')];
  writeFileSync(flag, '');
  const round = ports.flatMap((port) => [request(port, 'h1'), request(port)]).join('; ');
  const client = fixture.client(
    'sh',
    '-c',
    `(while [ -e ${flag} ]; do ${round}; sleep 0.05; done; ${round}) >${log}`,
  );
  await work().finally(() => rmSync(flag));
  await client;
  return [...new Set(readFileSync(log, 'utf8').trim().split('\n'))].sort();
}

const web = (script: string, port: number, domainPort = port) => ({
  web: app(script, route({ 'skep.domain.port': String(domainPort), 'skep.mesh.8080': 'even' }), {
    ports: [`8080:${port}`, '8443:443'],
  }),
});
const v2 = `sleep 3; ${serve('v2', 2000)}`;

test('a slow release on another port costs no request, and an unused published port does not block it', async () => {
  await deploy('blue', web(serve('v1', 1000), 1000));
  await untilServed('v1');
  await untilServed('v1', 8080);
  await fixture.waitReplicas('h1', 'blue_web', '1/1');
  const responses = await responsesDuring([80, 8080], async () => {
    expect(await deploy('blue', web(v2, 2000))).toContain('(start-first)');
    await untilUpdate('completed');
  });
  expect(responses).toEqual(['v1', 'v2']);
});

test('a wrong port, and a failed release without the domain and the port, cost no request', async () => {
  const responses = await responsesDuring([80, 8080], async () => {
    await expect(deploy('blue', web(v2, 2000, 9))).rejects.toThrow('listen on 2000, not on port 9');
    await deploy('blue', web(serve('v3', 2000), 2000, 9));
    await expect
      .poll(async () => (await fixture.swarm('h1', 'why', 'blue_web')).stdout, WAIT)
      .toContain('port 9 ');
    await deploy('blue', { web: app('exit 1', {}) });
    await untilUpdate('paused');
  });
  expect(responses).toEqual(['v2']);
});

test('a task that crashes while it is monitored costs no request', async () => {
  const responses = await responsesDuring([80], async () => {
    await deploy('blue', web(`(${serve('v2', 2000)}) & sleep 2; exit 1`, 2000));
    await untilUpdate('paused');
  });
  expect(responses).toEqual(['v2']);
});

test('a domain moves to another stack and within it, on their exposed ports', async () => {
  const green = (text: string, labels = {}) =>
    app(`sleep 2; ${serve(text, 3000)}`, route(labels), { expose: [3000] });
  const responses = await responsesDuring([80], async () => {
    await expect(deploy('green', { web: green('green') })).rejects.toThrow('skep.takeover=blue_web');
    await deploy('green', { web: green('green', { 'skep.takeover': 'blue' }) });
    await untilServed('green');
    await docker('stack', 'rm', 'blue');
    await deploy('green', { web: app(serve('green', 3000), {}), front: green('front') });
    await untilServed('front');
    await deploy('green', { renamed: green('renamed') });
    await untilServed('renamed');
  });
  expect(responses).toEqual(['front', 'green', 'renamed', 'v2']);
});

test('members that listen only after they find each other start, on the port of their image', async () => {
  await docker('stack', 'rm', 'green');
  writeFileSync(join(fixture.folder, 'Dockerfile'), `FROM ${fixture.image}\nEXPOSE 4000\n`);
  // The second member looks for itself and its peer only when that one already serves.
  const peers = 'until [ $$(nslookup -type=a tasks.db. | grep -c "^Name") = 2 ]; do sleep 0.2; done';
  const script = `[ $$SLOT = 1 ] || until wget -qO- 1.db:4000; do sleep 2; done; ${peers}; ${serve('member', 4000)}`;
  await deploy('kv', {
    db: app(script, route(), { image: undefined, build: '.', environment: { SLOT: '{{.Task.Slot}}' } }, 2),
  });
  await fixture.waitReplicas('h1', 'kv_db', '2/2');
  await untilServed('member');
  expect(await fixture.swarmOk('h1', 'domain', 'ls')).toContain('4000');
});

test('a port that moves between the mesh and host mode outlasts failed releases', async () => {
  const release = (mode: string, script: string, rest = {}) =>
    deploy('blue', {
      web: app(
        script,
        {},
        {
          ports: [{ target: 1000, published: 8081, mode }],
          deploy: { mode: 'global', restart_policy: { delay: '1s' }, update_config: { monitor: '2s' } },
          ...rest,
        },
      ),
    });
  await release('ingress', serve('ingress', 1000));
  await untilServed('ingress', 8081);
  await expect.poll(() => fixture.swarmOk('h1', 'stack', 'ls'), WAIT).toMatch(/blue.*live/i);
  for (const [from, to] of [
    ['ingress', 'host'],
    ['host', 'ingress'],
  ] as const) {
    const responses = await responsesDuring([8081], async () => {
      await release(to, '', { entrypoint: ['/absent'] });
      await untilUpdate('paused');
    });
    expect(responses).toEqual([from]);
    // With stop-first, this release stops an old task. Its replacement needs the port back.
    await release(to, 'exit 1');
    await untilUpdate('paused');
    await fixture.waitReplicas('h1', 'blue_web', '2/2');
    await untilServed(from, 8081);
    expect(await fixture.swarmOk('h1', 'node', 'inspect', 'h1', 'h2')).not.toContain('portConflict');
    await release(to, serve(to, 1000));
    await untilUpdate('completed');
    await untilServed(to, 8081);
  }
});
