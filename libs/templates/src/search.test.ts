import { expect, test } from 'vitest';

import { TEMPLATES, searchTemplates, templateImages, templateVersion, type Template } from './index.ts';

function template(name: string, rest: Partial<Template> = {}): Template {
  return {
    name,
    title: name,
    about: { en: '', fr: '' },
    category: 'other',
    questions: [],
    source: '',
    ...rest,
  };
}

const CATALOG = [
  template('blog', { category: 'web', about: { en: 'Needs a Redis cache', fr: 'Publie des données' } }),
  template('redis-ui', { keywords: ['Admin'] }),
  template('team/redis', { category: 'database' }),
];

test.each([
  [{}, ['blog', 'redis-ui', 'team/redis']],
  [{ query: ' REDIS ' }, ['team/redis', 'redis-ui', 'blog']],
  [{ query: 'donnees' }, ['blog']],
  [{ query: 'admin rédis' }, ['redis-ui']],
  [{ query: 'database' }, ['team/redis']],
  [{ query: 'redis', category: 'web' }, ['blog']],
  [{ query: 'redis .*' }, []],
] as const)('searches for %j', (filter, names) => {
  expect(searchTemplates(CATALOG, filter).map(({ name }) => name)).toEqual(names);
});

test.each([
  ['redis:8.10-alpine', '8.10'],
  ['"prom/prometheus:v3.1.4" # pinned', '3.1.4'],
  ['registry.test:5000/app:2@sha256:12', '2'],
  ['app:${TAG:-1.5}', '1.5'],
  ['registry.test:5000/app', undefined],
  ['app@sha256:12', undefined],
  ['app:latest', undefined],
])('the version of %s is %s', (image, version) => {
  const questions = [{ name: 'TAG', kind: 'text', ask: { en: '', fr: '' }, fallback: '1.5' }] as const;
  const app = template('app', { questions, source: `services:\n  a:\n    image: ${image}\n` });
  expect(templateVersion(app)).toBe(version);
  expect(templateVersion({ ...app, version: '9' })).toBe('9');
});

test('the first image of a built-in template is the application, and has a version', () => {
  for (const each of TEMPLATES) {
    expect(templateImages(each)[0]).toContain(each.name === 'website' ? 'nginx' : each.name);
    expect(templateVersion(each)).toMatch(/^\d+\.\d+/);
  }
});
