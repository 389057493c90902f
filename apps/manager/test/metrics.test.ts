import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { WriteTx } from '@skep/store';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import type { SwarmError } from '@skep/kernel';
import type { NodeState, TaskStatus } from '@skep/model';

import { NAMED_MAX } from '../src/http/system/series-limit.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
/** `openssl req -x509 -newkey ed25519 -nodes -subj /CN=t -days 36500` */
const ROOT_CERTIFICATE = `-----BEGIN CERTIFICATE-----
MIIBLjCB4aADAgECAhRVFe6vcNC5AJF1yzyB43tMJVuldDAFBgMrZXAwDDEKMAgG
A1UEAwwBdDAgFw0yNjEyMjAxNTAxMjhaGA8yMTI2MTEyNjE1MDEyOFowDDEKMAgG
A1UEAwwBdDAqMAUGAytlcAMhACiHEHVebUgAnEGQmLMbeyqp6zPXzuADguqX6KQw
Vcpeo1MwUTAdBgNVHQ4EFgQUNwc5ak9ty1wExPFOqNyb0mmvgNgwHwYDVR0jBBgw
FoAUNwc5ak9ty1wExPFOqNyb0mmvgNgwDwYDVR0TAQH/BAUwAwEB/zAFBgMrZXAD
QQCn9MJsdStx+deSDayxCGG8tl2oEPJqCL0EcHY0wrt/dDu6exxW5uV6krndREBR
shurvzQJlPSn1cVeMcta10oP
-----END CERTIFICATE-----`;
let cluster: FakeCluster;
let server: TestApiServer;
let viewer: Record<string, string>;
let ids = 0;

beforeAll(async () => {
  cluster = new FakeCluster();
  server = await TestApiServer.start(cluster.first);
  viewer = await server.bearer('viewer');
});

afterAll(async () => {
  await server.stop();
});

/** Scrapes `/metrics` and returns the value of each series. */
async function scrape(): Promise<ReadonlyMap<string, number>> {
  const { status, text } = await server.request('GET', '/metrics', { headers: viewer });
  expect(status).toBe(200);
  const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  return new Map(
    lines.map((line) => {
      const cut = line.lastIndexOf(' ');
      return [line.slice(0, cut), Number(line.slice(cut + 1))];
    }),
  );
}

function addNode(name: string, state: NodeState, expiresAtMs = 2_000_000_000_000): string {
  const id = `node-${String((ids += 1))}`;
  cluster.commit((tx) => {
    tx.create('node', {
      id,
      spec: { name, role: 'worker', availability: 'active' },
      status: { state, addr: '10.0.0.9', conditions: [{ kind: 'diskPressure', sinceMs: 1 }] },
      certificate: { issuedAtMs: 0, expiresAtMs, fingerprint: 'sha256:00' },
    });
  });
  return id;
}

interface TaskOptions {
  readonly service: string;
  readonly nodeId: string;
  readonly count: number;
}

function createTasks(tx: WriteTx, { service, nodeId, count }: TaskOptions): string[] {
  return Array.from({ length: count }, () => {
    const id = `task-${String((ids += 1))}`;
    tx.create('task', {
      id,
      serviceId: tx.byName('service', service)?.id ?? '',
      serviceName: service,
      slot: ids,
      nodeId,
      spec: { container: { image: 'busybox:1' } },
      specVersion: 1,
      status: { state: 'running', atMs: tx.nowMs, message: '' },
      desiredState: 'running',
      networks: [],
    });
    return id;
  });
}

function end(taskId: string, status: Pick<TaskStatus, 'state' | 'reason'>): void {
  cluster.commit((tx) => {
    tx.setTaskStatus(taskId, { ...status, atMs: tx.nowMs, message: '' });
  });
}

async function createService(name: string, replicas: number): Promise<void> {
  await server.local().call('createService', {
    body: { name, task: { container: { image: 'nginx' } }, mode: { type: 'replicated', replicas } },
  });
}

test('exports node and service states, and omits cluster metrics without a leader', async () => {
  const up = addNode('host-up', 'ready');
  const down = addNode('host-"down"', 'down');
  await createService('web', 3);
  await server.local().call('createService', {
    body: {
      name: 'job',
      task: { container: { image: 'nginx' } },
      mode: { type: 'replicated-job', maxConcurrent: 2, totalCompletions: 2 },
    },
  });
  cluster.commit((tx) =>
    [up, down].flatMap((nodeId) => createTasks(tx, { service: 'web', nodeId, count: 1 })),
  );
  cluster.commit((tx) => {
    const { id: serviceId = '' } = tx.byName('service', 'web') ?? {};
    tx.create('task', {
      id: 'one-off',
      serviceId: 'one-off',
      serviceName: 'web',
      oneOff: { serviceId, actor: { name: 'user:ada', from: '', via: 'cli' } },
      slot: 1,
      spec: { container: { image: 'busybox:1' } },
      specVersion: 1,
      status: { state: 'failed', atMs: tx.nowMs, message: '' },
      desiredState: 'running',
      networks: [],
    });
  });

  const series = await scrape();
  expect(Object.fromEntries(series)).toMatchObject({
    'skep_nodes{role="worker",state="ready",availability="active"}': 1,
    'skep_nodes{role="worker",state="down",availability="active"}': 1,
    'skep_nodes{role="worker",state="down",availability="drain"}': 0,
    [`skep_node_condition{node="host-up",node_id="${up}",condition="diskPressure"}`]: 1,
    [`skep_node_up{node="host-up",node_id="${up}"}`]: 1,
    [`skep_node_up{node="host-\\"down\\"",node_id="${down}"}`]: 0,
    [`skep_node_certificate_expiry_timestamp_seconds{node="host-up",node_id="${up}"}`]: 2_000_000_000,
    'skep_service_replicas_wanted{service="web"}': 3,
    'skep_service_replicas_running{service="web"}': 1,
    skep_services_short: 1,
    'skep_tasks{state="running"}': 2,
    'skep_tasks{state="failed"}': 0,
    skep_manager_ready: 1,
    skep_managers_reachable: 1,
    'skep_raft_disk{state="ok"}': 1,
    skep_raft_slowest_write_seconds: 0.004,
  });
  expect([...series.keys()].filter((name) => /job(?!Run)/.test(name))).toEqual([]);

  cluster.elect(undefined);
  const leaderless = await scrape();
  cluster.elect(cluster.first);
  const clusterMetric = /^skep_(nodes?|services?|tasks|managers_reachable|store|ca)(_|\{|$)/;
  expect([...series.keys()].filter((name) => clusterMetric.test(name)).length).toBeGreaterThan(50);
  expect([...leaderless.keys()].filter((name) => clusterMetric.test(name))).toEqual([]);
  expect([leaderless.get('skep_manager_ready'), leaderless.get('skep_raft_has_leader')]).toEqual([0, 0]);
  expect((await scrape()).get('skep_raft_leader_changes_total')).toBe(0);
});

test('exports the expiry time of the CA certificate', async () => {
  cluster.commit((tx) => {
    const { id, ca } = tx.cluster()!;
    tx.patch('cluster', id, { ca: { ...ca, certificatePem: ROOT_CERTIFICATE } });
  });
  expect((await scrape()).get('skep_ca_certificate_expiry_timestamp_seconds')).toBe(
    Date.parse('2126-11-26T15:01:28Z') / 1000,
  );
});

test('counts each task failure once, by reason', async () => {
  await createService('frail', 4);
  const { value } = cluster.commit((tx) =>
    createTasks(tx, { service: 'frail', nodeId: cluster.first.nodeId, count: 5 }),
  );
  const [first = '', second = '', third = '', fourth = '', old = ''] = value;
  const before = await scrape();
  end(first, { state: 'failed', reason: { code: 'run.oom' } });
  end(second, { state: 'rejected', reason: { code: 'of.a-later-version' } });
  end(third, { state: 'complete' });
  end(fourth, { state: 'shutdown' });
  end(first, { state: 'failed', reason: { code: 'run.oom', params: { limit: '1 MiB' } } });
  // Simulates an old entry that a restarted manager replays.
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() - 3_600_000);
  end(old, { state: 'failed', reason: { code: 'run.oom' } });
  clock.mockRestore();
  const after = await scrape();
  const failures = [...after.keys()].filter((name) => name.startsWith('skep_task_failures_total'));
  const increases = failures.map((name) => [name, (after.get(name) ?? 0) - (before.get(name) ?? 0)] as const);
  expect(increases.filter(([, increase]) => increase > 0)).toEqual([
    ['skep_task_failures_total{reason="run.oom"}', 1],
    ['skep_task_failures_total{reason="other"}', 1],
  ]);
});

test('counts rejected requests by error code', async () => {
  const name = 'skep_http_refusals_total{code="not_found"}';
  const before = (await scrape()).get(name) ?? 0;
  await expect(
    server.client(viewer).call('getService', { params: { service: 'nobody' } }),
  ).rejects.toMatchObject({
    code: 'not_found',
  } satisfies Partial<SwarmError>);
  expect((await scrape()).get(name)).toBe(before + 1);
});

test('the documentation lists exactly the exported metrics', async () => {
  const { text } = await server.request('GET', '/metrics', { headers: viewer });
  const exported = [...text.matchAll(/^# TYPE (skep_\w+)/gm)].map(([, name]) => name);
  const page = readFileSync(join(ROOT, 'docs/reference/metrics.md'), 'utf8');
  const documented = [...page.matchAll(/^\| `(skep_\w+)/gm)].map(([, name]) => name);
  expect(documented.sort()).toEqual(exported.sort());
});

test('limits cardinality with 500 nodes, 10,000 tasks and thousands of services', async () => {
  for (let index = 0; index < 500; index += 1) {
    addNode(`host-${String(index)}`, 'ready');
  }
  const task = { container: { image: 'nginx' } };
  for (let index = 0; index < 2500;) {
    cluster.commit((tx) => {
      // A transaction can change at most 200 objects.
      for (const end = index + 40; index < end && index < 2500; index += 1) {
        const name = `many-${String(index)}`;
        const spec = { name, task, mode: { type: 'replicated', replicas: 4 } } as const;
        tx.create('service', { id: name, spec, specVersion: 1 });
        createTasks(tx, { service: name, nodeId: `node-${String(10 + (index % 400))}`, count: 4 });
      }
    });
  }
  const series = await scrape();
  const names = [...series.keys()];
  expect(series.get('skep_tasks{state="running"}')).toBeGreaterThanOrEqual(10_000);
  expect(names.filter((name) => name.startsWith('skep_service_replicas_wanted'))).toHaveLength(NAMED_MAX);
  expect(names.length).toBeLessThan(4000);
});
