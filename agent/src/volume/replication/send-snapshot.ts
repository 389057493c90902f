import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import { trackCopiedBytes } from '@skep/io/buffer-gc';
import { spawn, waitForExit, type ChildProcess, type ExitStatus } from '@skep/io/process';

import { programError } from '../../engine/volume/local/set/btrfs.ts';

/** `btrfs send` writes each changed page separately. Relaying each of them would cost swarmd much more CPU time. */
const JOIN_OPTIONS = ['bs=64K', 'iflag=fullblock', 'status=none'];

interface Subvolumes {
  readonly path: string;
  /** With a parent, only the difference is sent. */
  readonly parent: string | undefined;
}

/** Writes the output of `btrfs send` to `target`, and does not end it. Settles only when the program has exited. */
export async function sendSnapshot(
  { path, parent }: Subvolumes,
  target: Writable,
  signal: AbortSignal,
): Promise<void> {
  const exits = new Map<ChildProcess, Promise<ExitStatus>>();
  const joiner = spawn('dd', JOIN_OPTIONS);
  exits.set(joiner, waitForExit(joiner));
  try {
    const args = ['send', '-q', ...(parent === undefined ? [] : ['-p', parent]), path];
    const sender = spawn('btrfs', args, { stdio: ['ignore', joiner.stdin, 'pipe'] });
    exits.set(sender, waitForExit(sender));
    joiner.stdin.destroy();
    const sent = pipeline(joiner.stdout, target, { end: false, signal });
    joiner.stdout.on('data', (chunk: Buffer) => trackCopiedBytes(chunk.length));
    const [statuses] = await Promise.all([Promise.all(exits.values()), sent]);
    const failure = statuses.find(({ exitCode }) => exitCode !== 0);
    if (failure !== undefined) {
      throw programError('send a snapshot', failure);
    }
  } finally {
    for (const child of exits.keys()) {
      child.kill('SIGKILL');
      child.stdout?.destroy();
    }
    await Promise.allSettled(exits.values());
  }
}
