import { expect, test } from 'vitest';

import { PERMISSIONS, PROJECT_ROLES, ROLE_PERMISSIONS, type Permission } from '@skep/contract';

import { PAGE_LIST } from './pages.ts';
import { routes } from './routes.ts';
import { sectionAt, sectionTabs, sidebarEntries, visiblePages } from './sidebar.ts';

const DEVELOPER: readonly Permission[] = [...(PROJECT_ROLES.get('deployer') ?? []), 'token.own'];
const keysOf = (permissions: readonly Permission[]) => sidebarEntries(permissions).map(({ key }) => key);
const tabsAt = (path: string, permissions: readonly Permission[]) =>
  sectionTabs(path, permissions).map(({ name }) => name);

test('an administrator has eight entries, which lead to every page', () => {
  const entries = sidebarEntries(PERMISSIONS);
  expect(entries).toHaveLength(8);
  const reached = entries.flatMap(({ pages }) => pages.map(({ name }) => name));
  const others = PAGE_LIST.filter(
    ({ name, parent, isPublic }) => isPublic !== true && !reached.includes(parent ?? name),
  );
  expect(others.map(({ name }) => name)).toEqual(['me']);
});

test('a developer of a project sees neither infrastructure nor administration', () => {
  expect(keysOf(DEVELOPER)).toEqual(['applications', 'domains', 'logs', 'resources', 'monitoring']);
  expect(tabsAt('/secrets', DEVELOPER)).toEqual(['secrets', 'networks']);
  const offered = visiblePages(DEVELOPER).map(({ name }) => name);
  expect(offered).toContain('tokens');
  expect(offered.filter((name) => ['nodes', 'users', 'cluster', 'audit'].includes(name))).toEqual([]);
  expect(keysOf(ROLE_PERMISSIONS.viewer)).not.toContain('access');
});

test('an entry opens the first page that the user may see', () => {
  const hrefOf = (key: string, permissions: readonly Permission[]) =>
    sidebarEntries(permissions).find((each) => each.key === key)?.href;
  expect(hrefOf('access', PERMISSIONS)).toBe('/access/users');
  expect(hrefOf('access', PROJECT_ROLES.get('admin') ?? [])).toBe('/projects');
  expect(hrefOf('monitoring', DEVELOPER)).toBe('/events');
});

test('the page of an object is in the section of its list, and has no tabs of the section', () => {
  expect(['/stack', '/service', '/task', '/deploy'].map(sectionAt)).toEqual(Array(4).fill('applications'));
  expect(sectionAt('/node')).toBe('infrastructure');
  expect(tabsAt('/node', PERMISSIONS)).toEqual([]);
  expect(tabsAt('/logs', PERMISSIONS)).toEqual([]);
  expect(tabsAt('/configs', PERMISSIONS)).toEqual(tabsAt('/secrets', PERMISSIONS));
});

test('a route encodes its query and omits empty parameters', () => {
  expect(routes.service({ name: 'a b', tab: '' })).toBe('/service?name=a+b');
  expect(routes.services()).toBe('/services');
});
