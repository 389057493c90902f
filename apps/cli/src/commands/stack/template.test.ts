import { expect, test } from 'vitest';

import { TEMPLATES } from '@skep/templates';

import { mergeParameters, findTemplate } from './template.ts';

test('suggests a similar name for an unknown template', () => {
  expect(findTemplate('gitea').title).toBe('Gitea');
  expect(() => findTemplate('gitee')).toThrow('template "gitee" not found; did you mean gitea?');
  expect(() => findTemplate('something')).toThrow('see "swarm template ls"');
});

test('an existing stack keeps its secrets and parameters unless flags override them', () => {
  const template = TEMPLATES.find(({ name }) => name === 'wordpress') ?? findTemplate('wordpress');
  const values = mergeParameters(template, {
    defaults: { PORT: '8081', NODE: 'a', DB_PASSWORD: 'new' },
    current: { PORT: '80', NODE: 'b', DB_PASSWORD: '<unchanged>', OTHER: 'x' },
    flags: { PORT: '81' },
  });
  expect(values).toEqual({ PORT: '81', NODE: 'b', DB_PASSWORD: '<unchanged>' });
});
