import { until } from '@skep/kernel/testing';
import { DEFAULT_PROJECT, STACK_LABEL, qualifiedName } from '@skep/model';
import { createProject } from '@skep/orchestrator/admin/projects/projects';
import { updateProject } from '@skep/orchestrator/core/commands/find-project';
import type { WriteTx } from '@skep/store';

import { FakeCluster } from '../fake-cluster.ts';
import { TestApiServer } from '../test-api-server.ts';

const PROJECTS = 200;
const SERVICES_PER_PROJECT = 5;
const REPLICAS = 20;
const STREAM_CLIENTS = 10;
const CHANGES = 1000;

interface Reader {
  readonly cluster: FakeCluster;
  readonly server: TestApiServer;
  readonly headers: Record<string, string>;
}

function addStack(tx: WriteTx, project: string, index: number, nodeId: string): void {
  // Both clusters get names of the same length, so that their responses have the same size.
  const stack = project === DEFAULT_PROJECT ? `team${String(index)}-_app` : qualifiedName(project, 'app');
  for (let number = 0; number < SERVICES_PER_PROJECT; number += 1) {
    const labels = { [STACK_LABEL]: stack };
    const task = { container: { image: 'app:1', labels } };
    const name = `${stack}_${String(number)}`;
    const serviceId = `s${String(index)}x${String(number)}`;
    tx.create('service', {
      id: serviceId,
      spec: { name, labels, task, mode: { type: 'replicated', replicas: REPLICAS } },
      specVersion: 1,
    });
    for (let slot = 1; slot <= REPLICAS; slot += 1) {
      const status = { state: 'running', atMs: tx.nowMs, message: 'started' } as const;
      const fields = {
        serviceId,
        serviceName: name,
        slot,
        nodeId,
        spec: task,
        specVersion: 1,
        status,
        networks: [],
      };
      tx.create('task', { id: `${serviceId}x${String(slot)}`, desiredState: 'running', ...fields });
    }
  }
}

/** A deployer who reads all tasks: through the default project, or through a role in each of 200 projects. */
async function readerOf(hasProjects: boolean): Promise<Reader> {
  const cluster = new FakeCluster();
  const server = await TestApiServer.start(cluster.first);
  const { token, item } = await server
    .local()
    .call('createToken', { body: { name: 'reader', role: 'deployer', days: 1 } });
  for (let index = 0; index < PROJECTS; index += 1) {
    const project = hasProjects ? `team${String(index)}` : DEFAULT_PROJECT;
    cluster.commit((tx) => {
      if (hasProjects) {
        createProject(tx, { name: project });
        updateProject(tx, project, { bindings: [{ kind: 'token', subject: item.id, role: 'deployer' }] });
      }
      addStack(tx, project, index, cluster.first.nodeId);
    });
  }
  return { cluster, server, headers: { authorization: `Bearer ${token}`, 'x-skep-project': '*' } };
}

const list =
  (path: string) =>
  async ({ server, headers }: Reader): Promise<void> => {
    const response = await fetch(`${server.origin}/api/v1${path}`, { headers });
    if (!response.ok || (await response.arrayBuffer()).byteLength < 100_000) {
      throw new Error(`${path} returned ${String(response.status)}, or too few items`);
    }
  };

async function snapshot({ server, headers }: Reader): Promise<void> {
  const socket = await server.socket('/stream', headers, 'console.v1').open();
  socket.send({ t: 'hello', v: 1, topics: ['services', 'tasks'] });
  await until(
    'the snapshot',
    () => socket.frames.some(({ topic, last }) => topic === 'tasks' && last === true),
    60_000,
  );
  socket.ws.terminate();
}

async function deltas(
  { cluster, server, headers }: Reader,
  measure: (work: () => Promise<void>) => Promise<void>,
): Promise<void> {
  const sockets = await Promise.all(
    Array.from({ length: STREAM_CLIENTS }, () => server.socket('/stream', headers, 'console.v1').open()),
  );
  for (const socket of sockets) {
    socket.send({ t: 'hello', v: 1, topics: ['services'] });
    await socket.frame('snap');
  }
  const ids = cluster.store
    .view()
    .list('service')
    .map(({ id }) => id);
  await measure(async () => {
    for (let first = 0; first < CHANGES; first += 50) {
      const { rev } = cluster.commit((tx) =>
        ids.slice(first, first + 50).forEach((id) => tx.patch('service', id, { specVersion: tx.logIndex })),
      );
      await until('the delta', () => sockets.every(({ frames }) => frames.at(-1)?.['rev'] === rev), 60_000);
    }
  });
  sockets.forEach(({ ws }) => ws.terminate());
}

type Work = (reader: Reader, measure: (work: () => Promise<void>) => Promise<void>) => Promise<void>;
const all =
  (work: (reader: Reader) => Promise<void>): Work =>
  (reader, measure) =>
    measure(() => work(reader));

const WORKS = {
  services: all(list('/services')),
  tasks: all(list('/tasks')),
  snapshot: all(snapshot),
  deltas,
} satisfies Record<string, Work>;

export type WorkName = keyof typeof WORKS;

/** Starts a cluster. The returned function does one kind of read, and returns the main thread's CPU time in ms. */
export async function startReader(hasProjects: boolean): Promise<(name: WorkName) => Promise<number>> {
  const reader = await readerOf(hasProjects);
  return async (name) => {
    let cpuMs = 0;
    await WORKS[name](reader, async (work) => {
      const start = process.threadCpuUsage();
      await work();
      const { user, system } = process.threadCpuUsage(start);
      cpuMs = (user + system) / 1000;
    });
    return cpuMs;
  };
}
