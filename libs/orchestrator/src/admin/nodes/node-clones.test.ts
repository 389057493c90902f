import { expect, test } from 'vitest';

import { TestStore } from '../../testing/test-store.ts';
import { acceptClone } from './node-clones.ts';

function storeWith(state: 'ready' | 'down', rejected: string[]): TestStore {
  const store = new TestStore();
  const { status } = store.addNode('a');
  store.run((tx) =>
    tx.patch('node', 'a', { status: { ...status, state }, clones: { addr: '10.0.0.1', rejected } }),
  );
  return store;
}

test.each<['ready' | 'down', string[], string | undefined, string]>([
  ['down', [], undefined, 'has no rejected clone'],
  ['down', ['10.0.0.2', '10.0.0.3'], undefined, '--addr: 10.0.0.2, 10.0.0.3'],
  ['down', ['10.0.0.2'], '10.0.0.9', '--addr: 10.0.0.2'],
  ['ready', ['10.0.0.2'], undefined, 'shut down the host at 10.0.0.1'],
])('a %s node with the clones %j does not accept %s', (state, rejected, addr, text) => {
  expect(storeWith(state, rejected).errorOf((tx) => acceptClone(tx, { node: 'a', addr }))).toContain(text);
});

test('the accepted host and the former one change places', () => {
  const store = storeWith('down', ['10.0.0.2', '10.0.0.3']);
  const { clones } = store.run((tx) => acceptClone(tx, { node: 'a', addr: '10.0.0.3' }));
  expect(clones).toEqual({ addr: '10.0.0.3', rejected: ['10.0.0.2', '10.0.0.1'] });
});
