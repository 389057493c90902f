import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { afterAll, beforeAll, expect, test } from 'vitest';

type Sources = Readonly<Record<string, readonly string[]>>;

const { bundle } = (await import(new URL('bundle.mjs', import.meta.url).href)) as {
  bundle: (name: string, options: { root: string; version: string }) => Promise<Sources>;
};

const root = mkdtempSync(join(tmpdir(), 'skep-bundle-'));
const program = join(root, 'apps/cli/dist/swarm.mjs');
const start = join(root, 'apps/cli/dist/swarm-start.mjs');
const socket = join(root, 'skep.sock');
const manager = createServer((_request, response) => response.end(JSON.stringify({ items: [], rev: 1 })));
const node = (args: readonly string[], env = {}): Promise<{ stdout: string; stderr: string }> =>
  promisify(execFile)(process.execPath, args, { env });

let sources: Sources = {};
beforeAll(async () => {
  await once(manager.listen(socket), 'listening');
  sources = await bundle('cli', { root, version: '9.8.7' });
}, 120_000);

afterAll(() => {
  manager.close();
  rmSync(root, { recursive: true, force: true });
});

test('a release bundle reports its version and has no shebang', async () => {
  // The list of licences comes from the sources.
  expect(Object.values(sources).flat()).toContainEqual(expect.stringContaining('node_modules/undici/'));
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

async function loadedBy(
  args: readonly string[],
): Promise<{ files: string[]; packages: string[]; bytes: number }> {
  const { stderr } = await node([start, ...args], { NODE_DEBUG: 'skep-modules' });
  const chunks = [...stderr.matchAll(/^SKEP-MODULES \d+: (\S+) (\d+)$/gm)];
  const files = chunks.flatMap(([, name = '']) => sources[name] ?? []);
  const packages = files.flatMap((path) => /node_modules\/([^/]+)/.exec(path)?.[1] ?? []);
  const bytes = chunks.reduce((sum, [, , size]) => sum + Number(size), 0);
  return { files, packages: [...new Set(packages)].toSorted(), bytes };
}

test('"swarm --version" loads no command', async () => {
  const { packages, bytes } = await loadedBy(['--version']);
  expect(packages).toEqual(['commander']);
  expect(bytes).toBeLessThan(200_000);
});

test.each(['service ls', 'stack ls', 'ps'])(
  '"swarm %s" loads no other group and no API schemas',
  async (line) => {
    const { files, packages, bytes } = await loadedBy(['--host', `unix://${socket}`, ...line.split(' ')]);
    expect(packages).not.toContain('undici');
    expect(files).toContain('libs/contract/src/client.ts');
    expect(files).not.toContain('libs/contract/src/endpoints.ts');
    expect(files).not.toContain('apps/cli/src/commands/machine/machine.ts');
    expect(bytes).toBeLessThan(2_200_000);
  },
);

test("the installed CLI keeps its compile cache in the user's cache directory", async () => {
  await node([start, '--version'], { HOME: join(root, 'home') });
  const cache = join(root, 'home/.cache/skep/compile');
  expect(statSync(cache).mode & 0o777).toBe(0o700);
  expect(readdirSync(cache, { recursive: true }).length).toBeGreaterThan(1);
});
