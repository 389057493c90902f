import { expect, test } from 'vitest';

import type { Template } from '@skep/templates';

import { filterGallery, splitTemplateName, templateFeatures } from './catalog.ts';

function template(title: string, category: Template['category'], source = ''): Template {
  return { name: title.toLowerCase(), title, category, about: { en: '', fr: '' }, questions: [], source };
}

const ALL = [template('WordPress', 'web'), template('nginx', 'web'), template('PostgreSQL', 'database')];

function gallery(query: string, category: string) {
  const { shown, chips } = filterGallery(ALL, { query, category }, 'en');
  return [shown.map(({ title }) => title), chips.map(({ value, count }) => `${value} ${String(count)}`)];
}

test.each([
  ['', '', ['nginx', 'PostgreSQL', 'WordPress'], ['database 1', 'web 2']],
  ['', 'moon', ['nginx', 'PostgreSQL', 'WordPress'], ['database 1', 'web 2']],
  ['', 'database', ['PostgreSQL'], ['database 1', 'web 2']],
  ['nginx', 'database', [], ['database 0', 'web 1']],
  ['', 'other', [], ['database 1', 'web 2', 'other 0']],
])('the search "%s" in the category "%s" finds %j', (query, category, titles, chips) => {
  expect(gallery(query, category)).toEqual([titles, chips]);
});

test('splits the repository from a name', () => {
  expect(splitTemplateName('acme/wiki')).toEqual({ repository: 'acme', name: 'wiki' });
  expect(splitTemplateName('wiki')).toEqual({ repository: undefined, name: 'wiki' });
});

test.each([
  ['services:\n  a:\n    volumes: [/a:/a]\n    # skep.domain: a.test', []],
  ['services:\n  a:\n    healthcheck:\n      disable: true', []],
  ['services:\n  a:\n    healthcheck:\n      test: ok\nvolumes:\n  data:', ['data', 'healthCheck']],
  ['labels: [skep.domain=a.test, skep.backup.before=sync]', ['domain', 'backup']],
])('the features of %j are %j', (source, features) => {
  expect(templateFeatures(template('A', 'web', source))).toEqual(features);
});
