import { spawnSync } from 'node:child_process';

/** Compressing a package takes several minutes on a busy machine. */
const TIMEOUT_MS = 3_600_000;

/**
 * Runs a command and returns its stdout.
 * @throws Error with the command's error output.
 */
export function output(
  [program = '', ...args]: readonly string[],
  { cwd, env }: { readonly cwd?: string; readonly env?: NodeJS.ProcessEnv } = {},
): string {
  const { status, stdout, stderr, error } = spawnSync(program, args, {
    cwd,
    env: { ...process.env, LC_ALL: 'C', ...env },
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
  });
  if (status !== 0) {
    throw new Error(`${program} failed: ${error?.message ?? (stderr.trim() || stdout.trim())}`);
  }
  return stdout;
}

export const hasProgram = (name: string): boolean =>
  spawnSync(name, ['--version'], { stdio: 'ignore' }).error === undefined;
