import { posix } from 'node:path';

import type { SwarmError } from '@skep/kernel';

import { execError, executableError } from '../container/process/runtime-errors.ts';

const PATH_DEFAULT = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const ANY_EXECUTE_BIT = 0o111;

export interface FoundFile {
  readonly isDirectory: boolean;
  /** Permission bits. */
  readonly mode: number;
}

export interface ExecutableLookup {
  readonly args: readonly string[];
  readonly env: readonly string[];
  readonly cwd: string;
  /** Stats a path in the container. Returns undefined if it does not exist. */
  readonly find: (path: string) => FoundFile | undefined;
}

/**
 * Returns Docker's error if a command cannot run in a container. Clients derive their exit code from its message. The
 * check precedes the runtime, which would print the error on the command's stderr.
 */
export function checkExecutable(lookup: ExecutableLookup): SwarmError | undefined {
  const { args, cwd, find } = lookup;
  const [name = ''] = args;
  if (!cwd.startsWith('/')) {
    return execError('Cwd must be an absolute path');
  }
  const directory = find(cwd);
  if (directory === undefined) {
    return execError(
      `chdir to cwd (${JSON.stringify(cwd)}) set in config.json failed: no such file or directory`,
    );
  }
  if (!directory.isDirectory) {
    return execError(`chdir to cwd (${JSON.stringify(cwd)}) set in config.json failed: not a directory`);
  }
  const during = 'exec';
  if (!name.includes('/')) {
    const isFound = searchPath(lookup.env).some((entry) => {
      try {
        return isExecutable(find(posix.resolve(cwd, entry, name)));
      } catch {
        // Like a shell, skip a directory that cannot be read.
        return false;
      }
    });
    return isFound ? undefined : executableError('missing', name, { during });
  }
  const file = find(posix.resolve(cwd, name));
  if (file === undefined) {
    return executableError('absent', name, { during });
  }
  if (file.isDirectory) {
    return executableError('directory', name, { during });
  }
  return isExecutable(file) ? undefined : executableError('forbidden', name, { during });
}

function searchPath(env: readonly string[]): readonly string[] {
  const path = env.findLast((entry) => entry.startsWith('PATH='))?.slice('PATH='.length) ?? PATH_DEFAULT;
  return path.split(':');
}

function isExecutable(file: FoundFile | undefined): boolean {
  return file !== undefined && !file.isDirectory && (file.mode & ANY_EXECUTE_BIT) !== 0;
}
