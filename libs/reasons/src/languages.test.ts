import { expect, test } from 'vitest';

import { languageOfEnvironment, languageOfHeader } from './languages.ts';

test.each([
  [undefined, 'en'],
  ['', 'en'],
  ['fr', 'fr'],
  ['fr-CA,fr;q=0.9,en;q=0.8', 'fr'],
  ['en-GB, fr;q=0.7', 'en'],
  ['de, fr;q=0.3, en;q=0.2', 'fr'],
  ['fr;q=0, en', 'en'],
  ['de', 'en'],
  ['fr;q=x', 'fr'],
  ['*', 'en'],
])('Accept-Language %j selects %s', (header, language) => {
  expect(languageOfHeader(header)).toBe(language);
});

test.each([
  [{}, 'en'],
  [{ LANG: 'fr_FR.UTF-8' }, 'fr'],
  [{ LANG: 'fr_FR.UTF-8', LC_ALL: 'C' }, 'en'],
  [{ LANG: 'en_US.UTF-8', LC_MESSAGES: 'fr' }, 'fr'],
  [{ LANG: 'fr_BE@euro', LC_ALL: '' }, 'fr'],
  [{ LANG: 'C.UTF-8' }, 'en'],
])('the environment %j selects %s', (environment, language) => {
  expect(languageOfEnvironment(environment)).toBe(language);
});
