import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import { Agent, createServer as createSecureServer } from 'node:https';
import { createServer as createTcpServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { afterAll, afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';

import { reservePort } from '@skep/kernel/testing';
import { percentilesOf } from '@skep/wire';

import { readTcpActivity } from '../network/kernel/tcp-activity.ts';
import { isProcessAlive, recordProcess } from '../process/process-record.ts';
import { findDaemon } from './daemon-process.ts';
import { LOST_SERVER_GRACE_MS } from './haproxy/lost-servers.ts';
import { noChange, type ProxyAssignment, type ProxyChange } from './plan/proxy-input.ts';
import { assignment, endpoint, owner } from './testing/assignments.ts';
import { ProxyFixture, selfSigned } from './testing/proxy-fixture.ts';
import { fetchVia } from './testing/web-client.ts';

const [httpPort, httpsPort, appPort] = [await reservePort(), await reservePort(), await reservePort()];
const tasks = ['127.0.1.1', '127.0.1.2', '127.0.1.3'].map((address) =>
  createServer((req, res) => res.end(`${address} ${req.socket.remotePort ?? ''}`)).listen(appPort, address),
);
const app = (id: string, labels = {}) => owner(id, { '': `${id}.test`, '.port': String(appPort), ...labels });
const base = assignment({
  settings: { httpPort, httpsPort, trustedProxies: [] },
  owners: [app('app')],
  certificates: [selfSigned('first', '*.test')],
  endpoints: [endpoint('app', '127.0.1.1')],
});
const get = (host = 'app.test', agent?: Agent) => fetchVia(httpsPort, `https://${host}/`, agent && { agent });
const taskOf = async (host?: string) => (await get(host)).body.split(' ')[0];

let fixture: ProxyFixture;
const apply = (parts: Partial<ProxyAssignment> = {}) => fixture.apply({ ...base, ...parts });
const conditions = () => fixture.conditions;

beforeEach(() => {
  fixture = new ProxyFixture();
});
afterEach(() => fixture.remove());
afterAll(() => tasks.forEach((task) => task.close()));

/** Sends requests while `work` runs. Returns the distinct outcomes. */
async function underLoad(work: () => Promise<void>, keepAlive = true): Promise<unknown[]> {
  const agent = new Agent({ keepAlive });
  const outcomes = new Set<unknown>();
  const done = new AbortController();
  const clients = Array.from({ length: 4 }, async () => {
    while (!done.signal.aborted) {
      outcomes.add(await get('app.test', agent).then(({ status }) => status, String));
    }
  });
  await work().finally(() => done.abort());
  await Promise.all(clients);
  agent.destroy();
  return [...outcomes];
}

test('runs without root, and leaves nothing when it is no longer assigned', async () => {
  await apply();
  for (const pid of [fixture.masterPid, await fixture.api.workerPid()]) {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    expect(status).toMatch(/^Uid:(\t[1-9]\d*){4}$/m);
    // Only CAP_NET_BIND_SERVICE.
    expect(status).toMatch(/^CapBnd:\t0+400$/m);
    expect(status).toMatch(/^NoNewPrivs:\t1$/m);
  }
  await fixture.apply(undefined);
  expect(existsSync(fixture.runDir)).toBe(false);
  await expect(get()).rejects.toMatchObject({ code: 'ECONNREFUSED' });
});

test('frees its ports when it stops, also if the master ends before a worker', async () => {
  await apply();
  const [master, worker] = [fixture.masterPid!, recordProcess((await fixture.api.workerPid())!)];
  process.kill(worker.pid, 'SIGSTOP');
  onTestFinished(() => void (isProcessAlive(worker) && process.kill(worker.pid, 'SIGKILL')));
  const stopped = fixture.apply(undefined);
  const pendingSignals = () =>
    /^ShdPnd:\t(\w+)$/m.exec(readFileSync(`/proc/${worker.pid}/status`, 'utf8'))?.[1];
  await expect.poll(pendingSignals).toMatch(/[1-9a-f]/);
  process.kill(master, 'SIGKILL');
  await stopped;
  expect(isProcessAlive(worker)).toBe(false);
  await apply();
  expect((await get()).status).toBe(200);
});

test('changes tasks, routes and certificates without a reload or a failed request', async () => {
  await apply();
  const worker = await fixture.api.workerPid();
  const renewed = [selfSigned('second', '*.test')];
  const outcomes = await underLoad(async () => {
    for (const address of ['127.0.1.2', '127.0.1.1', '127.0.1.3']) {
      await apply({ endpoints: [endpoint('app', address)] });
      expect(await taskOf()).toBe(address);
    }
    const endpoints = [...base.endpoints, endpoint('new', '127.0.1.2')];
    await apply({ owners: [app('app', { '.timeout': '9s' }), app('new')], endpoints, certificates: renewed });
    expect([await taskOf('new.test'), (await get()).subject]).toEqual(['127.0.1.2', 'second']);
    await apply();
    expect((await get('new.test')).subject).toBe('default.invalid');
  });
  expect([outcomes, await fixture.api.workerPid(), fixture.warnings]).toEqual([[200], worker, []]);
  const serverCount = async () => (await fixture.api.send('show stat -1 4 -1')).match(/^http/gm)?.length;
  await expect.poll(serverCount, { timeout: 30_000 }).toBe(1);
});

test('applies incremental changes without a reload, and restarts from them without an assignment', async () => {
  await apply();
  const worker = await fixture.api.workerPid();
  const change = (parts: Partial<ProxyChange>) => fixture.proxy.followChange({ ...noChange(), ...parts });
  const tasksAt = (id: string, address: string) => new Map([[id, [endpoint(id, address)]]]);
  const outcomes = await underLoad(async () => {
    await change({ tasks: tasksAt('app', '127.0.1.2') });
    for (const id of ['new', 'gone']) {
      await change({ routes: new Map([[id, app(id)]]), tasks: tasksAt(id, '127.0.1.3') });
    }
    await change({
      certificates: new Map([['own', { ...selfSigned('own', 'new.test'), source: 'uploaded' }]]),
    });
    await change({ routes: new Map([['gone', undefined]]), tasks: new Map([['gone', []]]) });
  });
  expect([outcomes, await fixture.api.workerPid(), fixture.warnings]).toEqual([[200], worker, []]);
  const served = async () => [
    await taskOf(),
    await taskOf('new.test'),
    (await get('new.test')).subject,
    (await get('gone.test')).subject,
  ];
  const expected = ['127.0.1.2', '127.0.1.3', 'own', 'default.invalid'];
  expect(await served()).toEqual(expected);
  await fixture.restartAgent();
  process.kill(-fixture.masterPid!, 'SIGKILL');
  await expect
    .poll(() => fixture.api.workerPid(), { timeout: 30_000 })
    .toSatisfy((pid) => (pid ?? worker) !== worker);
  expect(await served()).toEqual(expected);
});

test('adds the first access log and the domain of the console without a reload', async () => {
  const { chainPem: cert, keyPem: key } = selfSigned('manager', 'manager').bundle;
  const manager = createSecureServer({ cert, key }, (_req, res) => res.end('manager')).listen(
    appPort,
    '127.0.1.5',
  );
  onTestFinished(() => void manager.close());
  await fixture.apply(base, cert);
  const worker = await fixture.api.workerPid();
  const managers = [{ nodeId: 'self', addr: '', apiUrl: `https://127.0.1.5:${appPort}` }];
  await fixture.apply({ ...base, managers, owners: [app('console', { '.access-log': 'true' })] }, cert);
  expect([await taskOf('console.test'), await fixture.api.workerPid()]).toEqual(['manager', worker]);
  await expect.poll(() => fixture.log('access.log')).toContain('console.test');
});

test('ends the requests to a manager that fails its checks', async () => {
  const { chainPem: cert, keyPem: key } = selfSigned('manager', 'manager').bundle;
  const manager = createSecureServer({ cert, key }).listen(appPort, '127.0.1.5');
  onTestFinished(() => manager.close().closeAllConnections());
  await fixture.apply(base, cert);
  const managers = [{ nodeId: 'self', addr: '', apiUrl: `https://127.0.1.5:${appPort}` }];
  await fixture.apply({ ...base, managers, owners: [app('console')] }, cert);
  const response = get('console.test').then(
    ({ status }) => status,
    () => 502,
  );
  await once(manager, 'request');
  // The request's connection stays open, as it does to a host that has vanished.
  manager.close();
  expect(await response).toBeGreaterThanOrEqual(502);
});

test('counts each response by its latency, across a reload and a restart of the agent', async () => {
  const slow = createServer((_req, res) => void setTimeout(() => res.end(), 800)).listen(
    appPort,
    '127.0.1.6',
  );
  onTestFinished(() => void slow.close());
  const take = async () => (await fixture.proxy.takeLatency()).get('app');
  await apply({ endpoints: [endpoint('app', '127.0.1.6')] });
  await get();
  await apply({ settings: { ...base.settings, retriesRequests: true } });
  await Promise.all([get(), get(), get()]);
  const histogram = await take();
  expect(histogram?.reduce((sum, count) => sum + count)).toBe(4);
  expect(percentilesOf(histogram)?.latencyP50Ms).toBeLessThan(750);
  expect(percentilesOf(histogram)?.latencyP99Ms).toSatisfy((ms: number) => ms > 750 && ms < 5000);
  await fixture.restartAgent();
  expect(await take()).toBeUndefined();
  await get();
  expect((await take())?.filter((count) => count > 0)).toEqual([1]);
});

test.each(['a pause', 'the end of the agent'])(
  'serves the first passthrough route at once, and reloads at %s without a failed handshake',
  async (trigger) => {
    const { chainPem: cert, keyPem: key } = selfSigned('task', 'db.test').bundle;
    const task = createSecureServer({ cert, key }, (_req, res) => res.end()).listen(appPort, '127.0.1.7');
    onTestFinished(() => void task.close());
    const owners = [
      app('app', { '.allow': '127.0.0.1' }),
      app('db', { '.protocol': 'passthrough', '.allow': '127.0.2.1,::1' }),
    ];
    const subjects = () =>
      Promise.all(
        [{ from: '127.0.2.1' }, { address: '::1' }, {}].map((options) =>
          fetchVia(httpsPort, 'https://db.test/', options).then(
            ({ subject }) => subject,
            () => 'denied',
          ),
        ),
      );
    await apply();
    const worker = await fixture.api.workerPid();
    const outcomes = await underLoad(async () => {
      await apply({ owners, endpoints: [...base.endpoints, endpoint('db', '127.0.1.7')] });
      expect([await subjects(), await fixture.api.workerPid(), fixture.warnings]).toEqual([
        ['task', 'task', 'denied'],
        worker,
        [],
      ]);
      if (trigger === 'a pause') {
        await expect.poll(() => fixture.api.workerPid(), { timeout: 30_000 }).not.toBe(worker);
      }
      await fixture.restartAgent();
      expect(await subjects()).toEqual(['task', 'task', 'denied']);
    }, false);
    expect([outcomes, fixture.warnings]).toEqual([[200], []]);
  },
);

test('reuses its connections to a task that was added while it ran', async () => {
  await apply();
  await apply({ endpoints: [endpoint('app', '127.0.1.2')] });
  const agent = new Agent({ keepAlive: true });
  expect((await get('app.test', agent)).body).toBe((await get('app.test', agent)).body);
  agent.destroy();
});

test('serves a client that reconnects with a resumed TLS session', async () => {
  await apply();
  const agent = new Agent({ keepAlive: false });
  expect(await get('app.test', agent)).toMatchObject({ status: 200, subject: 'first' });
  expect(await get('app.test', agent)).toMatchObject({ status: 200, subject: undefined });
});

test('closes its idle connections to a stopping task, whose node waits for that', async () => {
  const proxied = async () =>
    (await readTcpActivity(process.pid, true)).connections.filter(({ localPort }) => localPort === appPort)
      .length;
  await apply();
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => agent.destroy());
  await get('app.test', agent);
  await expect.poll(proxied).toBe(1);
  await apply({ endpoints: [endpoint('app', '127.0.1.2')] });
  await expect.poll(proxied, { timeout: 3000 }).toBe(0);
});

test('reloads without a failed request when it runs out of spare backends', async () => {
  await apply();
  const worker = await fixture.api.workerPid();
  const many = Array.from({ length: 300 }, (_, index) => app(`s${index}`));
  const outcomes = await underLoad(async () => {
    await apply({
      owners: [app('app'), ...many],
      endpoints: [...base.endpoints, endpoint('s299', '127.0.1.3')],
    });
    expect(await taskOf('s299.test')).toBe('127.0.1.3');
    const reloaded = await fixture.api.workerPid();
    // The map is now longer than one command.
    const longer = many.map(({ id }) => app(id, { '': `${id}.test/${'x'.repeat(100)}` }));
    await apply({ owners: [app('app'), ...longer] });
    expect([(await get('s299.test')).status, await fixture.api.workerPid()]).toEqual([404, reloaded]);
    expect(reloaded).not.toBe(worker);
  });
  expect([outcomes, fixture.warnings]).toEqual([[200], []]);
});

test('sends a request to another task if one refuses the connection, and counts it if all do', async () => {
  await apply({ endpoints: [...base.endpoints, endpoint('app', '127.0.1.9')] });
  expect([await taskOf(), await taskOf(), await taskOf()]).toEqual(Array(3).fill('127.0.1.1'));
  await apply({ owners: [app('app', { '.port': String(await reservePort()) })] });
  expect((await get()).status).toBe(503);
  expect((await fixture.proxy.metrics())?.get('app')).toMatchObject({
    requestsTotal: 1,
    connectErrorsTotal: 1,
  });
});

const peersThat = (isReady: boolean) => [{ nodeId: 'peer', hostname: 'peer', addr: '127.0.0.2', isReady }];
const remote = endpoint('app', '127.0.1.4', 'peer');
const lost = { endpoints: [remote, ...base.endpoints], peers: peersThat(false) };
const lostWithReload = { ...lost, settings: { ...base.settings, retriesRequests: true } };

/** Sends a request to the remote task, which responds only on `finish`. */
async function openRequest() {
  const silent = createServer().listen(appPort, remote.address);
  onTestFinished(() => silent.close().closeAllConnections());
  await apply({ endpoints: [remote], peers: peersThat(true) });
  const outcome = get().then(({ body }) => body, String);
  const missed = outcome.then((text) => Promise.reject(new Error(`the task got no request: ${text}`)));
  const [, response] = (await Promise.race([once(silent, 'request'), missed])) as [unknown, ServerResponse];
  return { outcome, finish: () => response.end('finished') };
}

test.each([
  ['stops', [{ endpoints: [{ ...remote, isServing: false }, ...base.endpoints], peers: peersThat(true) }]],
  ['is lost only briefly', [lost, { ...lost, peers: peersThat(true) }]],
])('a task that %s finishes its requests', async (_name, changes) => {
  const { outcome, finish } = await openRequest();
  for (const change of changes) {
    await apply(change);
  }
  await sleep(LOST_SERVER_GRACE_MS + 500);
  finish();
  expect(await outcome).toBe('finished');
});

test.each([
  ['no other change', () => apply(lost)],
  ['a reload after it', () => apply(lost).then(() => apply(lostWithReload))],
  ['a reload in the same change', () => apply(lostWithReload)],
  ['a restart of the agent', () => apply(lost).then(() => fixture.restartAgent())],
])('ends the requests to a lost node, with %s', async (_name, lose) => {
  const { outcome } = await openRequest();
  await lose();
  expect(await outcome).toMatch(/socket hang up|ECONNRESET|50[23]/);
});

test('a request that is still connecting to a lost node goes to another task', async () => {
  const port = await reservePort();
  const { chainPem: cert, keyPem: key } = selfSigned('task', 'task').bundle;
  const other = createSecureServer({ cert, key }, (_req, res) => res.end('other')).listen(port, '127.0.1.1');
  // It never completes the TLS handshake.
  const silent = createTcpServer((socket) => socket.on('error', () => undefined)).listen(
    port,
    remote.address,
  );
  onTestFinished(() => [other, silent].forEach((server) => server.close()));
  const owners = [app('app', { '.port': String(port), '.protocol': 'https' })];
  await apply({ owners, endpoints: [remote], peers: peersThat(true) });
  const outcome = fetchVia(httpsPort, 'https://app.test/', { body: 'order' }).then(
    ({ body }) => body,
    String,
  );
  await once(silent, 'connection');
  await apply({ ...lost, owners });
  expect(await outcome).toBe('other');
});

test('keeps serving across a restart of the agent, which restarts it without any assignment', async () => {
  await apply();
  const worker = await fixture.api.workerPid();
  await fixture.restartAgent();
  await apply({ endpoints: [endpoint('app', '127.0.1.2')] });
  expect([await taskOf(), await fixture.api.workerPid()]).toEqual(['127.0.1.2', worker]);
  await fixture.restartAgent();
  process.kill(worker ?? Number.NaN, 'SIGKILL');
  await expect.poll(() => taskOf().catch(String), { timeout: 30_000 }).toBe('127.0.1.2');
});

test('restarts after its user was created again with other IDs', async () => {
  await apply();
  const master = fixture.masterPid ?? Number.NaN;
  fixture.user = { ...fixture.user, uid: 64_001, gid: 64_002 };
  process.kill(-master, 'SIGKILL');
  await expect.poll(() => fixture.masterPid).not.toBe(master);
  await expect.poll(() => taskOf().catch(String)).toBe('127.0.1.1');
});

test('loads an upgraded HAProxy without a failed request, but not one that cannot run', async () => {
  const [installed, program] = [findDaemon('haproxy') ?? '', join(fixture.root, 'haproxy')];
  const install = (): void => {
    copyFileSync(installed, `${program}.new`);
    renameSync(`${program}.new`, program);
  };
  install();
  vi.stubEnv('PATH', `${fixture.root}:${process.env['PATH']}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  await apply();
  const worker = await fixture.api.workerPid();
  const outcomes = await underLoad(async () => {
    rmSync(program);
    await apply();
    writeFileSync(program, '#!/bin/sh\nexit 127\n', { mode: 0o755 });
    await apply();
    expect(await fixture.api.workerPid()).toBe(worker);
    install();
    await expect
      .poll(async () => (await fixture.api.workerPid()) ?? worker, { timeout: 30_000 })
      .not.toBe(worker);
    await apply({ endpoints: [endpoint('app', '127.0.1.2')] });
    expect(await taskOf()).toBe('127.0.1.2');
  });
  expect([outcomes, conditions(), fixture.warnings]).toEqual([[200], [], []]);
});

test('reports a port that is in use, serves on the other, and takes the port once it is free', async () => {
  const other = createServer((_req, res) => res.end('other')).listen(httpPort, '127.0.0.1');
  await once(other, 'listening');
  await apply();
  expect(conditions()).toEqual([{ kind: 'proxyPortInUse', params: { ports: String(httpPort) } }]);
  expect([(await fetchVia(httpPort, 'http://app.test')).body, await taskOf()]).toEqual([
    'other',
    '127.0.1.1',
  ]);
  other.close();
  await expect.poll(conditions, { timeout: 30_000 }).toEqual([]);
  expect((await fetchVia(httpPort, 'http://app.test')).status).toBe(308);
});

test('leaves the ports that a service publishes', async () => {
  await apply({ publishedPorts: new Set([httpPort, httpsPort]) });
  expect([fixture.masterPid, conditions()[0]?.params]).toEqual([
    undefined,
    { ports: `${httpPort}, ${httpsPort}` },
  ]);
});

test('keeps the old routes and reports the cause when HAProxy rejects a change', async () => {
  await apply();
  const broken = selfSigned('broken', '*.test');
  await apply({ certificates: [{ ...broken, bundle: { ...broken.bundle, keyPem: 'none' } }] });
  expect(conditions()).toEqual([{ kind: 'proxyFailed', params: { error: expect.stringMatching(/key/i) } }]);
  expect((await get()).subject).toBe('first');
  await apply({ certificates: [broken] });
  expect([conditions(), (await get()).subject]).toEqual([[], 'broken']);
});

test('repeats only idempotent requests that a task drops, also in a sticky session', async () => {
  let hasCrashed = false;
  const crashing = createServer((req, res) => (hasCrashed ? req.socket.resetAndDestroy() : res.end())).listen(
    appPort,
    '127.0.1.9',
  );
  onTestFinished(() => void crashing.close());
  const parts = {
    settings: { ...base.settings, retriesRequests: true },
    owners: [app('app', { '.sticky': 'true' }), app('tls', { '.protocol': 'passthrough' })],
  };
  await apply({ ...parts, endpoints: [endpoint('app', '127.0.1.9')] });
  const cookie = String((await get()).headers['set-cookie']).split(';')[0] ?? '';
  await apply({ ...parts, endpoints: [endpoint('app', '127.0.1.9'), ...base.endpoints] });
  hasCrashed = true;
  const statusOf = (method: string, headers = {}) =>
    fetchVia(httpsPort, 'https://app.test/', { method, headers }).then(({ status }) => status);
  expect([
    await statusOf('GET'),
    await statusOf('GET'),
    await statusOf('PUT', { cookie }),
    await statusOf('POST', { cookie }),
  ]).toEqual([200, 200, 200, 502]);
});

test('the access log stays intact after a new start and after a rotation', async () => {
  const owners = [app('app', { '.access-log': 'true' })];
  const file = join(fixture.root, 'access.log');
  const lines = () =>
    fixture
      .log('access.log')
      .split('\n')
      .map((line) => line.slice(0, 7));
  writeFileSync(file, 'earlier\n');
  await apply({ owners });
  await get();
  await expect.poll(lines).toEqual(['earlier', '{"time"', '']);
  truncateSync(file, 51 * 1024 * 1024);
  await expect.poll(() => statSync(file).size, { timeout: 20_000 }).toBe(0);
  await get();
  await expect.poll(lines).toEqual(['{"time"', '']);
});
