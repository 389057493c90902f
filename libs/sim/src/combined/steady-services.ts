import { AT_MOST_ONCE_LABEL, type Mount, type ServiceSpec } from '@skep/model';
import { createService } from '@skep/orchestrator/control/service';
import type { WriteTx } from '@skep/store';

export const AT_MOST_ONCE_SERVICES = ['singleton', 'writer'];

const ONE = { type: 'replicated', replicas: 1 } as const;
const TASK = { container: { image: 'good:1' }, restart: { delayNs: 3e8 } };
const NFS: Mount = {
  type: 'volume',
  source: 'nfs',
  target: '/data',
  volume: { driver: { name: 'local', options: { type: 'nfs', o: 'addr=nas.example', device: ':/data' } } },
};

/** Creates one service for each kind of failover. No user changes them, so few stops of their tasks are justified. */
export function createSteadyServices(tx: WriteTx, pinnedNodeId: string): void {
  const specs: readonly ServiceSpec[] = [
    {
      name: 'spread',
      mode: { type: 'replicated', replicas: 4 },
      task: { ...TASK, container: { image: 'slow:1' } },
    },
    {
      name: 'pinned',
      mode: ONE,
      task: { ...TASK, placement: { constraints: [`node.id==${pinnedNodeId}`] } },
    },
    { name: 'monitor', mode: { type: 'global' }, task: TASK },
    { name: 'singleton', mode: ONE, task: TASK },
    { name: 'writer', mode: ONE, task: { ...TASK, container: { image: 'good:1', mounts: [NFS] } } },
  ];
  for (const each of specs) {
    const { id, spec } = createService(tx, each, { newId: () => each.name });
    if (id === 'singleton') {
      // Skips the validation, which rejects the label while a manager is older.
      tx.patch('service', id, { spec: { ...spec, labels: { [AT_MOST_ONCE_LABEL]: 'true' } } });
    }
  }
}
