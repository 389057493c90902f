import { execFileSync } from 'node:child_process';

import { afterEach, expect, test, vi } from 'vitest';

import { createProgram } from '../../program.ts';
import { fakeManager } from '../../testing/fake-manager.ts';
import { renderCompletion } from '../completion.ts';

afterEach(() => vi.unstubAllEnvs());

const me = { principal: 'local:root', name: 'root', role: 'admin', via: 'local', permissions: [] };
const view = (name: string): object => ({
  name,
  prefix: '',
  role: 'admin',
  permissions: [],
  stacks: 0,
  services: 0,
});
const page = (...items: object[]): object => ({ items, total: items.length, rev: 1 });
const ROUTES = {
  'GET /me': { ...me, project: 'staging' },
  'GET /projects': page(view('default'), view('staging'), view('production')),
  'GET /services': page(),
  'GET /tasks': page(),
  'GET /nodes': page(),
  'POST /docker/volumes/create': {},
};

test.each([
  ['--project staging stack rm shop', 'staging--shop', 'staging'],
  ['--project staging stack rm staging--shop', 'staging--shop', 'staging'],
  ['--project staging stack rm production--shop', 'production--shop', 'production'],
  ['--project staging stack rm a--b', 'staging--a--b', 'staging'],
  ['stack rm staging--shop', 'staging--shop', 'staging'],
  ['stack rm a--b', 'a--b', undefined],
  ['--token only-staging stack rm shop', 'staging--shop', 'staging'],
])('%s removes %s', async (line, stack, project) => {
  const { swarm, writes, projects } = await fakeManager(ROUTES);
  await swarm(line);
  expect([writes, projects['GET /services']]).toEqual([[`DELETE /stacks/${stack}`], project]);
});

test.each([
  ['volume restore staging--data --as copy', 'staging--copy'],
  ['volume restore staging--data --as production--copy', 'production--copy'],
  ['--project default volume restore staging--data --as copy', 'copy'],
])('%s creates %s', async (line, copy) => {
  const { swarm, writes } = await fakeManager(ROUTES);
  await swarm(line);
  expect(writes[0]).toContain(`"volume":"staging--data","toVolume":"${copy}"`);
});

test('cp finds the task in the project of its qualified name', async () => {
  const { swarm, projects } = await fakeManager(ROUTES);
  await swarm('cp staging--web.1:/etc/hosts hosts');
  expect(projects['GET /tasks']).toBe('staging');
});

test('a volume is created under its qualified name, although the engine has no projects', async () => {
  const { swarm, writes } = await fakeManager(ROUTES);
  await swarm('--project staging volume create data');
  expect(writes).toEqual([expect.stringContaining('"Name":"staging--data"')]);
});

test.each([
  ['service ls', 'GET /services', 'staging'],
  ['service ls --all-projects', 'GET /services', '*'],
  ['node ls', 'GET /nodes', '*'],
  ['--project staging node ls', 'GET /nodes', 'staging'],
])('with SKEP_PROJECT, %s sends %s to the project %s', async (line, route, project) => {
  vi.stubEnv('SKEP_PROJECT', 'staging');
  const { swarm, projects } = await fakeManager(ROUTES);
  await swarm(line);
  expect(projects[route]).toBe(project);
});

test('only the command line limits a token', async () => {
  vi.stubEnv('SKEP_PROJECT', 'staging');
  const { swarm, writes } = await fakeManager(ROUTES);
  expect((await swarm('token create a')).stderr).toContain('The token is not limited to project staging');
  expect((await swarm('token create --stack shop b')).stderr).toContain('add --project staging');
  await swarm('token create --project staging --stack shop c');
  await swarm('--project staging token create --role support d');
  expect(writes).toEqual([
    'POST /tokens {"name":"a","role":"viewer","days":90}',
    'POST /tokens {"name":"c","role":"deployer","project":"staging","stack":"staging--shop","days":90}',
    'POST /tokens {"name":"d","role":"support","project":"staging","days":90}',
  ]);
});

test('share and unshare keep the other projects of an object', async () => {
  const share = { kind: 'network', name: 'staging--proxy', projects: ['a', 'b'] };
  const { swarm, writes } = await fakeManager({ 'GET /projects/staging/shares': { items: [share], rev: 1 } });
  await swarm('project share --network proxy --with c staging');
  await swarm('project unshare --network proxy --with a staging');
  await swarm('project unshare --network proxy staging');
  expect((await swarm('project unshare --network proxi staging')).exitCode).toBe(3);
  expect(writes.map((write) => write.split(' ')[2])).toEqual([
    '{"projects":["a","b","c"],"expected":["a","b"]}',
    '{"projects":["b"],"expected":["a","b"]}',
    '{"projects":[],"expected":["a","b"]}',
  ]);
});

test.each([
  ['swarm proj', 'project'],
  ['swarm --project staging stack dep', 'deploy'],
  ['swarm --project = staging stack ls --all', '--all-projects'],
  ['swarm --project st', ''],
])('completion of %s', (words, expected) => {
  const call = `COMP_WORDS=(${words}); COMP_CWORD=${String(words.split(' ').length - 1)}; _swarm; echo "\${COMPREPLY[@]}"`;
  const input = `${renderCompletion(createProgram())}\n${call}`;
  expect(execFileSync('bash', { input, encoding: 'utf8' }).trim()).toBe(expected);
});
