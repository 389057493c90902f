import { expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';

import { fakeManager } from '../../testing/fake-manager.ts';

const ask = { en: 'NOTE', fr: 'NOTE' };
const WIKI = {
  name: 'team/wiki',
  title: 'Wiki\u001B[2J',
  about: { en: '', fr: '' },
  category: 'web',
  questions: [{ name: 'NOTE', kind: 'text', ask, fallback: 'a\nb', isOptional: true }],
  source: 'services:\n  web:\n    image: wiki:2.1-alpine\n',
};
const TEAM = {
  name: 'team',
  url: 'https://git.example/t.git',
  path: './apps/',
  commit: { id: 'abcdef0123', subject: '' },
  fetchedAtMs: 0,
  templates: [WIKI],
  problems: [{ file: 'apps/bad/compose.yaml', message: 'line 1: no' }],
};
const LIST = 'GET /template-repositories';

test('searches built-in and repository templates, and escapes their texts', async () => {
  const { swarm } = await fakeManager({ [LIST]: { items: [TEAM] } });
  const { stdout, stderr } = await swarm('template ls --category web wiki');
  expect(stdout).toMatch(
    /^NAME +APPLICATION +CATEGORY +VERSION +DESCRIPTION\nteam\/wiki +Wiki\S+ +web +2\.1\n$/,
  );
  expect(stdout).not.toContain('\u001B');
  expect(stderr).toContain('team has invalid files');
  expect((await swarm('template ls nothing')).stderr).toContain('No templates match');
  expect((await swarm('template ls --category databse')).stderr).toContain('did you mean database?');
  expect((await swarm('template show team/wiki')).stdout).toContain(`\n#   NOTE (a\\nb)\n${WIKI.source}`);
});

test.each([
  [{ [LIST]: { items: [] } }, ''],
  [
    { [LIST]: new SwarmError('unavailable', 'no leader') },
    'warning: only built-in templates are available: no leader\n',
  ],
])('lists the built-in templates if the manager has no repositories or fails: %#', async (routes, stderr) => {
  const { swarm } = await fakeManager(routes);
  expect(await swarm('template ls -q redis')).toEqual({ exitCode: 0, stdout: 'redis\n', stderr });
});

test.each([
  ['wiki', 'did you mean team/wiki?'],
  ['team/wikk', 'did you mean team/wiki?'],
  ['team/bad', 'is invalid: apps/bad/compose.yaml: line 1: no'],
  ['down/wiki', 'cannot fetch template repository down: refused'],
])('explains why %s cannot be used', async (name, message) => {
  const down = { name: 'down', url: TEAM.url, error: 'refused', templates: [], problems: [] };
  const { swarm } = await fakeManager({ [LIST]: { items: [down, TEAM] } });
  expect((await swarm(`template show ${name}`)).stderr).toContain(message);
});

test('plans a stack from a repository template, whose variable may have the name of the domain parameter', async () => {
  const questions = [...WIKI.questions, { name: 'HTTPS_DOMAIN', kind: 'text', ask }];
  const { swarm, writes } = await fakeManager({
    [LIST]: { items: [{ ...TEAM, templates: [{ ...WIKI, questions }] }] },
    'GET /nodes': { rev: 1, items: [] },
    'GET /stacks': { rev: 1, items: [] },
  });
  const { stderr } = await swarm('stack plan --template team/wiki -e HTTPS_DOMAIN=a.test -e NOTE= docs');
  expect(writes.join(), stderr).toContain('"variables":{"NOTE":"","HTTPS_DOMAIN":"a.test"}');
});

test('adds a repository, and fails a refresh that cannot fetch', async () => {
  const { swarm, writes } = await fakeManager({
    [LIST]: { items: [TEAM] },
    'POST /template-repositories': { rev: 1, item: TEAM },
    'POST /template-repositories/team/refresh': { item: { ...TEAM, error: 'refused' } },
  });
  expect(await swarm(`template repo add --git-secret key team ${TEAM.url}`)).toEqual({
    exitCode: 0,
    stdout: 'team: 1 template at commit abcdef0\n',
    stderr: 'warning: team: skipped apps/bad/compose.yaml: line 1: no\n',
  });
  expect(writes).toEqual([`POST /template-repositories {"name":"team","url":"${TEAM.url}","secret":"key"}`]);
  expect((await swarm('template repo ls')).stdout).toMatch(/\nteam +https:\S+ +\.\/apps\/ +abcdef0 +1 /);
  const { exitCode, stderr } = await swarm('template repo refresh');
  expect([exitCode === 0, stderr]).toEqual([false, expect.stringMatching(/last fetched .+ ago\): refused/)]);
});
