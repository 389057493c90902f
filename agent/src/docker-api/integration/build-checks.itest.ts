import { mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { requireBuildx } from '../../engine/testing/buildx.ts';
import { SwarmdFixture, type CliResult } from '../testing/swarmd-fixture.ts';

let host: SwarmdFixture;

beforeAll(async () => {
  host = await SwarmdFixture.start();
  await host.addPlugin(requireBuildx());
});

afterAll(() => host.stop());

async function build(dockerfile: string, ...flags: readonly string[]): Promise<CliResult> {
  const directory = await mkdtemp(join(host.root, 'context-'));
  await writeFile(join(directory, 'Dockerfile'), dockerfile);
  await writeFile(join(directory, '.dockerignore'), 'ignored');
  return host.docker(['build', ...flags, '.'], { directory, timeoutMs: 120_000 });
}

test('--check covers all stages, runs no step and sets the exit code', async () => {
  const dockerfile = 'FROM busybox\nCOPY ignored /\nFROM busybox AS last\nRUN false';
  const all = await build(dockerfile, '--check');
  expect(all.stdout).toMatch(/WARNING: CopyIgnoredFile .*copy-ignored-file.*>>> COPY ignored/s);
  expect(all.code).toBe(1);
  const last = await build(dockerfile, '--check', '--target=last');
  expect(last).toMatchObject({ code: 0, stdout: 'Check complete, no warnings found.\n' });
  const invalid = await build('FROM busybox\nRUM x', '--check');
  expect(invalid.stderr).toMatch(/unknown instruction: RUM.*>>> RUM x/s);
  expect(invalid.code).toBe(1);
});

test('a build shows warnings, and fails only with error=true', async () => {
  const warned = await build('FROM busybox as a');
  expect(warned.stderr).toMatch(/1 warning found.*FromAsCasing: .*\(line 1\)/s);
  expect(warned.code).toBe(0);
  const failed = await build('# check=error=true\nFROM busybox as a');
  expect(failed.stderr).toContain('lint violation found for rules: FromAsCasing');
  expect(failed.code).toBe(1);
});

test('--call lists the targets and the parameters of a target', async () => {
  const dockerfile = [
    'ARG NAME=busybox UNUSED=1',
    '# BASE is the base image',
    'ARG BASE=$NAME',
    'FROM scratch AS other',
    'ARG OTHER',
    '# app is the server',
    'FROM $BASE AS app',
    'ARG TARGETARCH MODE=debug',
    'RUN --mount=type=secret,id=npm,required --mount=type=ssh false',
  ].join('\n');
  const call = async (name: string): Promise<string[]> => {
    const { stdout } = await build(dockerfile, `--call=${name}`, '--build-arg=MODE=fast');
    return stdout.trim().replaceAll(/ +/g, ' ').split(/ ?\n+/);
  };
  expect(await call('targets')).toEqual(['TARGET DESCRIPTION', 'other', 'app (default) is the server']);
  expect(await call('outline')).toEqual([
    ...['TARGET: app', 'DESCRIPTION: is the server'],
    ...['BUILD ARG VALUE DESCRIPTION', 'NAME busybox', 'BASE busybox is the base image', 'MODE fast'],
    ...['SECRET REQUIRED', 'npm true', 'SSH REQUIRED', 'default'],
  ]);
});
