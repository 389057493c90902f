import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { PREVIOUS } from './releases.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

function git(...args: readonly string[]): string {
  const options = { encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 } as const;
  return execFileSync('git', ['-C', ROOT, '-c', 'safe.directory=*', ...args], options);
}

/** Returns a file of the previous release from git history. */
export const readReleasedFile = (path: string): string => git('show', `${PREVIOUS.commit}:${path}`);

/** Returns the pages of the previous release's manual, by path. */
export function readReleasedManual(): ReadonlyMap<string, string> {
  const pages = git('ls-tree', '-r', '--name-only', PREVIOUS.commit, 'README.md', 'docs')
    .split('\n')
    .filter((path) => path.endsWith('.md') && !path.startsWith('docs/internals/'));
  return new Map(pages.map((path) => [path, readReleasedFile(path)]));
}
