import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';

import type { ControlPlaneStatus } from '@skep/controlplane';

import { HealthService } from '../src/health/health.service.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer, type TestResponse } from './test-api-server.ts';

let cluster: FakeCluster;
let server: TestApiServer;

beforeAll(async () => {
  cluster = new FakeCluster();
  server = await TestApiServer.start(cluster.first);
});

afterAll(async () => {
  await server.stop();
});

beforeEach(() => {
  vi.restoreAllMocks();
});

/** Returns the unauthenticated readiness response that a load balancer gets. */
async function readiness(): Promise<Pick<TestResponse, 'status' | 'text'>> {
  const { status, text } = await server.request('GET', '/readyz');
  expect((await server.request('HEAD', '/readyz')).status).toBe(status);
  expect((await server.request('GET', '/healthz')).status, 'alive all the time').toBe(200);
  return { status, text };
}

function stubStatus(status: Partial<ControlPlaneStatus>): void {
  const real = cluster.first.status();
  vi.spyOn(cluster.first, 'status').mockReturnValue({ ...real, ...status });
}

test('a manager is ready while it can accept writes', async () => {
  expect(await readiness()).toEqual({ status: 200, text: 'ok\n' });
  cluster.elect(undefined);
  expect(await readiness()).toEqual({ status: 503, text: 'no leader\n' });
  cluster.elect(cluster.first);
  expect(await readiness()).toEqual({ status: 200, text: 'ok\n' });
  stubStatus({ disk: 'full' });
  expect(await readiness()).toEqual({ status: 503, text: 'disk full\n' });
  vi.restoreAllMocks();
  stubStatus({ isLeftBehind: true });
  expect(await readiness()).toEqual({ status: 503, text: 'left behind by the cluster\n' });
});

test('a manager lags only if an entry stays unapplied between two probes', () => {
  let nowMs = 0;
  const manager = cluster.first;
  const unused = undefined as never;
  const health = new HealthService(
    manager,
    unused,
    unused,
    unused,
    unused,
    { hasLeader: () => true } as never,
    {
      nowMs: () => nowMs,
      monotonicMs: () => nowMs,
    },
  );
  const probe = (atMs: number, appliedRev: number, commitRev: number): string | undefined => {
    nowMs = atMs;
    stubStatus({ appliedRev, commitRev });
    const reason = health.notReadyReason();
    vi.restoreAllMocks();
    return reason;
  };
  const { appliedRev } = manager.status();
  // Probes come once a minute under constant writes, so each one finds the newest entry unapplied.
  expect(probe(60_000, appliedRev + 9, appliedRev + 10)).toBeUndefined();
  expect(probe(120_000, appliedRev + 19, appliedRev + 20)).toBeUndefined();
  expect(probe(125_000, appliedRev + 19, appliedRev + 30)).toBeUndefined();
  expect(probe(135_000, appliedRev + 19, appliedRev + 30)).toBe('behind by 15000 ms');
  expect(probe(136_000, appliedRev + 30, appliedRev + 30)).toBeUndefined();
});
