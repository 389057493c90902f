import { limitedGit } from '@skep/io/git-limits';
import { run } from '@skep/io/process';
import { SwarmError, formatBytes, isSwarmError } from '@skep/kernel';

/** The largest file that git may write, which is the fetched pack or an archive. */
export const FILE_BYTES_MAX = 256 * 1024 * 1024;
const STDERR_BYTES_MAX = 8192;

export interface GitCall {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly input?: string;
  readonly outputBytesMax: number;
  /** Kills git and its children. */
  readonly signal: AbortSignal;
}

export interface GitResult {
  readonly isOk: boolean;
  readonly output: Buffer;
  readonly stderr: string;
}

/**
 * Runs git with only the given environment. It is killed when this process exits.
 * @throws SwarmError `failed_precondition` without git, `too_large`, or the reason of the signal.
 */
export async function runGit({ args, env, input = '', outputBytesMax, signal }: GitCall): Promise<GitResult> {
  const { exitCode, stdout, stderr } = await run('setpriv', limitedGit(args, FILE_BYTES_MAX), {
    env: { PATH: process.env['PATH'] ?? '/usr/bin:/bin', ...env },
    input,
    signal,
    // The HTTP and SSH helpers are children of git.
    killGroup: true,
    stdoutBytesMax: outputBytesMax,
  }).catch((error: unknown) => {
    if (!signal.aborted && isSwarmError(error) && error.code === 'too_large') {
      throw new SwarmError(
        'too_large',
        `the file list of the repository exceeds ${formatBytes(outputBytesMax)}; mount fewer files, or use a smaller repository`,
      );
    }
    throw error;
  });
  return { isOk: exitCode === 0, output: stdout, stderr: stderr.slice(-STDERR_BYTES_MAX) };
}
