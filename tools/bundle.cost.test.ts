import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { afterAll, beforeAll, expect, test } from 'vitest';

const { bundle } = (await import(new URL('bundle.mjs', import.meta.url).href)) as {
  bundle: (name: string, options: { root: string; version: string }) => Promise<string[]>;
};

const root = mkdtempSync(join(tmpdir(), 'skep-bundle-'));
const program = join(root, 'apps/cli/dist/swarm.mjs');
const socket = join(root, 'skep.sock');
const manager = createServer((_request, response) => response.end(JSON.stringify({ items: [], rev: 1 })));
const node = (args: readonly string[], env = {}): Promise<{ stdout: string; stderr: string }> =>
  promisify(execFile)(process.execPath, args, { env });

let inputs: string[] = [];
beforeAll(async () => {
  await once(manager.listen(socket), 'listening');
  inputs = await bundle('cli', { root, version: '9.8.7' });
}, 120_000);

afterAll(() => {
  manager.close();
  rmSync(root, { recursive: true, force: true });
});

test('a release bundle reports its version and has no shebang', async () => {
  // The list of licences comes from the inputs.
  expect(inputs).toContainEqual(expect.stringContaining('node_modules/undici/'));
  expect(readFileSync(program, 'utf8')).not.toMatch(/^#!/);
  expect(statSync(program).mode & 0o111).toBe(0);
  expect((await node([program, '--version'])).stdout).toBe('9.8.7\n');
});

test('swarm.mjs runs alone, also with Windows line endings', async () => {
  mkdirSync(join(root, 'ci'));
  const copy = join(root, 'ci/swarm.mjs');
  writeFileSync(copy, readFileSync(program, 'utf8').replaceAll('\n', '\r\n'));
  expect((await node([copy, 'completion'])).stdout).toContain('complete -F _swarm swarm');
});

test.each(['service ls', 'stack ls', 'ps'])('"swarm %s" loads only its own code', async (line) => {
  const start = program.replace('.mjs', '-start.mjs');
  const { stderr } = await node([start, '--host', `unix://${socket}`, ...line.split(' ')], {
    NODE_DEBUG: 'skep-modules',
  });
  const modules = [...stderr.matchAll(/^SKEP-MODULES \d+: (\S+) (\d+)$/gm)];
  const packages = modules.map(([, name = '']) => name).filter((name) => name.startsWith('node_modules/'));
  expect(packages).toEqual(['node_modules/commander/index.js']);
  expect(modules.length).toBeLessThan(80);
  expect(modules.reduce((bytes, [, , size]) => bytes + Number(size), 0)).toBeLessThan(400_000);
});
