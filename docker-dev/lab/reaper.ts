import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';

import { SwarmError } from '@skep/kernel';

const MAIN = fileURLToPath(new URL('reaper-main.ts', import.meta.url));
/** Enough for the reaper of an interrupted run to finish. */
const LOCK_TIMEOUT_SECONDS = 60;

/**
 * Starts a process that removes a lab when this process exits or is killed. Until then it locks the lab's name, so it
 * can never remove the lab of a later run.
 * @returns a function that stops the reaper and leaves the lab as it is
 * @throws SwarmError `failed_precondition` if another process has a lab of this name.
 */
export async function startReaper(name: string): Promise<() => void> {
  const lock = ['--timeout', String(LOCK_TIMEOUT_SECONDS), `/run/lock/skep-lab-${name}`];
  // `read` fails if the pipe closes without a line.
  const script = 'echo locked; read -r line || exec "$@"';
  const reaper = spawn('flock', [...lock, 'sh', '-c', script, 'sh', process.execPath, MAIN, name], {
    stdio: ['pipe', 'pipe', 'ignore'],
    // Ctrl+C must not reach it.
    detached: true,
  });
  const isLocked = await Promise.race([
    once(reaper.stdout, 'data').then(() => true),
    once(reaper, 'exit').then(() => false),
  ]);
  if (!isLocked) {
    throw new SwarmError(
      'failed_precondition',
      `lab "${name}" is in use by another process; choose another name with --name, or with SKEP_LAB for a test`,
    );
  }
  reaper.stdout.destroy();
  reaper.unref();
  (reaper.stdin as Socket).unref().on('error', () => undefined);
  return () => {
    reaper.stdin.end('\n');
  };
}
