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

export interface ExecutableQuestion {
  readonly args: readonly string[];
  readonly env: readonly string[];
  readonly cwd: string;
  /** Looks a file up as the container sees it; undefined when there is none. */
  readonly find: (path: string) => FoundFile | undefined;
}

/**
 * Why a command cannot be run in a container, in Docker's words, by which its clients choose the exit code; undefined
 * when nothing speaks against it. Asked before the runtime is started, because the runtime would tell it on the
 * command's own standard error.
 */
export function executableFault(question: ExecutableQuestion): SwarmError | undefined {
  const { args, cwd, find } = question;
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
    const isThere = searchPath(question.env).some((folder) =>
      isExecutable(find(posix.resolve(cwd, folder, name))),
    );
    return isThere ? undefined : executableError('missing', name, { during });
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
