import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { expect, test } from 'vitest';

import { VERSION } from '@skep/kernel';

const ROOT = fileURLToPath(new URL('..', import.meta.url));

interface Manifest {
  readonly version?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

const readJson = (path: string): unknown => JSON.parse(readFileSync(`${ROOT}${path}`, 'utf8'));

/** Returns a manifest's own version and the versions that it requires of other workspace packages. */
const versionsIn = (
  source: string,
  { version, dependencies, devDependencies }: Manifest,
): [string, string][] => [
  [source, version ?? 'none'],
  ...Object.entries({ ...dependencies, ...devDependencies })
    .filter(([name]) => name.startsWith('@skep/'))
    .map(([name, required]): [string, string] => [`${source} for ${name}`, required]),
];

test('all manifests and the lock file have the product version', () => {
  const manifests = execFileSync('git', ['ls-files', 'package.json', '*/package.json'], {
    cwd: ROOT,
    encoding: 'utf8',
  })
    .trim()
    .split('\n');
  const { packages, ...lock } = readJson('package-lock.json') as Manifest & {
    readonly packages: Readonly<Record<string, Manifest>>;
  };
  const locked = Object.entries(packages).filter(([folder]) => !folder.includes('node_modules/'));
  expect(locked).toHaveLength(manifests.length);

  const versions = [
    ...manifests.flatMap((path) => versionsIn(path, readJson(path) as Manifest)),
    ...versionsIn('package-lock.json', lock),
    ...locked.flatMap(([folder, entry]) => versionsIn(`package-lock.json "${folder}"`, entry)),
  ];
  expect(versions.filter(([, version]) => version !== VERSION)).toEqual([]);
});
