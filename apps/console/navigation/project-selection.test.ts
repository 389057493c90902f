import { expect, test } from 'vitest';

import { selectionAt, switchHref } from './project-selection.ts';

const ALL = ['default', 'prod', 'staging'];
const address = (href: string) => new URL(href, 'https://console.example');

test.each([
  ['/services', '', 'default'],
  ['/services', 'staging', 'staging'],
  ['/services?project=prod', 'staging', 'prod'],
  ['/service?name=prod--web', 'staging', 'prod'],
  ['/service?name=prod--web&project=staging', '', 'prod'],
  ['/service?name=web', 'staging', 'default'],
  ['/service?name=a--b', '*', 'default'],
  ['/network?name=shared&project=staging', '', 'staging'],
  ['/task?id=1&service=prod--web', '', 'prod'],
  ['/logs?services=prod--a,web&project=*', '', '*'],
  ['/node?name=prod--1', 'staging', 'staging'],
])('%s after "%s" selects %s', (href, last, selected) => {
  expect(selectionAt(address(href), ALL, last)).toMatchObject({ selected, isMissing: false });
});

test('pages about nodes cover all projects, and keep the choice', () => {
  expect(selectionAt(address('/map'), ALL, 'prod')).toMatchObject({ selected: 'prod', scope: '*' });
  expect(selectionAt(address('/nodes'), ALL, '*').isReadOnly).toBe(false);
  expect(selectionAt(address('/services'), ALL, '*').isReadOnly).toBe(true);
});

test('a member starts in their project, and stays there for a shared object', () => {
  expect(selectionAt(address('/'), ['staging'], '*')).toMatchObject({ scope: 'staging', hasProjects: true });
  expect(selectionAt(address('/network?name=shared'), ['staging'], '').selected).toBe('staging');
});

test('requests never name a missing project', () => {
  expect(selectionAt(address('/?project=gone'), ['staging'], '')).toMatchObject({
    selected: 'gone',
    scope: 'staging',
    isMissing: true,
  });
  expect(selectionAt(address('/'), [], '')).toMatchObject({ hasProjects: false, isMissing: true });
});

test.each([
  ['/services?q=web&project=staging', '/services?q=web&project=prod'],
  ['/service?name=staging--web&tab=logs', '/services?project=prod'],
  ['/task?id=1', '/services?project=prod'],
  ['/logs?services=web', '/logs?project=prod'],
  ['/stacks/new?way=git', '/stacks/new?way=git&project=prod'],
])('a switch from %s opens %s', (from, to) => {
  expect(switchHref(address(from), 'prod')).toBe(to);
});
