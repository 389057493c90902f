import { expect, test } from 'vitest';

import { redactTemplateDraft } from './template-draft.ts';

test('a saved draft has neither generated values nor secrets that the user entered', () => {
  const ask = { en: 'Value', fr: 'Valeur' };
  const questions = [
    { name: 'PORT', kind: 'port', ask },
    { name: 'PASSWORD', kind: 'password', ask },
    { name: 'API_KEY', kind: 'text', ask, isSensitive: true },
  ] as const;
  const template = {
    name: 'team/app',
    title: 'App',
    about: ask,
    category: 'other',
    questions,
    source: '',
  } as const;
  const variables = { PORT: '80', PASSWORD: 'generated', API_KEY: 'entered' };
  const draft = { name: 'app', source: '', origin: '', variables };
  expect(redactTemplateDraft(template, draft).variables).toEqual({ PORT: '80' });
});
