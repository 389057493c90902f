import { Stream } from 'node:stream';

import type { Task, ServiceSpec } from '@skep/model';

import type { ContainerConfig } from '../../engine/api/container-config.ts';
import { toContainerConfig } from '../../worker/task/task-container.ts';
import { ClusterApi } from './cluster-api.ts';
import { Harness } from './harness.ts';

/** A request, by the locations of the support table. */
export interface ProbeRequest {
  readonly version?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly filter?: Readonly<Record<string, string>>;
  readonly header?: Readonly<Record<string, string>>;
  readonly body?: unknown;
}

export interface Outcome {
  readonly status: number;
  readonly text: string;
  /** Calls to the engine, the networks, the node and the manager, with their arguments. */
  readonly calls: readonly string[];
  /** Returns the container that a worker would create for the newest task. */
  readonly taskContainer: () => ContainerConfig | undefined;
}

const SWARM_KINDS = new Set(['nodes', 'services', 'tasks', 'networks', 'secrets', 'configs']);
const MODES = {
  Replicated: { type: 'replicated', replicas: 1 },
  Global: { type: 'global' },
  GlobalJob: { type: 'global-job' },
  ReplicatedJob: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
} as const;
const LABELS = { seeded: 'yes' };
const NODE = { id: 'n', hostname: 'h1', os: 'linux', architecture: 'x86_64' };

/** Creates local objects of every kind, and returns the one that a path refers to, by its first segment. */
async function seed({ engine, networks }: Harness): Promise<Record<string, string | undefined>> {
  const config = { image: 'busybox', labels: LABELS };
  await engine.containers.create({ ...config, name: 'exited', cmd: ['echo', 'hello'] });
  await engine.containers.create({ ...config, name: 'running' });
  await engine.containers.start('exited');
  await engine.containers.start('running');
  engine.containers.archives.push({ path: '/', bytes: Buffer.from('tar') });
  engine.images.tags.add('other:latest').add('busybox:sample');
  engine.events.publish({ kind: 'container', action: 'start', actorId: 'c', attributes: {} });
  await engine.volumes.create({ name: 'seeded', labels: LABELS });
  await networks.createLocalNetwork({ name: 'seeded', labels: LABELS });
  for (const [name, view] of networks.views) {
    networks.views.set(name, {
      ...view,
      isIpv6: true,
      ipam: [...view.ipam, { subnet: 'fd00::/64', gateway: 'fd00::1' }],
    });
  }
  const exec = await engine.execs.create('running', { cmd: ['echo'], tty: true, attachStdout: true });
  return { images: 'busybox', distribution: 'busybox', exec };
}

/** Restoring a seeded cluster is faster than seeding it for each probe. */
const snapshots = new Map<string, Uint8Array>();

async function seededSnapshot(mode: ServiceSpec['mode'], hasIngress: boolean): Promise<Uint8Array> {
  const swarm = new ClusterApi();
  if (!hasIngress) {
    await swarm.call('removeNetwork', { params: { network: 'ingress' } });
  }
  swarm.cluster.addNode('h2');
  await swarm.call('createNetwork', { body: { name: 'overlay' } });
  swarm.cluster.run((tx) => {
    for (const id of ['a', 'seeded']) {
      const payload = { id, spec: { name: id }, data: Buffer.from('x') };
      tx.create('secret', payload);
      tx.create('config', payload);
    }
  });
  const body = {
    name: 'seeded',
    task: { container: { image: 'busybox' } },
    mode,
  };
  await swarm.call('createService', { body });
  await swarm.call('putService', { params: { service: 'seeded' }, body: { ...body, labels: LABELS } });
  return swarm.cluster.store.snapshot();
}

async function seedSwarm({ swarm }: Harness, request: ProbeRequest): Promise<Record<string, string>> {
  const json = JSON.stringify(request);
  // An update cannot change the mode, and a cluster has at most one ingress network.
  const mode = Object.entries(MODES).find(([key]) => json.includes(`"${key}"`))?.[1] ?? MODES.Replicated;
  const hasIngress = !json.includes('"Driver":"overlay"');
  const key = `${mode.type} ${String(hasIngress)}`;
  const snapshot = snapshots.get(key) ?? (await seededSnapshot(mode, hasIngress));
  snapshots.set(key, snapshot);
  swarm.restore(snapshot);
  const task = swarm.cluster.view.list('task')[0]!.id;
  swarm.logLines = [
    { taskId: task, service: 'seeded', slot: 1, node: 'n', stream: 'stdout', tsNs: '1', text: 'hello' },
  ];
  return { nodes: 'h2', tasks: task };
}

/** The version that an update of the seeded object must name. */
function versionOf({ swarm }: Harness, path: string): number | undefined {
  const kind = (['node', 'service', 'secret', 'config'] as const).find((each) => `${each}s` === path);
  return swarm.cluster.view.list(kind ?? 'cluster').at(-1)?.version;
}

/** Has a fixed ID, because another ID proves no effect, and the service's spec, because stop settings replace no task. */
function newestTask({ swarm: { cluster } }: Harness): Task | undefined {
  const task = cluster.view.list('task').at(-1);
  const service = task && cluster.view.get('service', task.serviceId);
  return service && { ...task, id: 'task', spec: service.spec.task };
}

function record(harness: Harness, callbackInputs: Readonly<Record<string, unknown>>): string[] {
  const calls: string[] = [];
  const replacer = (key: string, value: unknown): unknown => {
    // `echo` is a copy of the request for inspect, so it proves no effect.
    if (key === 'echo' || value instanceof Stream) {
      return undefined;
    }
    const input = callbackInputs[key];
    return typeof value === 'function' && input !== undefined
      ? (Reflect.apply(value, undefined, [input]) as unknown)
      : value;
  };
  const { engine, networks, node, swarm } = harness;
  const { containers, execs, images, builds, volumes } = engine;
  for (const target of [engine, containers, execs, images, builds, volumes, networks, node, swarm]) {
    const members = {
      ...Object.getOwnPropertyDescriptors(Object.getPrototypeOf(target) as object),
      ...Object.getOwnPropertyDescriptors(target),
    };
    for (const [name, member] of Object.entries<{ value?: unknown }>(members)) {
      const method = member.value;
      if (typeof method === 'function') {
        Reflect.set(target, name, (...args: unknown[]): unknown => {
          calls.push(name + JSON.stringify(args, replacer));
          return (method as (...values: unknown[]) => unknown).apply(target, args);
        });
      }
    }
  }
  return calls;
}

/** Sends one request to a new server with seeded fakes. With a fixed clock, equal requests have equal outcomes. */
export async function probe(endpoint: string, request: ProbeRequest): Promise<Outcome> {
  const [method = '', pattern = ''] = endpoint.split(' ');
  const kind = pattern.split('/')[1] ?? '';
  const harness = await Harness.start();
  try {
    const { engine, node } = harness;
    const refs = {
      ...(await seed(harness)),
      ...(SWARM_KINDS.has(kind) && (await seedSwarm(harness, request))),
    };
    refs['containers'] = /\/(exec|kill|restart|start|stats)$/.test(pattern) ? 'running' : 'exited';
    if (!/\/(init|join)$/.test(pattern)) {
      await harness.makeManager();
    }
    if (pattern === '/swarm/unlock') {
      node.current = { ...node.current, state: 'locked' };
    }
    const filters = Object.entries(request.filter ?? {}).map(([key, value]) => [key, [value]]);
    const query = new URLSearchParams({
      ...(pattern.endsWith('/update') ? { version: String(versionOf(harness, kind)) } : {}),
      ...request.query,
      filters: JSON.stringify(Object.fromEntries(filters)),
    });
    const images = (await engine.images.list()).map((image) => ({ ...image, labels: LABELS }));
    engine.images.list = () => Promise.resolve(images);
    const prunable: Record<string, unknown> = {
      images: images[0],
      // Without the filter `all`, the engine offers only anonymous volumes.
      volumes: { ...engine.volumes.volumes.get('seeded'), isAnonymous: true },
    };
    const calls = record(harness, { isPrunable: prunable[kind], credentials: 'docker.io' });
    const path = pattern.replaceAll(/\{.*?\}/g, refs[kind] ?? 'seeded');
    const { status, text } = await harness.call(method, `${request.version ?? ''}${path}?${String(query)}`, {
      body: request.body,
      headers: request.header ?? {},
      isEndless:
        pattern.endsWith('/wait') ||
        request.query?.[pattern.endsWith('/stats') ? 'stream' : 'follow'] === '1',
    });
    const task = kind === 'services' ? newestTask(harness) : undefined;
    return {
      status,
      text,
      calls: [...calls],
      taskContainer: () => task && toContainerConfig(task, NODE, { secrets: new Map(), configs: new Map() }),
    };
  } finally {
    await harness.stop();
  }
}
