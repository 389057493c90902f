import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from 'vitest';

const { bundle } = (await import(new URL('bundle.mjs', import.meta.url).href)) as {
  bundle: (name: string, options: { root: string; version: string }) => Promise<string[]>;
};

const root = mkdtempSync(join(tmpdir(), 'skep-bundle-'));
afterAll(() => {
  rmSync(root, { recursive: true, force: true });
});

test('a release bundle reports its version and has no shebang', { timeout: 120_000 }, async () => {
  const inputs = await bundle('cli', { root, version: '9.8.7' });
  // The list of licences comes from the inputs.
  expect(inputs).toContainEqual(expect.stringContaining('node_modules/undici/'));
  const program = join(root, 'apps/cli/dist/swarm.mjs');
  expect(readFileSync(program, 'utf8')).toMatch(/^import /);
  expect(statSync(program).mode & 0o111).toBe(0);
  expect(execFileSync(process.execPath, [program, '--version'], { encoding: 'utf8' })).toBe('9.8.7\n');
});
