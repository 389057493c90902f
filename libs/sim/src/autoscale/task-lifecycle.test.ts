import { ControllerLoop } from '@skep/controlplane';
import { AutoscaleController } from '@skep/controlplane/autoscale';
import type { ServiceSpec } from '@skep/model';
import { createService } from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { SwarmWorld, type ExtensionContext } from '../swarm/swarm-world.ts';
import { quietScenario } from '../swarm/testing/quiet-scenario.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { SimReports, type Load } from './sim-load.ts';

const MIB = 2 ** 20;
const RUN_MS = 180_000;
const SPEC: ServiceSpec = {
  name: 'web',
  mode: { type: 'replicated', replicas: 1 },
  task: { container: { image: 'good:1' } },
};
const labels = { 'skep.autoscale.max': '3', 'skep.autoscale.cpu': '1', 'skep.autoscale.memory': '100m' };

interface Workload extends Pick<Load, 'cpus' | 'memory'> {
  readonly idleAfterMs?: number;
  readonly killedAfterMs?: number;
}

/** Returns the highest replica count. The autoscaler uses the cluster's clock, so that it sees the true age of tasks. */
async function peakReplicas({
  idleAfterMs = RUN_MS,
  killedAfterMs = RUN_MS,
  ...usage
}: Workload): Promise<number> {
  const load: Load = { ...usage, serviceId: 'web', silentNodeIds: new Set() };
  let peak = 1;
  const autoscale = ({ world }: ExtensionContext): WorldExtension => ({
    setUp: (tx) => {
      createService(tx, SPEC, { newId: () => 'web' });
      tx.patch('service', 'web', { spec: { ...SPEC, labels } });
    },
    start: () => {
      world.queue.after(idleAfterMs, () => {
        load.cpus = 0;
      });
    },
    duties: (manager) => {
      const reports = new SimReports(manager, manager.ports, load);
      const ports = { ...manager.ports, usage: () => reports.usage };
      return { leader: [reports, new ControllerLoop(ports, (term) => new AutoscaleController(ports, term))] };
    },
    onContainer: (host, container) => {
      world.queue.after(killedAfterMs, () => {
        if (world.isSafetyPhase && container.state === 'running') {
          world.hosts[host - 1]?.agent.engine.oomKill([container]);
        }
      });
    },
    onApplied: (tx) => {
      peak = Math.max(peak, tx.get('service', 'web')?.lastAutoscale?.to ?? 1);
    },
  });
  await new SwarmWorld(
    1,
    { ...quietScenario(), managers: 1, hosts: 1, safetyMs: RUN_MS },
    { autoscale },
  ).run();
  return peak;
}

test.each<[string, number, Workload]>([
  ['an overload that kills each task', 3, { cpus: 9, killedAfterMs: 40_000 }],
  ['an overload that kills each task in its warm-up', 3, { cpus: 9, killedAfterMs: 19_000 }],
  ['the failure of idle tasks', 1, { cpus: 0.1, killedAfterMs: 40_000 }],
  ['CPU usage at startup', 1, { cpus: 9, idleAfterMs: 90_000 }],
  ['lasting CPU usage', 3, { cpus: 9 }],
  ['page cache', 1, { cpus: 0, memory: { memoryBytes: 300 * MIB, activeCacheBytes: 250 * MIB } }],
  ['other memory', 3, { cpus: 0, memory: { memoryBytes: 300 * MIB } }],
])('%s leads to %i replicas', async (_name, expected, workload) => {
  expect(await peakReplicas(workload)).toBe(expected);
});
