import { randomBytes } from 'node:crypto';
import { createWriteStream, lstatSync, openSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';

import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const BUFFER_BYTES = 1024 * 1024;

/** Creates a private file that appears only when it is complete. @throws SwarmError `already_exists`. */
export async function writeNewFile(path: string, content: AsyncIterable<Uint8Array>): Promise<void> {
  const partial = join(dirname(path), `.skep-${randomBytes(6).toString('hex')}.part`);
  const interrupt = (signal: NodeJS.Signals): void => {
    rmSync(partial, { force: true });
    process.kill(process.pid, signal);
  };
  SIGNALS.forEach((signal) => process.once(signal, interrupt));
  try {
    assertAbsent(path);
    const fd = openSync(partial, 'wx', 0o600);
    try {
      await pipeline(content, createWriteStream(partial, { fd, flush: true, highWaterMark: BUFFER_BYTES }));
      assertAbsent(path);
      renameSync(partial, path);
    } finally {
      rmSync(partial, { force: true });
    }
  } catch (error) {
    throw isSwarmError(error)
      ? error
      : new SwarmError('failed_precondition', `cannot write ${path}: ${errorMessage(error)}`, {
          cause: error,
        });
  } finally {
    SIGNALS.forEach((signal) => process.off(signal, interrupt));
  }
}

function assertAbsent(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined) {
    throw new SwarmError('already_exists', `${path} already exists; remove it, or choose another file`);
  }
}
