import { hash } from 'node:crypto';
import { once } from 'node:events';
import { get as httpGet, type IncomingMessage } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';

import fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';

import { reservePort } from '@skep/kernel/testing';

import { owner } from './testing/assignments.ts';
import { SiteFixture, TRUSTED_PROXY } from './testing/site-fixture.ts';
import type { WebRequest } from './testing/web-client.ts';

const site = new SiteFixture(await reservePort(), await reservePort());
const { get } = site;
const LARGE = 'some text '.repeat(30_000);
const received: IncomingMessage[] = [];
const port = await site.serve((req, res) => {
  received.push(req);
  res.setHeader('server', 'app').setHeader('x-frame-options', ['a', 'b']);
  res.setHeader('content-type', req.headers['x-type'] ?? 'text/html; charset=utf-8');
  res.statusCode = req.url === '/busy' ? 503 : 200;
  if (req.url === '/events') {
    res.write('data: 1\n\n');
  } else if (req.url === '/crash') {
    req.socket.end('nonsense\r\n\r\n');
  } else if (req.url !== '/hang') {
    req.resume().on('end', () => res.end(req.url === '/large' ? LARGE : 'app'));
  }
});
afterAll(() => site.remove());

const service = (id: string, labels: Record<string, string> = {}) =>
  owner(id, { '': `${id}.test`, '.port': port, ...labels });
const serve = (labels: Record<string, string>) => site.apply([service('app', labels), service('other')]);
const statusOf = async (url: string, options?: WebRequest) => (await get(url, options)).status;
const forClient = (address: string) => ({ from: TRUSTED_PROXY, headers: { 'x-forwarded-for': address } });

test('sends HSTS over HTTPS only, also with redirects and errors', async () => {
  await serve({ '.hsts': 'true', '.allow-http': 'true', '.redirect-from': 'www.test' });
  const hstsOf = async (url: string) => (await get(url)).headers['strict-transport-security'];
  for (const url of ['https://app.test/', 'https://www.test/', 'https://app.test/crash']) {
    expect(await hstsOf(url), url).toBe('max-age=31536000');
  }
  expect([await hstsOf('http://app.test/'), await hstsOf('https://other.test/')]).toEqual([
    undefined,
    undefined,
  ]);
});

test('sets and removes headers', async () => {
  await serve({
    '.request-header.X-Tenant': 'a, b',
    '.remove-request-headers': 'X-Debug',
    '.response-header.X-Frame-Options': 'DENY',
    '.remove-response-headers': 'Server',
  });
  const sent = { 'x-tenant': 'own', x_tenant: 'own', 'X-Debug': 'own', 'x-kept': '1' };
  const { headers } = await get('https://app.test/', { headers: sent });
  expect([headers['x-frame-options'], headers['server']]).toEqual(['DENY', undefined]);
  expect(received.at(-1)?.headers).toMatchObject({ 'x-tenant': 'a, b', 'x-kept': '1' });
  expect(received.at(-1)?.rawHeaders).not.toContain('own');
  expect((await get('https://other.test/')).headers['server']).toBe('app');
});

test('the largest headers and pages fit, also next to bodies that fill the buffer', async () => {
  const [value, page] = ['v'.repeat(4090), '<'.repeat(8191)];
  // Such headers need larger buffers, and so a new process.
  await site.proxy.apply(undefined);
  await serve({
    '.request-header.x-in': value,
    '.response-header.x-out': value,
    '.hsts': 'true',
    '.error-page': `${page}a`,
    '.maintenance-page': `${page}b`,
    '.maintenance': 'true',
    '.maintenance-allow': '127.0.0.1',
    '.allow-http': 'true',
  });
  for (const scheme of ['http', 'https', 'http', 'https']) {
    const { status, headers } = await get(`${scheme}://app.test/large`, { body: LARGE });
    expect([status, headers['x-out']?.length, received.at(-1)?.headers['x-in']?.length]).toEqual([
      200, 4090, 4090,
    ]);
  }
  expect((await get('https://app.test/crash')).body).toBe(`${page}a`);
  expect((await get('https://app.test/', { from: '127.0.2.1' })).body).toBe(`${page}b`);
});

test('header values and pages arrive literally', async () => {
  const syntax = [
    '%[src]',
    '%ci',
    '%',
    '%%',
    '${PATH}',
    '"',
    "'",
    '\\',
    '\\n',
    '#',
    ' ',
    ';',
    '|',
    ':',
    ',',
    ')',
    ']]',
    '<<',
    ' if TRUE',
  ];
  const textOf = (units: string[]) =>
    fc.string({ unit: fc.constantFrom(...units) }).map((text) => `<${text}>`);
  const pages = textOf([...syntax, '\n', '\n\n', '\r\n', '\t', 'é', '🐝']);
  await fc.assert(
    fc.asyncProperty(textOf(syntax), pages, async (value, page) => {
      await serve({ '.request-header.if': value, '.response-header.unless': value, '.error-page': page });
      const { headers } = await get('https://app.test/');
      expect([received.at(-1)?.headers['if'], headers['unless']]).toEqual([value, value]);
      expect((await get('https://app.test/crash')).body).toBe(page.replace(/\r?\n/g, ' '));
    }),
    { seed: 64, numRuns: 50 },
  );
});

test('compresses text, but not streams, images or other routes', async () => {
  await serve({ '.compress': 'true', '.allow-http': 'true' });
  const headers = { 'accept-encoding': 'br, gzip' };
  const open = (path: string, type: string) =>
    new Promise<IncomingMessage>((resolve) => {
      httpGet(
        `http://127.0.0.1:${site.ports.httpPort}${path}`,
        { headers: { ...headers, host: 'app.test', 'x-type': type } },
        resolve,
      );
    });
  const json = await open('/large', 'application/json');
  expect(json.headers).toMatchObject({ 'content-encoding': 'gzip', vary: 'Accept-Encoding' });
  expect(String(gunzipSync(await buffer(json)))).toBe(LARGE);
  const events = await open('/events', 'text/event-stream');
  expect(String(await once(events, 'data'))).toBe('data: 1\n\n');
  events.destroy();
  expect(String(await buffer(await open('/large', 'image/png')))).toBe(LARGE);
  expect((await get('https://app.test/large')).body).toBe(LARGE);
  expect((await get('https://other.test/large', { headers })).body).toBe(LARGE);
  expect((await site.proxy.proxy.metrics())?.get('app')).toMatchObject({
    requestsTotal: 4,
    latencyMs: expect.any(Number),
  });
});

test('limits the rate of each real client on each route, and IPv6 by /64', async () => {
  await site.apply(['a', 'b'].map((id) => service(id, { '.rate-limit': '2/h' })));
  const statuses = async (clients: string[], from = TRUSTED_PROXY) => {
    const all = [];
    for (const client of clients) {
      all.push(await statusOf('https://a.test/', { ...forClient(client), from }));
    }
    return all;
  };
  expect(await statuses(['192.0.2.1', '192.0.2.1', '::ffff:192.0.2.1', '192.0.2.2'])).toEqual([
    200, 200, 429, 200,
  ]);
  expect(await statuses(['2001:db8::1', '2001:db8::2', '2001:db8::f:0:0:3', '2001:db8:0:1::1'])).toEqual([
    200, 200, 429, 200,
  ]);
  expect(await statuses(['192.0.2.3', '192.0.2.4', '192.0.2.5'], '127.0.2.1')).toEqual([200, 200, 429]);
  expect((await get('https://a.test/', forClient('192.0.2.1'))).headers['retry-after']).toBe('3600');
  expect(await statusOf('https://b.test/', forClient('192.0.2.1'))).toBe(200);
});

test('counts wrong passwords, and admits the client again after Retry-After', async () => {
  await serve({ '.rate-limit': '1/s', '.basic-auth': 'users' });
  const burst = await Promise.all([1, 2, 3].map(() => get('https://app.test/')));
  const rejected = burst.find(({ status }) => status === 429);
  expect(rejected?.headers['retry-after']).toBe('1');
  await sleep(1100);
  expect(await statusOf('https://app.test/')).toBe(401);
});

test('maintenance admits only the listed clients and ACME', async () => {
  await serve({ '.maintenance': 'true' });
  expect(await get('https://app.test/')).toMatchObject({
    status: 503,
    headers: { 'retry-after': '60', 'cache-control': 'no-store' },
    body: expect.stringContaining('Under maintenance'),
  });
  expect((await get('http://app.test/.well-known/acme-challenge/a')).body).toBe('a.thumb');
  const labels = { '.maintenance-allow': '192.0.2.0/25 2001:db8::/32', '.error-page': '<p>Sorry' };
  await serve({ ...labels, '.maintenance': 'true' });
  const clients = ['192.0.2.127', '192.0.2.128', '2001:db8::1', 'c000:201::1'];
  const bodies = () =>
    Promise.all(clients.map(async (client) => (await get('https://app.test/', forClient(client))).body));
  expect(await bodies()).toEqual(['app', '<p>Sorry', 'app', '<p>Sorry']);
  await serve({ ...labels, '.maintenance': 'false' });
  expect(await bodies()).toEqual(['app', 'app', 'app', 'app']);
});

test("the error page replaces the proxy's errors, but not those of the task", async () => {
  const labels = { '.error-page': '<p>Sorry', '.timeout': '500ms' };
  await serve(labels);
  expect(await get('https://app.test/crash')).toMatchObject({ status: 502, body: '<p>Sorry' });
  expect(await get('https://app.test/hang')).toMatchObject({ status: 504, body: '<p>Sorry' });
  expect(await get('https://app.test/busy')).toMatchObject({ status: 503, body: 'app' });
  await site.apply([service('app', labels), service('other')], { endpoints: [] });
  expect(await get('https://app.test/')).toMatchObject({ status: 503, body: '<p>Sorry' });
  expect((await get('https://other.test/')).body).toContain('503 Service Unavailable');
});

test('responds to the preflight of a listed origin, and sends nothing to the task without a password', async () => {
  const app = service('app', { '.basic-auth': 'users', '.cors-origins': 'https://ui.test' });
  await site.apply([{ ...app, routes: app.routes.map((route) => ({ ...route, usersId: 'u' })) }], {
    users: new Map([['u', { digests: [hash('sha256', 'a:b')] }]]),
  });
  const headers = {
    origin: 'https://ui.test',
    'access-control-request-method': 'PUT',
    'access-control-request-headers': 'authorization,x-a',
  };
  const allowed = {
    'access-control-allow-origin': 'https://ui.test',
    'access-control-allow-credentials': 'true',
    vary: 'Origin',
  };
  received.length = 0;
  expect(await get('https://app.test/', { method: 'OPTIONS', headers })).toMatchObject({
    status: 204,
    headers: {
      ...allowed,
      'access-control-allow-methods': 'PUT',
      'access-control-allow-headers': 'authorization,x-a',
    },
  });
  expect(await get('https://app.test/', { headers })).toMatchObject({ status: 401, headers: allowed });
  const foreign = await get('https://app.test/', {
    method: 'OPTIONS',
    headers: { ...headers, origin: 'https://ui.test.example' },
  });
  expect([foreign.status, foreign.headers['access-control-allow-origin'], received.length]).toEqual([
    401,
    undefined,
    0,
  ]);
  expect(
    await get('https://app.test/', { headers: { ...headers, authorization: `Basic ${btoa('a:b')}` } }),
  ).toMatchObject({ status: 200, headers: allowed });
});

test('passes a dot before an encoded slash, unless a route of the host depends on the path', async () => {
  await serve({
    '': 'app.test app.test/admin *.w.test *.w.test/admin *.v.test a.v.test/admin',
    '.allow-http': 'true',
  });
  expect([await statusOf('https://other.test/files/.%2Fsrc'), received.at(-1)?.url]).toEqual([
    200,
    '/files/.%2Fsrc',
  ]);
  expect(await statusOf('http://b.v.test/.%2Fadmin')).toBe(200);
  for (const url of [
    'app.test/.%2Fadmin',
    'a.w.test/.%2Fadmin',
    'a.v.test/.%2Fadmin',
    'other.test/a/%2E./b',
  ]) {
    expect(await statusOf(`http://${url}`), url).toBe(400);
  }
});

test('keeps the spelling of a prefix, and redirects browsers to its final slash', async () => {
  await serve({ '': 'app.test/Notes', '.strip-prefix': 'true', '.redirect-from': 'www.test' });
  const headers = { accept: 'text/html,*/*' };
  const locationOf = async (url: string) => (await get(url, { headers })).headers.location;
  expect(await locationOf('https://app.test/Notes')).toBe('/Notes/');
  expect(await locationOf('https://app.test/Notes?a=/b')).toBe('/Notes/?a=/b');
  expect(await locationOf('https://www.test/a')).toBe('https://app.test/Notes/a');
  for (const [path, options] of [
    ['//Notes', { headers }],
    ['/Notes/', { headers }],
    ['/Notes', { headers, body: 'a' }],
    ['/notes', {}],
  ] as const) {
    expect(await statusOf(`https://app.test${path}`, options), path).toBe(200);
  }
  expect(received.at(-1)).toMatchObject({ url: '/', headers: { 'x-forwarded-prefix': '/Notes' } });
});
