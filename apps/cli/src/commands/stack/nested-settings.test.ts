import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { SwarmError } from '@skep/kernel';

import { fakeManager } from '../../testing/fake-manager.ts';

test.each(['plan', 'deploy'])('stack %s sends no x-skep to a manager that would ignore it', async (verb) => {
  const directory = mkdtempSync(join(tmpdir(), 'skep-settings-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'compose.yaml');
  writeFileSync(file, 'services: {web: {image: web, x-skep: {domain: a.test}}}');
  const { swarm, writes } = await fakeManager({
    'GET /deployments': new SwarmError('not_found', 'no such address'),
  });
  expect((await swarm(`stack ${verb} -c ${file} shop`)).stderr).toContain('x-skep requires managers');
  expect(writes).toEqual([]);
});
