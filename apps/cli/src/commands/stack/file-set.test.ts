import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test, vi } from 'vitest';

import { STACK_FILES } from '@skep/compose';
import { SwarmError } from '@skep/kernel';

import { fakeManager } from '../../testing/fake-manager.ts';

const MAIN = 'services: {web: {image: web}}\n';
const OVERRIDE = '---\nservices: {web: {environment: {DEBUG: "1"}}}\n';
const BOTH = 'compose.yaml, compose.override.yaml';
const directory = mkdtempSync(join(tmpdir(), 'skep-file-set-'));
const [main, override] = [join(directory, 'compose.yaml'), join(directory, 'compose.override.yaml')];
writeFileSync(main, MAIN);
writeFileSync(override, OVERRIDE);

afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true });
});

async function deploy(last: object | undefined, flags = ''): Promise<{ stderr: string; writes: string[] }> {
  vi.stubEnv('COMPOSE_FILE', `${main}:${override}`);
  const view = { name: 'shop', revision: 1, deployedBy: 'ada', deployedAtMs: 0, ...last };
  const { swarm, writes } = await fakeManager({
    'GET /stacks/shop/source': last === undefined ? new SwarmError('not_found', 'no such stack') : view,
  });
  return { stderr: (await swarm(`stack deploy ${flags}shop`)).stderr, writes };
}

test.each([
  ['compose.yaml', { source: MAIN, variables: { [STACK_FILES]: 'compose.yaml' } }],
  ['a.yaml, b.yaml', { source: MAIN + OVERRIDE, variables: { [STACK_FILES]: 'a.yaml, b.yaml' } }],
  ['a single file', { source: `# comment\n---\n${MAIN}` }],
])('rejects discovered files if the last deploy used %s', async (before, last) => {
  const { stderr, writes } = await deploy(last);
  expect(stderr).toContain(`found ${main}, ${override}, but the last deploy of shop used ${before};`);
  expect(stderr).toContain(`-c ${main} -c ${override}`);
  expect(writes).toEqual([]);
});

test.each([
  ['a new stack', undefined, ''],
  ['the same names', { source: MAIN, variables: { [STACK_FILES]: BOTH } }, ''],
  ['as many documents, if no names were recorded', { source: `${MAIN}\n---\n${OVERRIDE}` }, ''],
  ['files that are named with -c', { source: MAIN }, `-c ${main} -c ${override} `],
])('deploys and records the files of %s', async (_title, last, flags) => {
  expect((await deploy(last, flags)).writes.join()).toContain(`"${STACK_FILES}":"${BOTH}"`);
});
