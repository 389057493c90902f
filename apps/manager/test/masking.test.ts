import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { ENDPOINTS, MASKED_VALUE, STREAM_TOPICS, type Endpoint } from '@skep/contract';
import { SESSION_LEVEL_LABEL, type Service, type TaskStatus } from '@skep/model';

import { HistoryReader } from '../src/history/history-reader.ts';
import { FakeCluster } from './fake-cluster.ts';
import { FakeStream } from './fake-stream.ts';
import { TestApiServer } from './test-api-server.ts';

const MARKER = 'PLANTED';
const FORMS = new RegExp(`${MARKER}|${Buffer.from(MARKER).toString('base64').slice(0, 8)}`);
const SOURCE = `services:
  web:
    image: web
    entrypoint: [run, "\${PW}"]
    command: ["--password=\${PW}"]
    environment: {DB_PASSWORD: "\${PW}"}
    healthcheck: {test: "check \${PW}"}
    pre_start: [{command: "migrate \${PW}", per_replica: true, environment: {A: "\${PW}"}}]
    post_start: [{command: "login \${PW}", environment: {A: "\${PW}"}}]
    logging: {driver: json-file, options: {tag: "\${PW}"}}
    deploy: {labels: {skep.backup.before: "dump \${PW}"}}
    configs: [c]
    volumes: ["share:/share"]
configs: {c: {content: "\${PW}"}}
volumes: {share: {driver_opts: {type: cifs, device: //nas/share, o: "username=u,password=\${PW}"}}}
`;
const HOOK = `post_start "login ${MARKER}"`;
const FAILURES: readonly Pick<TaskStatus, 'err' | 'reason'>[] = [
  {
    err: `post_start failed: "login ${MARKER}"`,
    reason: { code: 'run.hook', params: { hook: HOOK, exit: '1' } },
  },
  {
    err: `exec: "/run ${MARKER}": stat /run ${MARKER}: no such file or directory`,
    reason: { code: 'start.command', params: { cmd: `/run ${MARKER}` } },
  },
  { err: `failed to mount local volume: mount //nas/share:/v, data: pass=${MARKER}: permission denied` },
  { err: `VolumeDriver.Create of volume plugin rclone returned: invalid remote :sftp,pass=${MARKER}:` },
];
const CONTAINER = {
  id: 'c1',
  name: 'plain',
  image: 'busybox',
  imageId: 'sha256:1',
  command: ['mysql', `-p${MARKER}`],
  createdAtMs: 1,
  state: 'running',
  exitCode: 0,
  isOomKilled: false,
  error: '',
  startedAtMs: 2,
  finishedAtMs: 0,
  health: 'none',
  labels: {},
  networks: [],
  ports: [],
  mounts: [],
};
const params = { service: 'shop_web' };

let cluster: FakeCluster;
let leader: TestApiServer;
let follower: TestApiServer;

const service = (): Service => cluster.first.view((tx) => tx.byName('service', 'shop_web')!);
const setMasking = (maskSensitiveValues: boolean) =>
  leader.local().call('patchCluster', { body: { maskSensitiveValues } });

function plantFailures(): void {
  const { id: serviceId, spec, specVersion } = service();
  cluster.commit((tx) => {
    tx.create('node', {
      id: 'one',
      spec: { name: 'one', role: 'worker', availability: 'active' },
      status: { state: 'ready', addr: '127.0.0.1' },
      description: {
        hostname: 'one',
        platform: { architecture: 'x86_64', os: 'linux' },
        resources: { nanoCpus: 1, memoryBytes: 1 },
        engine: { version: '0.2.0', labels: { [SESSION_LEVEL_LABEL]: '6' } },
      },
    });
    for (const [index, failure] of FAILURES.entries()) {
      const status = { state: 'failed', atMs: tx.nowMs, message: 'started', ...failure } as const;
      const id = `t${String(index)}`;
      tx.create('task', {
        id,
        serviceId,
        serviceName: spec.name,
        slot: 1,
        nodeId: 'one',
        spec: spec.task,
        specVersion,
        status,
        // The revision has served, so a rollback can return to it.
        startedAtMs: tx.nowMs - 60_000,
        desiredState: 'shutdown',
        networks: [],
      });
      const attributes = Object.fromEntries(
        Object.entries(failure.reason?.params ?? {}).map(([key, value]) => [`reason.${key}`, value]),
      );
      const target = { kind: 'task', id };
      tx.record({
        type: 'event',
        atMs: tx.nowMs,
        action: 'task.failed',
        severity: 'error',
        target,
        message: failure.err!,
        attributes,
      });
    }
  });
}

beforeAll(async () => {
  cluster = new FakeCluster(2);
  leader = await TestApiServer.start(cluster.managers[0]!);
  follower = await TestApiServer.start(cluster.managers[1]!);
  for (const PW of [`${MARKER}-old`, `${MARKER}-new`]) {
    await leader
      .local()
      .call('deployStack', { params: { stack: 'shop' }, body: { source: SOURCE, variables: { PW } } });
  }
  plantFailures();
  cluster.first.streams = (request) => {
    const stream = new FakeStream();
    const isContainers = request.kind === 'host' && JSON.stringify(request.open).includes('"containers"');
    stream.emit({
      type: 'output',
      channel: 'stdout',
      data: Buffer.from(JSON.stringify(isContainers ? [CONTAINER] : [])),
    });
    stream.end();
    return stream;
  };
  cluster.managers[1]!.streams = cluster.first.streams;
  const actor = { name: 'system', from: 'here', via: 'system' } as const;
  vi.spyOn(HistoryReader.prototype, 'serviceRevisions').mockResolvedValue({
    items: [{ revision: 1, logIndex: 1, atMs: 1, actor, spec: service().previousSpec! }],
    rev: 1,
  });
  await setMasking(true);
});

afterAll(async () => {
  vi.restoreAllMocks();
  await Promise.all([leader.stop(), follower.stop()]);
});

/** Calls every read operation on the follower. Returns those whose response contains the marker. */
async function leakingReads(headers: Record<string, string>): Promise<string[]> {
  const leaks = new Set<string>();
  for (const [operation, endpoint] of Object.entries<Endpoint>(ENDPOINTS)) {
    const tasks = endpoint.path.includes(':task') ? ['t0', 't1', 't2'] : [''];
    for (const task of endpoint.method === 'GET' && operation !== 'getLogs' ? tasks : []) {
      const names: Record<string, string> = { stack: 'shop', config: 'shop_c', task, ...params };
      const path = endpoint.path.replace(/:(\w+)/g, (_, name: string) => names[name] ?? 'self');
      const { text, status, json } = await follower.request('GET', `/api/v1${path}`, { headers });
      if (status === 200) {
        expect(endpoint.response.safeParse(json).error, operation).toBeUndefined();
      }
      if (FORMS.test(text)) {
        leaks.add(operation);
      }
    }
  }
  return [...leaks];
}

test('a deployer reads the values', async () => {
  expect(await leakingReads(await leader.bearer('deployer'))).toEqual(
    expect.arrayContaining([
      'listServices',
      'getService',
      'exportService',
      'listServiceRevisions',
      'listTasks',
      'getTask',
      'explainTask',
      'getConfig',
      'listContainers',
      'listEvents',
    ]),
  );
});

test.each(['viewer', 'operator'] as const)('no read operation shows a value to the role %s', async (role) => {
  const headers = await leader.bearer(role);
  expect(await leakingReads(headers)).toEqual([]);
  const client = leader.client(headers);
  const { spec } = await client.call('getService', { params });
  expect(spec.task.container.env).toEqual([`DB_PASSWORD=${MASKED_VALUE}`]);
  expect(spec.labels?.['skep.deployed']).toBe(MASKED_VALUE);
  expect((await client.call('exportService', { params })).source).toContain(MASKED_VALUE);
  expect(await client.call('getConfig', { params: { config: 'shop_c' } })).toMatchObject({ isMasked: true });
});

test('neither a plan nor a label filter confirms a guess', async () => {
  const headers = await leader.bearer('viewer');
  const plan = async (spec: unknown): Promise<string> =>
    (await follower.request('POST', '/api/v1/plan', { headers, body: { kind: 'service', ...params, spec } }))
      .text;
  const { spec, previousSpec } = service();
  const correctGuess = await plan(spec);
  expect(JSON.parse(correctGuess)).toMatchObject({
    actions: [{ op: 'keep' }],
    warnings: [{ code: 'masked' }],
    blockers: [],
  });
  expect(await plan(JSON.parse(JSON.stringify(spec).replaceAll(MARKER, 'guess')))).toBe(correctGuess);
  const others = [
    await plan(previousSpec),
    await plan({ name: spec.name, mode: spec.mode, task: { container: { image: 'web' } } }),
    await plan(
      JSON.parse(
        JSON.stringify(spec).replace('"tag"', '"other"').replace('"o"', '"x"').replace('.before', '.after'),
      ),
    ),
  ];
  expect(others[1]).toContain('task.container.env');
  expect(others.join()).not.toMatch(FORMS);
  const filtered = await leader.request('GET', '/api/v1/services?label=skep.backup.before%3Dguess', {
    headers,
  });
  expect(filtered.status).toBe(403);
});

test('scale, restart and rollback by an operator keep the real values and return masked ones', async () => {
  const client = follower.client(await leader.bearer('operator'));
  const responses = [
    await client.call('scaleService', { params, body: { replicas: 2 } }),
    await client.call('restartService', { params }),
    await client.call('rollbackService', { params }),
  ];
  expect(JSON.stringify(responses)).not.toMatch(FORMS);
  expect(service().spec.task.container.env).toEqual([`DB_PASSWORD=${MARKER}-new`]);
  expect(JSON.stringify(service())).not.toContain(MASKED_VALUE);
});

test('a masked spec or export cannot be deployed', async () => {
  const viewer = leader.client(await leader.bearer('viewer'));
  const { spec } = await viewer.call('getService', { params });
  const { source } = await viewer.call('exportService', { params });
  await expect(leader.local().call('putService', { params, body: spec })).rejects.toThrow('placeholder');
  await expect(
    leader.local().call('deployStack', { params: { stack: 'copy' }, body: { source } }),
  ).rejects.toThrow('placeholder');
});

test('the state stream masks snapshots and deltas, and follows the setting', async () => {
  const open = async (role: 'viewer' | 'deployer') => {
    const socket = await leader.socket('/stream', await leader.bearer(role), 'console.v1').open();
    socket.send({ t: 'hello', v: 1, build: 'b', locale: 'en', topics: STREAM_TOPICS });
    await socket.frame('snap');
    return { socket, text: () => JSON.stringify(socket.frames) };
  };
  const [deployer, viewer] = [await open('deployer'), await open('viewer')];
  const patch = (name: string) =>
    leader
      .local()
      .call('patchService', { params, body: { task: { container: { env: [`${name}=${MARKER}`] } } } });
  await patch('LIVE');
  await until(
    'both have the delta',
    () => deployer.text().includes(`LIVE=${MARKER}`) && viewer.text().includes('LIVE='),
  );
  viewer.socket.send({ t: 'idle' });
  viewer.socket.send({ t: 'ping', n: 1 });
  await viewer.socket.frame('pong');
  await patch('MISSED');
  await until('the change is out', () => deployer.text().includes('MISSED='));
  viewer.socket.send({ t: 'active' });
  await until('the viewer has caught up', () => viewer.text().includes('MISSED='));
  expect(viewer.text()).not.toMatch(FORMS);
  await setMasking(false);
  await until('the viewer gets a clear snapshot', () => viewer.text().includes(`MISSED=${MARKER}`));
  expect(await leakingReads(await leader.bearer('viewer'))).toContain('getService');
  await setMasking(true);
  [deployer, viewer].forEach(({ socket }) => {
    socket.ws.close();
  });
});
