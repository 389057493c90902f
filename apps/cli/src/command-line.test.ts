import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

import { expect, test } from 'vitest';

function errorOutput(env: NodeJS.ProcessEnv): string {
  const main = join(import.meta.dirname, 'main.ts');
  const host = `unix://${join(import.meta.dirname, 'missing.sock')}`;
  return spawnSync(process.execPath, [main, '--host', host, 'service', 'ls'], {
    env: { ...process.env, NO_COLOR: undefined, ...env },
    encoding: 'utf8',
  }).stderr;
}

test('an error that is written to a pipe has no colour, also in a CI job', () => {
  expect(errorOutput({ CI: 'true' })).toMatch(/^error: cannot reach /);
});

test('FORCE_COLOR colours an error that is written to a pipe', () => {
  expect(errorOutput({ FORCE_COLOR: '1' })).toContain('\u001b[31merror:\u001b[39m cannot reach ');
});
