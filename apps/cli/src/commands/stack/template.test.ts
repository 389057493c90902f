import { readdirSync } from 'node:fs';

import { expect, test } from 'vitest';

import { TEMPLATES } from '@skep/templates';

import { findTemplate } from './template-catalog.ts';
import { domainToPrompt, mergeParameters, templateBuilds, variantOf } from './template.ts';

test('suggests a similar name for an unknown template', () => {
  expect(findTemplate('gitea').title).toBe('Gitea');
  expect(() => findTemplate('gitee')).toThrow('template "gitee" not found; did you mean gitea?');
  expect(() => findTemplate('something')).toThrow('see "swarm template ls"');
});

test('only a template that declares it is built, and from an empty context', () => {
  const { buildsImage: _declared, ...undeclared } = findTemplate('postgres-ha');
  const stack = {
    name: 'pg',
    variables: { PORT: '1', PASSWORD: 'a', CLUSTER_PASSWORD: 'b' },
    isBuilding: true,
  };
  const { builds, folder } = templateBuilds(findTemplate('postgres-ha'), stack);
  expect([builds.length, readdirSync(folder)]).toEqual([1, []]);
  expect(templateBuilds(undeclared, stack).builds).toEqual([]);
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

test('an existing stack keeps its domain, and an empty value removes it', () => {
  const template = findTemplate('website');
  const sourceWith = (flags: Record<string, string>): string =>
    variantOf(
      template,
      mergeParameters(template, { defaults: {}, current: { HTTPS_DOMAIN: 'a.test' }, flags }),
    ).source;
  expect(sourceWith({})).toContain('skep.domain: $HTTPS_DOMAIN');
  expect(sourceWith({ HTTPS_DOMAIN: '' })).toBe(template.source);
});

test('rejects a domain that the template cannot use', () => {
  expect(() => variantOf(findTemplate('gitea'), { HTTPS_DOMAIN: 'a.test/git' })).toThrow(
    'invalid HTTPS_DOMAIN "a.test/git"; use one host name',
  );
  expect(() => variantOf(findTemplate('redis'), { HTTPS_DOMAIN: 'a.test' })).toThrow(
    'has no parameter HTTPS_DOMAIN',
  );
});

test('prompts for a domain unless the flags show how the application is reached', () => {
  const gitea = findTemplate('gitea');
  expect(domainToPrompt(gitea, { SSH_PORT: '22' })).toMatchObject([{ name: 'HTTPS_DOMAIN' }]);
  for (const name of ['HTTPS_DOMAIN', 'DOMAIN', 'PORT']) {
    expect(domainToPrompt(gitea, { [name]: '' })).toEqual([]);
  }
  expect(domainToPrompt(findTemplate('caddy'), {})).toEqual([]);
});
