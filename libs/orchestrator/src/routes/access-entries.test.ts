import { expect, test } from 'vitest';

import { SESSION_LEVEL_LABEL, levelOf, type ServiceSpec } from '@skep/model';

import { createPayload } from '../control/payload.ts';
import { createService, updateService } from '../control/service.ts';
import { deployStack } from '../control/stacks/stack.ts';
import { TestStore, aSpec } from '../testing/test-store.ts';
import { countAccessEntries } from './access-entries.ts';

const range = (length: number): string[] => Array.from({ length }, (_, index) => String(index));

function guarded(name: string, secretName = 'staff', allow = '192.0.2.1, 192.0.2.2'): ServiceSpec {
  const labels = range(32).flatMap((route): [string, string][] => [
    [`skep.domain-r${route}`, `${name}.test/${route}`],
    [`skep.domain-r${route}.basic-auth`, 'users'],
    [`skep.domain-r${route}.allow`, allow],
  ]);
  const secrets = [{ secretId: '', secretName, file: { name: 'users', uid: '0', gid: '0', mode: 0o444 } }];
  return aSpec(name, { labels: Object.fromEntries(labels), task: { container: { image: 'a', secrets } } });
}

function storeWithSharedLists(): TestStore {
  const store = new TestStore();
  const data = new TextEncoder().encode(
    range(1000)
      .map((user) => `${user}:password\n`)
      .join(''),
  );
  ['staff', 'guests'].forEach((name) =>
    store.run((tx) => createPayload(tx, 'secret', { spec: { name }, data }, store)),
  );
  range(7).forEach((index) => store.run((tx) => createService(tx, guarded(`s${index}`), store)));
  return store;
}

test('a list that routes share counts once', () => {
  const store = storeWithSharedLists();
  expect(countAccessEntries(store.view)).toBe(1002);
  store.run((tx) => createService(tx, guarded('other', 'guests', '192.0.2.3'), store));
  expect(countAccessEntries(store.view)).toBe(2003);
});

test('with an older proxy each route counts, and only growth beyond the limit is rejected', () => {
  const store = storeWithSharedLists();
  const { id } = store.addNode('old');
  const node = store.view.get('node', id)!;
  const engine = { version: '0.3.0', labels: { [SESSION_LEVEL_LABEL]: String(levelOf('ingressProxy')) } };
  store.run((tx) => tx.update('node', { ...node, description: { ...node.description!, engine } }));
  const stack = {
    name: 'shop',
    networks: [],
    secrets: [],
    configs: [],
    services: [guarded('new')],
    deployedBy: 'ann',
  };
  const update = (spec: ServiceSpec): string =>
    store.errorOf((tx) => updateService(tx, { service: 's0', spec }));
  const rejection = /^resource_exhausted: .* the limit is 200000; upgrade all nodes/;
  expect(store.errorOf((tx) => createService(tx, guarded('new'), store))).toMatch(rejection);
  expect(store.errorOf((tx) => deployStack(tx, stack, store))).toMatch(rejection);
  expect(update(guarded('s0', 'staff', '::1 ::2 ::3'))).toMatch(rejection);
  expect(update(guarded('s0', 'guests'))).toBe('not refused');
});
