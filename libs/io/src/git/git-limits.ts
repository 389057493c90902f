// A small repository can expand to any size: objects are compressed, and trees can repeat each other.
import { setTimeout } from 'node:timers/promises';

import { SwarmError, formatBytes } from '@skep/kernel';

import { run } from '../process.ts';

const MEMORY_BYTES_MAX = 1024 ** 3;
const FILES_MAX = 1_000_000;
const INTERVAL_MS = 1000;

/**
 * Returns the arguments of `setpriv` that run git with a limit on the memory of each process and the size of each file.
 * git is killed when this process exits.
 */
export function limitedGit(args: readonly string[], fileBytesMax: number): string[] {
  const limits = [`--data=${String(MEMORY_BYTES_MAX)}`, `--fsize=${String(fileBytesMax)}`, '--core=0'];
  return ['--pdeathsig', 'KILL', '--', 'prlimit', ...limits, '--', 'git', '-c', 'pack.threads=1', ...args];
}

/**
 * Measures a directory every second while `work` runs, and aborts its signal past the limit.
 * @throws SwarmError `too_large`.
 */
export async function withDiskLimit<T>(
  directory: string,
  bytesMax: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const [done, exceeded] = [new AbortController(), new AbortController()];
  const usage = async (unit: string): Promise<number> => {
    // The exit code is not 0 if git has removed a file meanwhile.
    const { stdout } = await run('du', ['--summarize', unit, '--', directory], { signal: done.signal });
    return Number.parseInt(stdout.toString(), 10);
  };
  const watch = async (): Promise<void> => {
    do {
      await setTimeout(INTERVAL_MS, undefined, { signal: done.signal });
    } while (!((await usage('--block-size=1')) > bytesMax || (await usage('--inodes')) > FILES_MAX));
    throw new SwarmError(
      'too_large',
      `the Git repository needs more than ${formatBytes(bytesMax)} or 1,000,000 files on disk; use a smaller repository`,
    );
  };
  watch().catch((error: unknown) => {
    if (!done.signal.aborted) {
      exceeded.abort(error);
    }
  });
  try {
    return await work(exceeded.signal);
  } catch (error: unknown) {
    exceeded.signal.throwIfAborted();
    throw error;
  } finally {
    done.abort();
  }
}
