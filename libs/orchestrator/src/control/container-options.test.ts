import { expect, test } from 'vitest';

import type { ContainerSpec } from '@skep/model';

import { TestStore } from '../testing/test-store.ts';
import { resolveServiceSpec } from './service-spec.ts';

function resolve(level: number, settings: Partial<ContainerSpec>) {
  const store = new TestStore();
  store.addNode('n1');
  const manager = {
    raftId: 2,
    addr: '10.1.0.2:2377',
    isLeader: false,
    reachability: 'reachable',
    level,
  } as const;
  store.run((tx) => tx.patch('node', 'n1', { manager }));
  const task = { container: { ...settings, image: 'web' } };
  return resolveServiceSpec(store.view, { name: 'web', mode: { type: 'global' }, task });
}

const imageMounts = [{ image: 'site', target: '/a' }];

test.each<Partial<ContainerSpec>>([
  { imageMounts },
  { hostAccess: { appArmorProfile: 'web' } },
  { hostAccess: { systemPaths: 'unconfined' } },
])('%j needs upgraded managers', (settings) => {
  expect(() => resolve(6, settings)).toThrow('require a newer version of Skep on all managers');
  expect(resolve(7, settings).task.container).toMatchObject(settings);
});

test('an image mount cannot have the target of another mount', () => {
  expect(() => resolve(7, { imageMounts, mounts: [{ type: 'tmpfs', target: '/a' }] })).toThrow(
    'duplicate mount point',
  );
});

test('pre_start needs upgraded managers', () => {
  const hooks = { preStart: [{ command: ['migrate'] }] };
  expect(() => resolve(7, { hooks })).toThrow('pre_start steps require a newer version');
  expect(resolve(8, { hooks }).task.container.hooks).toEqual(hooks);
});

test('rejects the volume names that a node would reject', () => {
  const mount = (source: string) => () => resolve(8, { mounts: [{ type: 'volume', source, target: '/a' }] });
  for (const source of ['v', 'my data', '-data', 'v'.repeat(256), 'data/{{.Task.Slot}}']) {
    expect(mount(source), source).toThrow('invalid volume name');
  }
  for (const source of ['', 'db', '{{ .Service.Name }}-{{.Task.Slot}}']) {
    expect(mount(source), source).not.toThrow();
  }
});
