import type { ContainerSpec } from '@skep/model';
import { expect, test } from 'vitest';

import { TestStore } from '../../testing/test-store.ts';
import { resolveServiceSpec } from './service-spec.ts';

function resolve(settings: Partial<ContainerSpec>) {
  const store = new TestStore();

  const task = { container: { ...settings, image: 'web' } };
  return resolveServiceSpec(store.view, { name: 'web', mode: { type: 'global' }, task });
}

const imageMounts = [{ image: 'site', target: '/a' }];

test.each<Partial<ContainerSpec>>([
  { imageMounts },
  { hostAccess: { appArmorProfile: 'web' } },
  { hostAccess: { systemPaths: 'unconfined' } },
])('accepts %j', (settings) => {
  expect(resolve(settings).task.container).toMatchObject(settings);
});

test('an image mount cannot have the target of another mount', () => {
  expect(() => resolve({ imageMounts, mounts: [{ type: 'tmpfs', target: '/a' }] })).toThrow(
    'duplicate mount point',
  );
});

test('accepts pre_start steps', () => {
  const hooks = { preStart: [{ command: ['migrate'] }] };
  expect(resolve({ hooks }).task.container.hooks).toEqual(hooks);
});

test('rejects the volume names that a node would reject', () => {
  const mount = (source: string) => () => resolve({ mounts: [{ type: 'volume', source, target: '/a' }] });
  for (const source of ['v', 'my data', '-data', 'v'.repeat(256), 'data/{{.Task.Slot}}']) {
    expect(mount(source), source).toThrow('invalid volume name');
  }
  for (const source of ['', 'db', '{{ .Service.Name }}-{{.Task.Slot}}']) {
    expect(mount(source), source).not.toThrow();
  }
});
