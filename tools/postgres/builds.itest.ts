import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { lockPath, readLock } from '../conda/lock.ts';
import { download } from '../conda/micromamba.ts';
import { POSTGRES } from '../conda/programs.ts';
import { architectureOf } from '../package/architecture.ts';
import { output } from '../package/command.ts';
import { stageDistributionBuild } from './distribution-build.ts';

const NOBODY = 65_534;

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'skep-postgres-build-'));
});

afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

test("the distribution's PostgreSQL runs from any path without root or an environment", () => {
  stageDistributionBuild(join(folder, 'staged'));
  const [major = ''] = readdirSync(join(folder, 'staged'));
  const moved = join(folder, 'other path');
  renameSync(join(folder, 'staged', major), moved);
  output(['chmod', '-R', 'a+rX', moved]);
  chmodSync(folder, 0o777);
  const options = { uid: NOBODY, gid: NOBODY, cwd: folder, env: {}, encoding: 'utf8' } as const;
  execFileSync(join(moved, 'bin/initdb'), ['--no-sync', '--auth=trust', 'data'], options);
  const result = execFileSync(join(moved, 'bin/postgres'), ['--single', '-F', '-D', 'data', 'postgres'], {
    ...options,
    input: "select setting from pg_config where name = 'SHAREDIR'",
  });
  expect(result).toContain(`${moved}/usr/share/postgresql/${major}`);
});

test('rejects a conda package that does not have the pinned checksum', () => {
  const architecture = architectureOf('amd64');
  const changed = readLock(POSTGRES, architecture)
    .filter(({ name }) => name === 'libzlib')
    .map((one) => ({ ...one, sha256: 'other' }));
  expect(() => {
    download(changed, architecture, folder, lockPath(POSTGRES, architecture));
  }).toThrow('postgres-amd64.json requires other');
  expect(readdirSync(folder)).toEqual([]);
});
