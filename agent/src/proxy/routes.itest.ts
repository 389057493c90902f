import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, request, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect, createServer as createH2Server, type ClientHttp2Stream } from 'node:http2';
import { createServer as createTlsServer } from 'node:https';
import type { Server } from 'node:net';
import { text } from 'node:stream/consumers';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { WebSocket, WebSocketServer, type ClientOptions } from 'ws';

import { reservePort } from '@skep/kernel/testing';

import { assignment, endpoint, owner } from './testing/assignments.ts';
import { ProxyFixture, selfSigned } from './testing/proxy-fixture.ts';
import { fetchVia, type WebRequest } from './testing/web-client.ts';

const fixture = new ProxyFixture();
const [httpPort, httpsPort, appPort, grpcPort, tlsPort] = [
  await reservePort(),
  await reservePort(),
  await reservePort(),
  await reservePort(),
  await reservePort(),
];
const TASKS = ['127.0.1.1', '127.0.1.2'];
const servers: Server[] = [];

function echo(req: IncomingMessage, res: ServerResponse): void {
  if (req.url === '/stream') {
    req.pipe(res);
  } else if (req.url !== '/hang') {
    void text(req).then(
      (body) =>
        res.end(JSON.stringify({ task: req.socket.localAddress, url: req.url, headers: req.headers, body })),
      () => undefined,
    );
  }
}

const port = { '.port': String(appPort) };
const digest = (user: string) => hash('sha256', user);
const admin = owner('admin', { '': 'app.test/admin', ...port, '.basic-auth': 'users' });
const owners = [
  owner('app', { '': 'app.test', ...port, '.redirect-from': 'www.test', '.access-log': 'true' }),
  owner('api', { '': 'app.test/api/v1', ...port, '.strip-prefix': 'true' }),
  { ...admin, routes: admin.routes.map((route) => ({ ...route, usersId: 'staff' })) },
  owner('plain', { '': 'plain.example/x', ...port, '.certificate': 'none', '.redirect-from': 'old.test' }),
  owner('wild', { '': '*.wild.test', ...port, '.allow-http': 'true' }),
  owner('sticky', { '': 'sticky.test', ...port, '.sticky': 'true' }),
  owner('office', { '': 'office.test', ...port, '.allow': '127.0.2.64/26, ::1' }),
  owner('small', { '': 'small.test', ...port, '.max-body': '1k', '.timeout': '200ms' }),
  owner('idle', { '': 'idle.test' }),
  owner('grpc', { '': 'grpc.test', '.port': String(grpcPort), '.protocol': 'h2c' }),
  owner('tls', { '': 'tls.test', '.port': String(tlsPort), '.protocol': 'https' }),
];
const passthrough = [
  owner('db', { '': 'db.test, *.wild.test, *.test', '.port': String(tlsPort), '.protocol': 'passthrough' }),
  owner('vault', {
    '': 'vault.test',
    '.port': String(tlsPort),
    '.protocol': 'passthrough',
    '.allow': '127.0.2.1',
  }),
].map((each) => ({ ...each, createdAtMs: 2 }));
const base = assignment({
  users: new Map([['staff', { digests: [digest('ann:pä:ss')] }]]),
  settings: { httpPort, httpsPort, trustedProxies: [], acmeThumbprint: 'THUMB-print_1' },
  owners,
  certificates: [selfSigned('all', '*.test'), selfSigned('wild', '*.wild.test')],
  endpoints: [...owners, ...passthrough].flatMap(({ id }) =>
    id === 'idle' ? [] : TASKS.map((address) => endpoint(id, address)),
  ),
});

const get = (url: string, options?: WebRequest) =>
  fetchVia(url.startsWith('https') ? httpsPort : httpPort, url, options);
const statusOf = async (url: string, options?: WebRequest) => (await get(url, options)).status;
const seen = async (url: string, options?: WebRequest) =>
  JSON.parse((await get(url, options)).body) as {
    task: string;
    url: string;
    body: string;
    headers: Record<string, string>;
  };
const h2 = (host: string) =>
  connect(`https://127.0.0.1:${httpsPort}`, { servername: host, rejectUnauthorized: false });
const h2Status = async (stream: ClientHttp2Stream) =>
  ((await once(stream, 'response')) as [Record<string, unknown>])[0][':status'];

beforeAll(async () => {
  const { chainPem: cert, keyPem: key } = selfSigned('task', 'task').bundle;
  for (const address of TASKS) {
    const app = createServer(echo).listen(appPort, address);
    new WebSocketServer({ server: app }).on('connection', (socket) =>
      socket.on('message', (data) => socket.send(data)),
    );
    const grpc = createH2Server((req, res) => {
      res.addTrailers({ 'grpc-status': '0' });
      req.pipe(res);
    });
    servers.push(
      app,
      grpc.listen(grpcPort, address),
      createTlsServer({ cert, key }, echo).listen(tlsPort, address),
    );
  }
});

afterAll(async () => {
  await fixture.remove();
  servers.forEach((server) => server.close());
});

describe.each([
  ['without passthrough routes', owners],
  ['next to passthrough routes', [...owners, ...passthrough]],
])('HTTP routes %s', (_name, all) => {
  beforeAll(async () => {
    await fixture.apply(undefined);
    await fixture.apply({ ...base, owners: all });
    expect([fixture.conditions, fixture.warnings]).toEqual([[], []]);
  });

  test('selects the longest path prefix, by complete segments, and strips it on request', async () => {
    const urls = ['/api/v1/users?a=/b', '/api/v1', '/API/v1/', '/api/v10', '/api', '/a%2Fb//c'];
    const paths = await Promise.all(urls.map(async (url) => (await seen(`https://app.test${url}`)).url));
    expect(paths).toEqual(['/users?a=/b', '/', '/', '/api/v10', '/api', '/a%2Fb//c']);
    expect((await seen('https://APP.test:443/api/v1')).headers['x-forwarded-prefix']).toBe('/api/v1');
  });

  test('balances requests over the tasks, on IPv4 and IPv6', async () => {
    const responses = [await seen('https://app.test/'), await seen('https://app.test/', { address: '::1' })];
    expect(responses.map(({ task }) => task).sort()).toEqual(TASKS);
    expect(responses.map(({ headers }) => headers['x-forwarded-for'])).toEqual(['127.0.0.1', '::1']);
  });

  test('replaces the forwarded headers of a client', async () => {
    const headers = {
      'x-forwarded-for': '192.0.2.1',
      'x-forwarded-port': '1',
      'x-real-ip': '192.0.2.1',
      forwarded: 'for=x',
    };
    expect((await seen('https://app.test/', { headers, from: '127.0.2.9' })).headers).toEqual({
      host: 'app.test',
      'x-forwarded-for': '127.0.2.9',
      'x-forwarded-host': 'app.test',
      'x-forwarded-proto': 'https',
      'x-real-ip': '127.0.2.9',
    });
  });

  test.each([
    ['http://app.test/a?b=c', 'https://app.test/a?b=c'],
    ['http://app.test:8080/', `https://app.test:${httpsPort}/`],
    ['http://www.test/a?b', 'https://app.test/a?b'],
    ['https://www.test/', 'https://app.test/'],
    ['http://old.test/a', 'http://plain.example/x/a'],
  ])('redirects %s', async (url, location) => {
    expect(await get(url)).toMatchObject({ status: 308, headers: { location } });
  });

  test('serves plain HTTP where a route allows it, and matches one label with a wildcard', async () => {
    const urls = ['plain.example/x/y', 'plain.example/y', 'a.wild.test', 'a.b.wild.test', 'other.example'];
    expect(await Promise.all(urls.map((url) => statusOf(`http://${url}`)))).toEqual([
      200, 404, 200, 404, 404,
    ]);
    expect(await get('https://a.wild.test/')).toMatchObject({ status: 200, subject: 'wild' });
    expect(await get('https://other.example/')).toMatchObject({ status: 404, subject: 'default.invalid' });
  });

  test('responds 503 without tasks', async () => {
    expect(await statusOf('https://idle.test/')).toBe(503);
  });

  test('responds to ACME challenges for hosts that need a certificate', async () => {
    expect((await get('http://www.test/.well-known/acme-challenge/aB_-9')).body).toBe('aB_-9.THUMB-print_1');
    expect(await statusOf('http://plain.example/.well-known/acme-challenge/a')).toBe(404);
    expect(await statusOf('http://app.test/.well-known/acme-challenge/<b>')).toBe(308);
  });

  test('requires the password under every spelling of a protected path', async () => {
    const as = (user: string) => ({
      headers: { authorization: `Basic ${Buffer.from(user).toString('base64')}` },
    });
    expect(await statusOf('https://app.test/admin', as('ann:pä:ss'))).toBe(200);
    expect(await statusOf('https://app.test/admin', as('ann:pä'))).toBe(401);
    expect((await get('https://app.test/admin')).headers['www-authenticate']).toMatch(/^Basic realm=/);
    const spellings = ['/ADMIN/x', '//admin', '/%61dmin', '/admin;a=b/x', '/admin%2Fx', '/%5Cadmin'];
    for (const path of spellings) {
      expect(await statusOf(`https://app.test${path}`), path).toBe(401);
    }
    for (const path of [
      '/x/../admin',
      '/./admin',
      '/x/%2e%2E/admin',
      '/x/..;/admin',
      '/%zz/../admin',
      '/admin%00',
    ]) {
      expect(await statusOf(`https://app.test${path}`), path).toBe(400);
    }
    expect(await statusOf('https://app.test/admin', { headers: { host: 'app.test/api/v1' } })).not.toBe(200);
  });

  test('admits only the listed networks', async () => {
    const sources = ['127.0.2.63', '127.0.2.64', '127.0.2.127', '127.0.2.128'];
    const headers = { 'x-forwarded-for': '127.0.2.64' };
    const statuses = await Promise.all(
      sources.map((from) => statusOf('https://office.test/', { from, headers })),
    );
    expect(statuses).toEqual([403, 200, 200, 403]);
    expect(await statusOf('https://office.test/', { address: '::1' })).toBe(200);
  });

  test('keeps a session on its task', async () => {
    const first = await get('https://sticky.test/');
    const [setCookie = ''] = first.headers['set-cookie'] ?? [];
    expect(setCookie).toMatch(/^skep_\w+=s\w+; Path=\/; HttpOnly; SameSite=Lax; Secure$/);
    for (let count = 0; count < 3; count += 1) {
      const next = await get('https://sticky.test/', {
        headers: { cookie: `a=b; ${setCookie.split(';')[0]}; c=d` },
      });
      expect([next.body.slice(0, 20), next.headers['set-cookie']]).toEqual([
        first.body.slice(0, 20),
        undefined,
      ]);
    }
    const stale = await get('https://sticky.test/', {
      headers: { cookie: setCookie.replace(/=s\w+.*/, '=sgone') },
    });
    expect([stale.status, stale.headers['set-cookie']?.length]).toEqual([200, 1]);
    expect((await get('https://app.test/')).headers['set-cookie']).toBeUndefined();
  });

  test('limits the body size and the response time', async () => {
    const post = (bytes: number, headers = {}) =>
      statusOf('https://small.test/', { body: 'x'.repeat(bytes), headers });
    expect([await post(1024), await post(1025), await statusOf('https://small.test/')]).toEqual([
      200, 413, 200,
    ]);
    expect(await post(1025, { 'transfer-encoding': 'chunked' })).toBe(411);
    const session = h2('small.test');
    const streamed = session
      .request({ ':authority': 'small.test', ':method': 'POST' })
      .on('error', () => undefined);
    streamed.write('x');
    expect(await h2Status(streamed)).toBe(411);
    session.destroy();
    expect(await statusOf('https://small.test/hang')).toBe(504);
  });

  test('streams both bodies', async () => {
    const req = request({
      port: httpPort,
      host: '127.0.0.1',
      path: '/stream',
      method: 'POST',
      headers: { host: 'a.wild.test' },
    });
    req.write('first');
    const [response] = (await once(req, 'response')) as [IncomingMessage];
    expect(String(await once(response, 'data'))).toBe('first');
    req.end('second');
    expect(await text(response)).toBe('second');
  });

  test('carries WebSockets', async () => {
    const socket = new WebSocket(`wss://127.0.0.1:${httpsPort}/`, {
      headers: { host: 'app.test' },
      rejectUnauthorized: false,
      servername: 'app.test',
    } as ClientOptions);
    await once(socket, 'open');
    socket.send('ping');
    expect(String((await once(socket, 'message'))[0])).toBe('ping');
    socket.terminate();
  });

  test('carries a bidirectional gRPC stream with its trailers', async () => {
    const session = h2('grpc.test');
    const stream = session.request({
      ':authority': 'grpc.test',
      ':method': 'POST',
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    const trailers = once(stream, 'trailers');
    stream.write('message');
    expect(String(await once(stream, 'data'))).toBe('message');
    stream.end();
    expect((await trailers)[0]).toMatchObject({ 'grpc-status': '0' });
    session.close();
  });

  test('connects to tasks that serve TLS', async () => {
    expect(await get('https://tls.test/')).toMatchObject({ status: 200, subject: 'all' });
  });

  test('logs the requests of a route that asks for it, as JSON and without the query', async () => {
    await get('https://sticky.test/unlogged');
    await get(`https://app.test/say"${all.length}"?token=hidden`, { from: '127.0.2.7' });
    const lines = () =>
      fixture
        .log('access.log')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as unknown);
    await expect.poll(lines).toContainEqual(
      expect.objectContaining({
        client: '127.0.2.7',
        method: 'GET',
        host: 'app.test',
        path: `/say"${all.length}"`,
        status: 200,
      }),
    );
    expect(fixture.log('access.log')).not.toMatch(/unlogged|hidden/);
  });

  test('counts the requests and errors of each route', async () => {
    const metrics = await fixture.proxy.metrics();
    expect(metrics?.get('idle')).toMatchObject({
      requestsTotal: 1,
      serverErrorsTotal: 1,
      connectErrorsTotal: 0,
    });
    expect(metrics?.get('tls')).toEqual({
      requestsTotal: 1,
      clientErrorsTotal: 0,
      serverErrorsTotal: 0,
      openRequests: 0,
      port: tlsPort,
      connectErrorsTotal: 0,
      latencyMs: expect.any(Number),
    });
  });
});

test('passes TLS through by server name, with an allow list', async () => {
  await fixture.apply({ ...base, owners: [...owners, ...passthrough] });
  expect([(await get('https://db.test/')).subject, (await get('https://any.test/')).subject]).toEqual([
    'task',
    'task',
  ]);
  expect((await get('https://vault.test/', { from: '127.0.2.1' })).subject).toBe('task');
  await expect(get('https://vault.test/')).rejects.toMatchObject({ code: 'ECONNRESET' });
  expect(await statusOf('http://db.test/')).toBe(308);
});

test('takes the address and the scheme from a trusted proxy only', async () => {
  await fixture.apply({ ...base, settings: { ...base.settings, trustedProxies: ['127.0.3.0/24'] } });
  const headers = { 'x-forwarded-for': '192.0.2.1, 127.0.2.64', 'x-forwarded-proto': 'https' };
  expect((await seen('http://office.test/', { headers, from: '127.0.3.1' })).headers).toMatchObject({
    'x-forwarded-for': '127.0.2.64',
    'x-forwarded-proto': 'https',
  });
  expect(await statusOf('http://office.test/', { headers })).toBe(308);
  expect(await statusOf('https://office.test/', { headers })).toBe(403);
});
