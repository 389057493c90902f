import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { CommandError, runChecked } from '@skep/io/process';
import { errorMessage } from '@skep/kernel';

import type { HostPrograms, InstalledProgram, ProgramName } from './program-versions.ts';

const NAMES: readonly ProgramName[] = ['crun', 'runc', 'conmon', 'nft'];
/** Searched after PATH, which may be minimal under a service manager. */
const FALLBACK_DIRECTORIES: readonly string[] = [
  '/usr/bin',
  '/usr/sbin',
  '/usr/local/bin',
  '/usr/local/sbin',
];
const VERSION_TIMEOUT_MS = 10_000;

/** Finds the programs that the agent needs and queries their versions concurrently. */
export async function observePrograms(searchPath: string = process.env['PATH'] ?? ''): Promise<HostPrograms> {
  const directories = [
    ...searchPath.split(':').filter((directory) => directory.startsWith('/')),
    ...FALLBACK_DIRECTORIES,
  ];
  const found = NAMES.flatMap((name) => {
    const path = directories.map((directory) => join(directory, name)).find((each) => existsSync(each));
    return path === undefined ? [] : [{ name, path }];
  });
  const entries = await Promise.all(
    found.map(async ({ name, path }) => [name, await queryVersion(path)] as const),
  );
  return { programs: Object.fromEntries(entries) };
}

function queryVersion(path: string): Promise<InstalledProgram> {
  return runChecked(path, ['--version'], { timeoutMs: VERSION_TIMEOUT_MS }).then(
    (stdout) => ({ path, versionOutput: stdout }),
    (error: unknown) => {
      const lastLine = error instanceof CommandError ? error.stderr.trim().split('\n').at(-1) : undefined;
      return { path, versionOutput: '', failure: lastLine || errorMessage(error) };
    },
  );
}
