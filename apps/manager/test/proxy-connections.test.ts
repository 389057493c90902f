import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Server } from 'node:http';

import { expect, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

/** Longest idle timeout of common proxies: nginx uses 60 s and 75 s, cloud load balancers 60 s. */
const PROXY_IDLE_MS = 75_000;

test('the keep-alive timeout of the API port exceeds the idle timeout of common proxies', async () => {
  const apiServer = await TestApiServer.start(new FakeCluster().first);
  const servers = new Set<Server>();
  const recordServer = (message: unknown): void => {
    servers.add((message as { server: Server }).server);
  };
  subscribe('http.server.request.start', recordServer);
  const response = await apiServer.request('GET', '/healthz');
  unsubscribe('http.server.request.start', recordServer);
  const server = [...servers].find(
    (one) => (one.address() as { port?: number }).port === apiServer.edge.port,
  );
  await apiServer.stop();

  const keepAliveSeconds = /timeout=(\d+)/.exec(response.headers.get('keep-alive') ?? '')?.[1];
  expect(Number(keepAliveSeconds) * 1000).toBeGreaterThan(PROXY_IDLE_MS);
  // headersTimeout applies to a connection that a proxy opened in advance and has not used yet.
  expect(server?.headersTimeout).toBeGreaterThan(Number(keepAliveSeconds) * 1000);
  // Requests have no overall timeout, because uploads can be slow.
  expect(server?.requestTimeout).toBe(0);
});
