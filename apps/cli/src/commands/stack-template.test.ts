import { expect, test } from 'vitest';

import { TEMPLATES } from '@skep/templates';

import { answersOf, findTemplate } from './stack-template.ts';

test('a name that is not there has a proposal', () => {
  expect(findTemplate('gitea').title).toBe('Gitea');
  expect(() => findTemplate('gitee')).toThrow('template "gitee" not found; did you mean gitea?');
  expect(() => findTemplate('something')).toThrow('see "swarm template ls"');
});

test('a stack that is there keeps its secrets and answers; flags count more', () => {
  const template = TEMPLATES.find(({ name }) => name === 'wordpress') ?? findTemplate('wordpress');
  const answers = answersOf(template, {
    made: { PORT: '8081', NODE: 'a', DB_PASSWORD: 'new' },
    former: { PORT: '80', NODE: 'b', DB_PASSWORD: '<unchanged>', OTHER: 'x' },
    given: { PORT: '81' },
  });
  expect(answers).toEqual({ PORT: '81', NODE: 'b', DB_PASSWORD: '<unchanged>' });
});
