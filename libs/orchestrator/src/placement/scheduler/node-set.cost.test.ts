import type { ServiceSpec } from '@skep/model';
import { countReads } from '@skep/store/testing';
import fc from 'fast-check';
import { expect, test } from 'vitest';

import { populate } from '../../testing/populate.ts';
import { aSpec } from '../../testing/test-store.ts';
import { NodeSet } from './node-set.ts';

const NODES = 4;

function specOf(index: number, replicas: number, memoryBytes = 0): ServiceSpec {
  const task = { container: { image: 'x' }, resources: { reservations: { memoryBytes, nanoCpus: 1e6 } } };
  return aSpec(`s${String(index)}`, { task, mode: { type: 'replicated', replicas } });
}

test.each([10, 40])(
  'with %i services, a changed task causes only its node to be read again',
  async (count) => {
    let next = 0;
    const specs = Array.from({ length: count }, (_, index) => specOf(index, 5));
    const store = populate(count, specs, () => next++ % count);
    NodeSet.fromTotals(store.view);
    store.run((tx) => tx.remove('task', tx.tasksByNode('n1')[0]!.id));
    const { byQuery } = await countReads(() => store.run((tx) => NodeSet.fromTotals(tx)));
    expect([byQuery['find task node'], byQuery['list task']]).toEqual([4, undefined]);
  },
);

const change = fc.record({
  kind: fc.constantFrom('fail', 'stop', 'remove', 'port', 'gpu'),
  index: fc.nat(20),
  isCommitted: fc.boolean(),
});

test('the totals equal the sum of all tasks, also after the release of a service', () => {
  fc.assert(
    fc.property(fc.array(change, { maxLength: 12 }), fc.nat(2), (changes, released) => {
      let next = 0;
      const store = populate(
        NODES,
        [specOf(0, 7, 2 ** 20), specOf(1, 5), specOf(2, 9, 2 ** 22)],
        () => next++ % NODES,
      );
      const taskIds = store.view.list('task').map(({ id }) => id);
      const serviceId = store.view.byName('service', `s${String(released)}`)!.id;
      for (const { kind, index, isCommitted } of changes) {
        const work: Parameters<typeof store.run>[0] = (tx) => {
          const id = taskIds[index]!;
          const port = { protocol: 'tcp', targetPort: 80, publishedPort: 80, publishMode: 'host' } as const;
          const actions = {
            fail: () => tx.setTaskStatus(id, { state: 'failed', atMs: 1, message: '' }),
            stop: () => tx.patch('task', id, { desiredState: 'shutdown' }),
            remove: () => tx.remove('task', id),
            port: () => tx.patch('task', id, { endpointPorts: [port] }),
            gpu: () => tx.patch('task', id, { assignedGenericResources: [{ kind: 'gpu', value: 1 }] }),
          };
          if (tx.get('task', id) !== undefined) {
            actions[kind]();
          }
          const [totals, all] = [NodeSet.fromTotals(tx), NodeSet.fromStore(tx)];
          const figuresOf = (nodes: NodeSet): unknown[] =>
            [...nodes.all()].map((info) => [
              [info.taskCount, info.countOf(serviceId), info.freeMemoryBytes, info.freeNanoCpus],
              [info.hostPortUser('tcp/80') === undefined, info.generic.free('gpu')],
            ]);
          [totals, totals, all].forEach((nodes) => nodes.track(tx, serviceId));
          expect(figuresOf(totals)).toEqual(figuresOf(all));
          [totals, all].forEach((nodes) => nodes.unplaceService(tx, serviceId));
          expect(figuresOf(totals)).toEqual(figuresOf(all));
        };
        void (isCommitted ? store.run(work) : store.store.plan(work, { nowMs: 1 }));
      }
    }),
    { numRuns: 50 },
  );
});
