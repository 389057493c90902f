import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, expect, test } from 'vitest';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'skep-prepare-'));
const checkout = join(folder, 'checkout');
const elsewhere = join(folder, 'elsewhere');

/** Environment of a user's shell, without the variables that npm sets when it starts this test. */
const environment = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^(npm_|INIT_CWD|NODE_OPTIONS|VITEST)/i.test(name)),
);
const run = (cwd: string, program: string, ...args: readonly string[]): string =>
  execFileSync(program, args, {
    cwd,
    encoding: 'utf8',
    env: { ...environment, npm_config_cache: join(folder, 'cache'), npm_config_offline: 'true' },
    stdio: 'pipe',
  });

/** Packs a runtime dependency that has an install script. */
function packDependency(): string {
  const source = join(folder, 'needed');
  mkdirSync(source);
  const manifest = { name: 'needed', version: '1.0.0', scripts: { install: 'exit 0' } };
  writeFileSync(join(source, 'package.json'), JSON.stringify(manifest));
  run(source, 'npm', 'pack', '--silent');
  return join(source, 'needed-1.0.0.tgz');
}

/** Creates a project with the same layout whose build only writes a file, because the real build takes minutes. */
beforeAll(() => {
  mkdirSync(join(checkout, 'tools'), { recursive: true });
  mkdirSync(join(checkout, 'libs/one'), { recursive: true });
  mkdirSync(elsewhere);
  copyFileSync(join(ROOT, 'tools/prepare-install.mjs'), join(checkout, 'tools/prepare-install.mjs'));
  writeFileSync(
    join(checkout, 'tools/prepare.mjs'),
    `import { execFileSync } from 'node:child_process';
    import { mkdirSync, writeFileSync } from 'node:fs';
    export const reportSetupErrors = (main) => main();
    export const installPackages = () => execFileSync('npm', ['ci', '--no-audit', '--no-fund']);
    export const unpackPostgres = async () => { mkdirSync('postgres', { recursive: true }); writeFileSync('postgres/server', ''); };
    export const build = () => { mkdirSync('dist'); writeFileSync('dist/built', ''); };`,
  );
  const manifest = {
    name: 'skep',
    version: '1.0.0',
    type: 'module',
    workspaces: ['libs/*'],
    files: ['dist', 'postgres', 'start.sh'],
    bin: { swarm: 'start.sh', swarmd: 'start.sh' },
    scripts: { prepare: 'node tools/prepare-install.mjs', build: 'exit 1' },
    dependencies: { needed: `file:${packDependency()}` },
    bundleDependencies: ['needed'],
  };
  writeFileSync(join(checkout, 'package.json'), JSON.stringify(manifest));
  writeFileSync(join(checkout, 'libs/one/package.json'), JSON.stringify({ name: 'one', version: '1.0.0' }));
  writeFileSync(join(checkout, 'start.sh'), '#!/bin/sh\nbasename "$0"\n', { mode: 0o755 });
  writeFileSync(join(checkout, '.gitignore'), 'dist\nnode_modules\n/postgres/\n');
  const git = ['-c', 'user.name=test', '-c', 'user.email=test@localhost', '-c', 'commit.gpgsign=false'];
  run(checkout, 'npm', 'install', '--package-lock-only', '--no-audit', '--no-fund');
  run(checkout, 'git', 'init', '--quiet');
  run(checkout, 'git', 'add', '.');
  run(checkout, 'git', ...git, 'commit', '--quiet', '--message', 'all');
});

afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

// Otherwise npm unpacks them next to its link to the clone and deletes them with it.
test('every runtime dependency is bundled', () => {
  const { dependencies, optionalDependencies, bundleDependencies } = JSON.parse(
    readFileSync(join(ROOT, 'package.json'), 'utf8'),
  ) as Readonly<Record<string, object>>;
  expect(bundleDependencies).toEqual(Object.keys({ ...dependencies, ...optionalDependencies }));
});

test('an install in a checkout builds nothing', () => {
  run(checkout, 'npm', 'install', '--no-audit', '--no-fund');
  run(elsewhere, 'npm', 'install', '--prefix', checkout, '--no-audit', '--no-fund');
  expect(existsSync(join(checkout, 'dist'))).toBe(false);
});

test('an install from git builds and leaves a real package, not a link to the deleted clone', () => {
  const prefix = join(folder, 'prefix');
  const install = ['install', '--global', '--prefix', prefix, '--no-audit', '--no-fund'];
  for (const _time of ['first', 'again']) {
    run(elsewhere, 'npm', ...install, `git+file://${checkout}`);
    const installed = join(prefix, 'lib/node_modules/skep');
    expect(lstatSync(installed).isSymbolicLink()).toBe(false);
    expect(existsSync(join(installed, 'dist/built'))).toBe(true);
    expect(existsSync(join(installed, 'postgres/server'))).toBe(true);
    expect(existsSync(join(installed, 'node_modules/needed/package.json'))).toBe(true);
    expect(run(elsewhere, join(prefix, 'bin/swarmd'))).toBe('swarmd\n');
  }
});
