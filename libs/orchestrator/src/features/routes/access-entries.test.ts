import type { ServiceSpec } from '@skep/model';
import { expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createPayload } from '../payloads/payload.ts';
import { createService, updateService } from '../services/service.ts';
import { deployStack } from '../stacks/stack.ts';
import { assertAccessEntries, countAccessEntries } from './access-entries.ts';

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

test('only growth beyond the limit is rejected', () => {
  const store = storeWithSharedLists();
  for (const [index, size] of [...Array.from({ length: 198 }, () => 1000), 998].entries()) {
    const name = `list${String(index)}`;
    const data = new TextEncoder().encode(
      range(size)
        .map((user) => `${user}:password\n`)
        .join(''),
    );
    const labels = { 'skep.domain': `${name}.test`, 'skep.domain.basic-auth': 'users' };
    store.run((tx) => createPayload(tx, 'secret', { spec: { name }, data }, store));
    store.run((tx) => createService(tx, { ...guarded(name, name), labels }, store));
  }
  const stack = {
    name: 'shop',
    networks: [],
    secrets: [],
    configs: [],
    services: [guarded('new', 'guests')],
    deployedBy: 'ann',
  };
  const update = (spec: ServiceSpec): string =>
    store.errorOf((tx) => updateService(tx, { service: 's0', spec }));
  const rejection = /^resource_exhausted: .* the limit is 200000; use the same secret/;
  expect(store.errorOf((tx) => createService(tx, guarded('new', 'guests'), store))).toMatch(rejection);
  expect(store.errorOf((tx) => deployStack(tx, stack, store))).toMatch(rejection);
  expect(update(guarded('s0', 'staff', '::1 ::2 ::3'))).toMatch(rejection);
  expect(update(guarded('s0'))).toBe('not refused');
  expect(() => assertAccessEntries(300_000, 300_000)).not.toThrow();
});
