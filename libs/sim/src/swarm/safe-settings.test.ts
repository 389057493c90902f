import { DEFAULT_CLUSTER_SETTINGS, type ServiceSpec } from '@skep/model';
import { createService } from '@skep/orchestrator/features/services/service';
import type { WriteTx } from '@skep/store';
import { expect, test } from 'vitest';

import { SwarmWorld } from './swarm-world.ts';
import { quietScenario } from './testing/quiet-scenario.ts';

const NFS = { driver: { name: 'local', options: { type: 'nfs', o: 'addr=nas.test', device: ':/data' } } };
const container = { image: 'good:1' };
const ONE = { type: 'replicated', replicas: 1 } as const;

const SPECS: readonly ServiceSpec[] = [
  {
    name: 'full',
    mode: { type: 'global' },
    task: { container, resources: { reservations: { nanoCpus: 8e9 } } },
  },
  {
    name: 'site',
    mode: ONE,
    task: { container },
    labels: { 'skep.domain': 'site.test' },
    endpoint: { ports: [{ protocol: 'tcp', targetPort: 81, publishedPort: 8081, publishMode: 'ingress' }] },
  },
  {
    name: 'db',
    mode: ONE,
    task: { container: { ...container, mounts: [{ type: 'volume', source: 'data', target: '/data' }] } },
  },
  {
    name: 'writer',
    mode: ONE,
    task: {
      container: { ...container, mounts: [{ type: 'volume', source: 'nfs', target: '/data', volume: NFS }] },
    },
  },
];

function setUp(tx: WriteTx): void {
  tx.patch('cluster', 'cluster', {
    systemReserved: { nanoCpus: 0, memoryBytes: 0 },
    pinDigests: false,
    portReadiness: false,
    startFirst: false,
    volumeFailover: true,
    failover: { networkVolumes: true },
    logDriver: { name: 'json-file' },
  });
  SPECS.forEach((spec) => createService(tx, spec, { newId: () => spec.name }));
}

test('no agent stops a container when the safe settings are enabled', async () => {
  const world = new SwarmWorld(1, quietScenario(), { settings: () => ({ setUp }) });
  const pass = (ms: number): Promise<void> => new Promise((resolve) => world.queue.after(ms, resolve));
  const containers = (): string[] =>
    world.hosts.flatMap(({ agent }) =>
      [...agent.engine.containers.values()].map(({ id, state }) => `${id} ${state}`),
    );
  const finished = new Error('the script has finished');
  const run = async (): Promise<void> => {
    await pass(20_000);
    const before = containers();
    expect(before.filter((each) => each.endsWith(' running'))).toHaveLength(world.hosts.length + 3);
    const enable = (tx: WriteTx): void => {
      tx.patch('cluster', 'cluster', { ...DEFAULT_CLUSTER_SETTINGS, failover: undefined });
    };
    await new Promise<void>((resolve) => world.requests.retryUntilAcknowledged(enable, () => resolve()));
    await pass(30_000);
    expect(containers()).toEqual(before);
    throw finished;
  };
  world.guard(run());
  await expect(world.run()).rejects.toBe(finished);
});
