import { spawn } from 'node:child_process';
import { mkdirSync } from 'node:fs';

import { SwarmError } from '@skep/kernel';

/**
 * Acquires an exclusive lock that is held until this process exits or is killed. Lab commands need it because they
 * read, modify and write the state file.
 */
export async function acquireLock(folder: string): Promise<void> {
  mkdirSync(folder, { recursive: true });
  // `cat` exits when the pipe closes, which releases the lock.
  const holder = spawn('flock', [folder, 'sh', '-c', 'echo mine; exec cat >/dev/null'], {
    stdio: ['pipe', 'pipe', 'inherit'],
    detached: true,
  });
  await new Promise<void>((resolve, reject) => {
    holder.stdout.once('data', () => resolve());
    holder.once('error', reject);
    holder.once('exit', (code) => {
      reject(new SwarmError('unavailable', `cannot lock ${folder} (flock: ${String(code)})`));
    });
  });
  holder.stdout.destroy();
  holder.unref();
  // The open pipe must not keep this process alive.
  (holder.stdin as unknown as { unref(): void }).unref();
}
