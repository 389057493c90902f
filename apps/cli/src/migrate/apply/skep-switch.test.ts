import { expect, onTestFinished, test, vi } from 'vitest';

import type { TargetState } from '../plan/target.ts';
import { mounting, plan, service, skepNode } from '../testing/plan-fixtures.ts';
import type { Migration } from './migration.ts';
import { waitUntilStoppedInSkep } from './skep-switch.ts';

/** Waits for a removed service whose node is down during the wait, and has the given state afterwards. */
function wait(container: object, stateAfter: string): Promise<void> {
  const { workload, services } = plan({ services: [service('a_db', container)] }).first;
  const task = {
    serviceName: 'a_db',
    nodeId: 's1',
    spec: services[0]!.spec.task,
    status: { state: 'running' },
  };
  const call = (name: string, { query }: { query?: { state?: string } }) => {
    const node = { ...skepNode(1), status: { state: query?.state ?? stateAfter } };
    return Promise.resolve({ items: [name === 'listTasks' ? task : node] });
  };
  const migration = { connection: { client: { call } }, options: { isQuiet: true } } as unknown as Migration;
  return waitUntilStoppedInSkep(migration, workload, {
    services: [],
    placements: [],
  } as unknown as TargetState);
}

test('an undo fails if the node of a writer is cut off after the removal', async () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  await expect(wait(mounting('data'), 'down')).rejects.toThrow('--powered-off new1');
  await expect(wait(mounting('data'), 'ready')).rejects.toThrow('not started in Docker');
  await expect(wait({}, 'down')).resolves.toBeUndefined();
});
