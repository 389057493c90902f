import { existsSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';

import { defined } from '@skep/kernel';
import { isFirstTier, testSize } from '@skep/kernel/testing';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { ENDPOINTS, Problem, type Endpoint, type Operation } from '@skep/contract';
import { parseGitAddress } from '@skep/controlplane/gitops';

import { FakeCluster } from './fake-cluster.ts';
import { bodyOf } from './schema-arbitrary.ts';
import { TestApiServer } from './test-api-server.ts';

/** Requests per operation. Set `SKEP_FUZZ_RUNS=500` for a longer run. */
const RUNS = Number(process.env['SKEP_FUZZ_RUNS'] ?? testSize({ gate: isFirstTier() ? 2 : 8, soak: 100 }));
/** The generators must yield this many accepted requests within this many samples. */
const ACCEPTED_MIN = 2;
const SEEDS_MAX = 1000;

let server: TestApiServer;
let admin: Record<string, string>;
/** Stub SMTP server that closes every connection. */
const mailServer = createServer((socket) => socket.destroy());

beforeAll(async () => {
  await new Promise<void>((resolve) => mailServer.listen(0, '127.0.0.1', resolve));
  server = await TestApiServer.start(new FakeCluster().first);
  admin = await server.bearer('admin');
  for (const name of ['web', 'db']) {
    await server.client(admin).call('createService', {
      body: { name, task: { container: { image: 'busybox' } }, mode: { type: 'replicated', replicas: 1 } },
    });
  }
});

afterAll(async () => {
  mailServer.close();
  await server.stop();
});

const REFS = fc.oneof(
  fc.constantFrom('web', 'db', 'worker', 'manager', 'admin', 'x', '%2e%2e', '%00', '🐝'),
  fc.string({ minLength: 1, maxLength: 12, unit: 'binary' }),
);

function queryOf(endpoint: Endpoint): fc.Arbitrary<string> {
  const names = Object.keys((endpoint.query as { shape?: object }).shape ?? {});
  const value = fc.oneof(
    fc.constantFrom('1', '0', '-1', 'true', 'web', 'a=b', '1e9', ''),
    fc.string({ maxLength: 8, unit: 'binary' }),
  );
  return fc
    .array(fc.tuple(fc.constantFrom(...names, 'unheardOf'), value), { maxLength: 2 })
    .map((pairs) => new URLSearchParams(pairs).toString());
}

/** Reports whether a request would leave the test sandbox, through a generated URL or an existing local path. */
function escapesSandbox(body: unknown): boolean {
  const { destination } = (body ?? {}) as { readonly destination?: { readonly path?: unknown } | null };
  const path = destination?.path;
  return /https?:/i.test(JSON.stringify(body)) || (typeof path === 'string' && existsSync(path));
}

/**
 * Redirects generated addresses to loopback: git repositories to this manager, which has none, and SMTP hosts to the
 * stub.
 */
function redirectToLoopback(body: unknown): unknown {
  const { address, destination } = (body ?? {}) as {
    readonly address?: unknown;
    readonly destination?: unknown;
  };
  if (typeof destination === 'object' && destination !== null && 'host' in destination) {
    const { port } = mailServer.address() as AddressInfo;
    return { ...(body as object), destination: { ...destination, host: '127.0.0.1', port } };
  }
  return typeof address === 'string' && parseGitAddress(address).ok
    ? { ...(body as object), address: `${server.origin}/shop.git` }
    : body;
}

interface FuzzRequest {
  readonly refs: readonly string[];
  readonly query: string;
  readonly body: unknown;
}

function requestOf(endpoint: Endpoint): fc.Arbitrary<FuzzRequest> {
  return fc
    .record({
      refs: fc.array(REFS, { minLength: 2, maxLength: 2 }),
      query: queryOf(endpoint),
      body: endpoint.method === 'GET' ? fc.constant(undefined) : bodyOf(endpoint.body),
    })
    .filter(({ body }) => !escapesSandbox(body));
}

/** Sends a request and checks the response against the contract. Returns whether the manager accepted the request. */
async function send(endpoint: Endpoint, { refs, query, body }: FuzzRequest): Promise<boolean> {
  const remainingRefs = [...refs];
  const path = endpoint.path.replace(/:\w+/g, () => encodeURIComponent(remainingRefs.shift() ?? 'x'));
  const response = await server.request(
    endpoint.method,
    `/api/v1${path}${query === '' ? '' : `?${query}`}`,
    defined({ headers: admin, body: redirectToLoopback(body) }),
  );
  if (response.status >= 400) {
    expect(response.headers.get('content-type')).toContain('application/problem+json');
    const problem = Problem.parse(response.json);
    expect([response.status, problem.code]).not.toContain('internal');
    expect(response.status, response.text).not.toBe(500);
    return false;
  }
  expect(response.status).toBe(endpoint.status);
  if (response.status !== 204) {
    const parsed = endpoint.response.safeParse(response.json);
    expect(parsed.error?.issues ?? []).toEqual([]);
  }
  return true;
}

/**
 * Guards the generators: a fuzzer whose requests are all rejected tests only the input validation. The seeds are fixed, and
 * these tests run before the random ones change the cluster, so the result is the same in every run.
 */
test.each<Operation>(['createService', 'patchService', 'createPlan', 'createNetwork'])(
  'the manager accepts some generated %s requests',
  async (operation) => {
    const endpoint: Endpoint = ENDPOINTS[operation];
    const requests = requestOf(endpoint);
    let accepted = 0;
    // One sample per seed, so that no more are generated than needed.
    for (let seed = 1; seed <= SEEDS_MAX && accepted < ACCEPTED_MIN; seed += 1) {
      const [request] = fc.sample(requests, { seed, numRuns: 1 });
      accepted += (await send(endpoint, request!)) ? 1 : 0;
    }
    expect(accepted).toBe(ACCEPTED_MIN);
  },
  60_000,
);

test.each(Object.keys(ENDPOINTS) as Operation[])(
  '%s returns a response that matches its schema or a problem document, and never 500',
  async (operation) => {
    const endpoint: Endpoint = ENDPOINTS[operation];
    await fc.assert(
      fc.asyncProperty(requestOf(endpoint), async (request) => {
        await send(endpoint, request);
      }),
      { numRuns: RUNS },
    );
  },
  60_000 + RUNS * 1000,
);
