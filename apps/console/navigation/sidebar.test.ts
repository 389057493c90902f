import { expect, test } from 'vitest';

import type { Permission } from '@skep/contract';

import { routes } from './routes.ts';
import { sidebarEntries, visiblePages } from './sidebar.ts';

function entry(key: string, permissions: readonly Permission[]) {
  return sidebarEntries(permissions).find((each) => each.key === key);
}

test('an entry is highlighted on its own page and on its children', () => {
  expect(entry('services', [])?.paths).toEqual(['/services', '/service', '/task', '/deploy']);
  expect(entry('access', [])?.paths).toEqual([
    '/access/users',
    '/access/roles',
    '/access/tokens',
    '/access/docker',
    '/access/sso',
  ]);
});

test('a page is hidden without its permission or that of its section', () => {
  const names = (permissions: readonly Permission[]) => visiblePages(permissions).map(({ name }) => name);
  expect(names([])).not.toContain('audit');
  expect(names([])).not.toContain('registries');
  expect(names(['audit.read', 'cluster.read'])).toEqual(expect.arrayContaining(['audit', 'registries']));
  expect(entry('settings', [])).toBeUndefined();
  expect(entry('settings', ['cluster.read'])?.href).toBe('/settings/cluster');
});

test('registries, backups and notifications have their own entries, at their earlier addresses', () => {
  for (const key of ['registries', 'backups', 'notifications']) {
    expect(entry(key, ['cluster.read'])?.paths).toEqual([`/settings/${key}`]);
    expect(entry('settings', ['cluster.read'])?.paths).not.toContain(`/settings/${key}`);
  }
});

test('a section opens its fallback page for a user who may not see the first one', () => {
  expect(entry('access', ['user.read'])?.href).toBe('/access/users');
  expect(entry('access', [])?.href).toBe('/access/tokens');
});

test('a route encodes its query and omits empty parameters', () => {
  expect(routes.service({ name: 'a b', tab: '' })).toBe('/service?name=a+b');
  expect(routes.services()).toBe('/services');
});
