import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { reservePort } from '@skep/kernel/testing';
import type { ProxyReport, WireEndpoint, WireRoutes } from '@skep/wire';

import { endpoint, owner } from './testing/assignments.ts';
import { SiteFixture } from './testing/site-fixture.ts';

let site: SiteFixture;
let reports: ProxyReport[];
let ports: Record<'old' | 'new' | 'broken', string>;

beforeEach(async () => {
  site = new SiteFixture(await reservePort(), await reservePort());
  reports = [];
  site.proxy.proxy.onReport((report) => void reports.push(report));
  ports = {
    old: await site.serve((req, res) => req.pipe(res.setHeader('x-revision', 'old'))),
    new: await site.serve((_, res) => res.setHeader('x-revision', 'new').end()),
    broken: await site.serve((_, res) => res.writeHead(500).end()),
  };
});
afterEach(() => site.remove());

const app = (parts: Partial<WireRoutes>): WireRoutes => ({
  ...owner('app', { '': 'app.test,next.test', '.port': ports.old }),
  ...parts,
});
const live = (): WireEndpoint => endpoint('app', '127.0.0.1');
const trial = (port = ports.new): WireEndpoint => ({
  ...live(),
  taskId: 'trial',
  isServing: false,
  role: 'trial',
  targets: { 'route/': { port: Number(port), isFallback: false } },
});
const split = (weight: number, endpoints = [live(), trial()]) =>
  site.apply([app({ trial: { specVersion: 7, weight, testHost: 'next.test' } })], { endpoints });
const revisionOf = async (lot?: number, host = 'app.test') =>
  (
    await site.get(
      `https://${host}/`,
      lot === undefined ? {} : { headers: { cookie: `a=b; skep_canary=${lot}` } },
    )
  ).headers['x-revision'];

test('holds a request until a task listens, and notifies swarmd', async () => {
  const owners = [app({ holdTimeoutMs: 20_000 })];
  await site.apply(owners, { endpoints: [] });
  const response = site.get('https://app.test/', { body: 'x'.repeat(200_000) });
  await vi.waitFor(() => expect(reports).toContainEqual({ t: 'wake', serviceId: 'app' }));
  expect((await site.proxy.proxy.metrics())?.get('app')).toMatchObject({ openRequests: 1 });
  const starting = { ...endpoint('app', '127.0.0.9'), isAwaitingPort: true };
  await site.apply(owners, { endpoints: [starting] });
  await site.apply(owners);
  expect(await response).toMatchObject({ status: 200, body: expect.stringMatching(/^x{200000}$/) });
});

test('ends a held request at the timeout, and wakes nothing for a rejected one', async () => {
  const guarded = owner('guarded', { '': 'guarded.test', '.allow': '10.0.0.0/8' });
  await site.apply([app({ holdTimeoutMs: 300 }), { ...guarded, holdTimeoutMs: 300 }], { endpoints: [] });
  expect((await site.get('https://guarded.test/')).status).toBe(403);
  expect((await site.get('https://app.test/')).status).toBe(503);
  expect(new Set(reports.map((report) => report.t === 'wake' && report.serviceId))).toEqual(new Set(['app']));
});

test('redirects a held request to the new worker after a reload', async () => {
  const owners = [app({ holdTimeoutMs: 20_000 })];
  await site.apply(owners, { endpoints: [] });
  const response = site.get('https://app.test/a?b=c');
  await vi.waitFor(() => expect(reports).not.toEqual([]));
  process.kill(site.proxy.masterPid!, 'SIGUSR2');
  expect(await response).toMatchObject({ status: 307, headers: { location: '/a?b=c' } });
});

test('keeps a browser on one revision while the weight rises', async () => {
  await split(10);
  expect([await revisionOf(999), await revisionOf(1000)]).toEqual(['new', 'old']);
  await split(50);
  expect([await revisionOf(999), await revisionOf(4999), await revisionOf(5000)]).toEqual([
    'new',
    'new',
    'old',
  ]);
  for (const cookie of ['', 'skep_canary=-1', 'skep_canary=10000', 'skep_canary=x']) {
    const { headers } = await site.get('https://app.test/', { headers: { cookie } });
    const [, lot] = /^skep_canary=(\d+); Path=\/; HttpOnly; SameSite=Lax; Secure$/.exec(
      headers['set-cookie']![0]!,
    )!;
    expect(headers['x-revision']).toBe(Number(lot) < 5000 ? 'new' : 'old');
  }
});

test('leads only the test domain to a revision without weight', async () => {
  await split(0);
  expect([await revisionOf(0), await revisionOf(9999, 'next.test')]).toEqual(['old', 'new']);
  expect((await site.get('https://app.test/')).headers['set-cookie']).toBeUndefined();
  await split(0, [trial()]);
  expect((await site.get('https://app.test/')).status).toBe(503);
  await site.apply([app({ trial: { weight: 0, testHost: 'next.test' } })]);
  expect(await revisionOf(0, 'next.test')).toBe('old');
});

test('avoids a revision that has no task', async () => {
  await split(50, [live()]);
  expect(await revisionOf(0)).toBe('old');
  await split(50, [trial()]);
  expect(await revisionOf(9999)).toBe('new');
});

test('reports the traffic of each revision, and their sum as that of the route', async () => {
  await split(50, [live(), trial(ports.broken)]);
  const counted = () => reports.flatMap((report) => (report.t === 'trials' ? report.services : []));
  // The first sample is the baseline.
  await vi.waitFor(async () => expect([await revisionOf(9999), counted()][1]).not.toEqual([]), 10_000);
  const before = (await site.proxy.proxy.metrics())!.get('app')!.requestsTotal!;
  await Promise.all([1, 2, 3].map((lot) => revisionOf(lot)));
  const sum = (name: 'requests' | 'responses' | 'errors', side: 'live' | 'trial') =>
    counted().reduce((total, each) => total + each[side][name], 0);
  await vi.waitFor(() => expect(sum('errors', 'trial')).toBe(3), 10_000);
  expect([sum('requests', 'trial'), sum('responses', 'trial'), sum('errors', 'live')]).toEqual([3, 3, 0]);
  expect(
    counted()
      .flatMap((each) => each.trial.latency)
      .reduce((a, b) => a + b),
  ).toBe(3);
  expect((await site.proxy.proxy.metrics())?.get('app')).toMatchObject({
    requestsTotal: before + 3,
    serverErrorsTotal: 3,
  });
});
