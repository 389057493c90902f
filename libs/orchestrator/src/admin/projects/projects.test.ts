import { projectOf } from '@skep/store';
import { expect, test } from 'vitest';

import { requireProject, updateProject } from '../../core/commands/find-project.ts';
import { createNetwork, removeNetwork } from '../../features/networks/network.ts';
import { createService } from '../../features/services/service.ts';
import { TestStore } from '../../testing/test-store.ts';
import { createProject, listProjects, removeProject } from './projects.ts';

function withStaging(): TestStore {
  const store = new TestStore();
  store.run((tx) => createProject(tx, { name: 'staging' }));
  return store;
}

test('a prefix decides the owner only if it is a project, in any letter case', () => {
  const { view } = withStaging();
  const names = [
    'staging--web',
    'Staging--web',
    'staging---web',
    'staging-web',
    'other--web',
    'a--staging--web',
  ];
  expect(names.map((name) => projectOf(view, name))).toEqual([
    'staging',
    'staging',
    'staging',
    'default',
    'default',
    'default',
  ]);
});

test('a new project cannot take over objects of the default project', () => {
  const store = new TestStore();
  store.run((tx) => createNetwork(tx, { name: 'Blog--main', driver: 'overlay' }, store));
  expect(store.errorOf((tx) => createProject(tx, { name: 'blog' }))).toBe(
    'failed_precondition: the default project has names that start with blog-- (network Blog--main); choose another project name',
  );
  expect(store.errorOf((tx) => createProject(tx, { name: 'default' }))).toMatch(/^name_conflict/);
});

test('the default project exists without an object, and gets one with its first change', () => {
  const store = new TestStore();
  expect(listProjects(store.view).map(({ name }) => name)).toEqual(['default']);
  expect(store.view.count('project')).toBe(0);
  store.run((tx) => updateProject(tx, 'default', { description: 'Everything else' }));
  expect(listProjects(store.view)).toMatchObject([{ name: 'default', description: 'Everything else' }]);
  expect(store.errorOf((tx) => removeProject(tx, 'default'))).toMatch(/cannot be removed/);
});

test('only an empty project can be removed, and it keeps its prefix but no bindings or shares', () => {
  const store = withStaging();
  store.run((tx) => {
    createNetwork(tx, { name: 'staging--main', driver: 'overlay' }, store);
    updateProject(tx, 'staging', { bindings: [{ kind: 'group', subject: 'dev', role: 'deployer' }] });
    updateProject(tx, 'default', { shares: [{ kind: 'network', name: 'db', projects: ['staging'] }] });
  });
  expect(store.errorOf((tx) => removeProject(tx, 'staging'))).toMatch(/first remove network staging--main$/);
  store.run((tx) => removeNetwork(tx, 'staging--main'));
  store.run((tx) => removeProject(tx, 'staging'));
  expect(() => requireProject(store.view, 'staging')).toThrow('project staging not found');
  expect(projectOf(store.view, 'staging--web')).toBe('staging');
  store.run((tx) => createProject(tx, { name: 'staging' }));
  expect(listProjects(store.view).map(({ bindings, shares }) => [bindings, shares])).toEqual([
    [undefined, []],
    [undefined, undefined],
  ]);
});

test.each([
  ['blog--data', true],
  ['blog-{{"-"}}data', true],
  ['{{index .Service.Labels "volume"}}', true],
  ['{{.Node.Hostname}}-data', false],
  ['web_{{index .Service.Labels "volume"}}', false],
])('a service that already mounts %s blocks the project blog: %s', (source, isBlocked) => {
  const store = new TestStore();
  const task = { container: { image: 'a', mounts: [{ type: 'volume', source, target: '/data' } as const] } };
  store.run((tx) =>
    createService(tx, { name: 'web', task, mode: { type: 'replicated', replicas: 1 } }, store),
  );
  expect(
    store.errorOf((tx) => createProject(tx, { name: 'blog' })).includes('service web refers to a volume'),
  ).toBe(isBlocked);
});
