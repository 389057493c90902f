import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Client } from '@skep/contract';
import { readStackText } from '@skep/controlplane/gitops';
import { parseCompose, parseVariables, socketWarnings } from '@skep/controlplane/stacks';

import { FakeCluster } from './fake-cluster.ts';
import { withAllImages } from './fake-stream.ts';
import { TestApiServer } from './test-api-server.ts';

const FOLDER = join(import.meta.dirname, '../../../tests/compose/files');

let server: TestApiServer;
let admin: Client;

beforeAll(async () => {
  const cluster = new FakeCluster();
  cluster.first.streams = withAllImages;
  server = await TestApiServer.start(cluster.first);
  admin = server.client(await server.bearer('admin'));
});

afterAll(() => server.stop());

const plan = (source: string, files: Record<string, string> = {}) =>
  admin.call('planStack', {
    params: { stack: 'shop' },
    body: { source, files, variables: { TAG: '1.2', STACK_FOLDER: '/srv/shop' } },
  });

test('the sample files get few warnings', async () => {
  const files = Object.fromEntries(
    ['some.env', 'plain.txt'].map((name) => [name, readFileSync(join(FOLDER, name), 'base64')]),
  );
  const counts: number[] = [];
  for (const name of readdirSync(FOLDER).filter((file) => file.endsWith('.yaml'))) {
    const { warnings } = await plan(readFileSync(join(FOLDER, name), 'utf8'), files);
    counts.push(warnings.length);
  }
  counts.sort((a, b) => a - b);
  expect(counts.length).toBeGreaterThan(80);
  expect(counts[Math.floor(counts.length / 2)]).toBeLessThanOrEqual(1);
  expect(counts.at(-1)).toBeLessThanOrEqual(3);
});

test('groups warnings repeated in 20 services, with the most serious first', async () => {
  const services = Array.from({ length: 20 }, (_, index) => String(index)).map(
    (n) =>
      `  s${n}: {image: a, container_name: c${n}, environment: [OPTION${n}, "A=$UNSET${n}"], volumes: [/etc/localtime:/etc/localtime:ro, "data:/data"], deploy: {labels: [skep.concurrent-writes=true], update_config: {order: start-first}}}`,
  );
  const { warnings } = await plan(['services:', ...services, 'volumes: {data: {}}'].join('\n'));
  expect(warnings.map(({ message }) => message)).toEqual([
    expect.stringMatching(/^shop_s0, .*shop_s19: .*volume shop_data/),
    expect.stringMatching(/not set.*UNSET0, .*UNSET19$/),
    expect.stringMatching(/OPTION0, .* and 12 more$/),
  ]);
});

test('a missing external network is reported with service, line and command', async () => {
  const source =
    'services:\n  web:\n    image: a\n    networks: [proxy]\nnetworks: {proxy: {external: true}}';
  const message = 'shop_web: network proxy not found; create it with "swarm network create proxy"';
  expect((await plan(source)).blockers).toMatchObject([{ line: 4, message }]);
  await expect(admin.call('deployStack', { params: { stack: 'shop' }, body: { source } })).rejects.toThrow(
    `${message} (line 4)`,
  );
});

test('warns about docker.sock if the service can run on any of several nodes', () => {
  const base = 'image: a, volumes: [/var/run/docker.sock:/s]';
  const source = `services: {a: {${base}}, b: {${base}, deploy: {mode: global}}, c: {${base}, deploy: {placement: {constraints: [node.id==a]}}}}`;
  const services = parseCompose({ name: 'shop', source }, new Map()).stack?.services ?? [];
  expect(socketWarnings(services, 2)[0]?.message).toMatch(/^shop_a: docker.sock/);
  expect(socketWarnings(services, 1)).toEqual([]);
});

test.each([
  ['', ['compose.yaml', 'compose.override.yaml']],
  ['COMPOSE_FILE=./other.yml', ['other.yml']],
])('a repository with "%s" in .env uses %j, and warns about unset variables', async (line, paths) => {
  const text = 'services: {web: {image: a}}';
  const files = {
    'compose.yaml': text,
    'compose.override.yaml': text,
    'other.yml': text,
    '.env': `A=a$b\n${line}`,
  };
  const entries = new Map(
    Object.entries(files).map(([path, data]) => [
      path,
      { type: 'file', size: data.length, data: Buffer.from(data) } as const,
    ]),
  );
  const commit = { read: () => Promise.resolve(entries), list: () => Promise.resolve([]) };
  const stack = await readStackText({ name: 'shop' }, commit, {
    compose: (input) => Promise.resolve(parseCompose(input, new Map())),
    variables: (input) => Promise.resolve(parseVariables(input)),
  });
  expect(stack.paths).toEqual(paths);
  expect(stack.warnings[0]?.message).toContain('$b in A (.env:1)');
});

test('a missing external secret is reported with the command that creates it', async () => {
  const { blockers, missingPayloads } = await plan(
    'services: {a: {image: a, secrets: [p]}}\nsecrets: {p: {external: true}}',
  );
  expect(blockers[0]?.message).toMatch(/^shop_a: secret not found: p; .*swarm secret create/);
  expect(missingPayloads).toEqual([{ kind: 'secret', name: 'p' }]);
});

test('missing external volumes share one warning, which names each volume once', async () => {
  const { warnings } = await plan(`
services:
  a: {image: a, volumes: [one:/data]}
  b: {image: a, volumes: [one:/data]}
  c: {image: a, volumes: [two:/data]}
volumes: {one: {external: true}, two: {external: true}}`);
  expect(warnings.map(({ message }) => message)).toEqual([
    expect.stringMatching(
      /^shop_a, shop_b: external volume one [^;]*; shop_c: external volume two [^;]*; run "docker volume create VOLUME"/,
    ),
  ]);
});

test('warns that the network host is ignored with a port in the routing mesh', async () => {
  const messages = async (port: string) =>
    (await plan(`services: {web: {image: a, network_mode: host, ports: [${port}]}}`)).warnings
      .filter(({ code }) => code === 'network_ignored')
      .map(({ message }) => message);
  expect(await messages('"8080:80"')).toEqual([
    'shop_web: the network host is ignored; to use it, remove the ports in the routing mesh',
  ]);
  expect(await messages('{target: 80, published: 80, mode: host}')).toEqual([]);
});

test('warns that the network none is ignored with an overlay network', async () => {
  await admin.call('createNetwork', { body: { name: 'back', driver: 'overlay' } });
  const task = { container: { image: 'a' }, networks: [{ target: 'none' }, { target: 'back' }] };
  const spec = { name: 'isolated', task, mode: { type: 'global' as const } };
  const message = 'isolated: the network none is ignored; to use it, remove the overlay network back';
  expect((await admin.call('createService', { body: spec })).warnings).toEqual([message]);
});

test('a plan and a deploy name all missing secrets, configs and networks, each once', async () => {
  await admin.call('createSecret', { body: { name: 'present', data: 'eA==' } });
  const source = `services:
  a: {image: a, secrets: [p, present], configs: [c, own], networks: [default, n]}
  b: {image: a, secrets: [p, q], network_mode: host}
secrets: {p: {external: true}, q: {external: true}, present: {external: true}, unused: {external: true}}
configs: {c: {external: true, name: real}, own: {content: x}}
networks: {n: {external: true}}`;
  const expected = [
    { line: 2, message: 'shop_a: network n not found; create it with "swarm network create n"' },
    { line: 2, message: 'shop_a, shop_b: secret not found: p; create it with "swarm secret create p FILE"' },
    { line: 2, message: 'shop_a: config not found: real; create it with "swarm config create real FILE"' },
    { line: 3, message: 'shop_b: secret not found: q; create it with "swarm secret create q FILE"' },
  ];
  const { blockers, missingPayloads } = await plan(source);
  expect(blockers).toMatchObject(expected);
  expect(missingPayloads?.map(({ name }) => name)).toEqual(['p', 'real', 'q']);
  await expect(admin.call('deployStack', { params: { stack: 'shop' }, body: { source } })).rejects.toThrow(
    expected.map(({ line, message }) => `${message} (line ${String(line)})`).join('\n'),
  );
});

test('the plan of a new service lists its routes', async () => {
  const { actions } = await plan(
    'services: {a: {image: a, deploy: {labels: {skep.domain: a.test, skep.domain.port: "8000"}}}}',
  );
  expect(actions.flatMap(({ effects = [] }) => effects)).toEqual([
    {
      code: 'route.on',
      params: { domain: 'a.test', port: '8000' },
      message: 'Domain a.test will be routed to port 8000.',
    },
  ]);
});
