import { pipeline } from 'node:stream/promises';

import { spawn, waitForExit } from '@skep/io/process';
import { SwarmError } from '@skep/kernel';

import { flushFileSystem, inspectSubvolume, programError } from '../../engine/volume/local/set/btrfs.ts';
import type { VolumeSet } from '../../engine/volume/local/set/volume-set.ts';
import { mountContaining } from '../../engine/volume/plugin/mount-table.ts';
import { noSpace } from '../sync/disk-space.ts';

/** A stream can create a device node and write to it, so the program runs in a mount namespace without devices. */
const RECEIVE_SCRIPT = 'mount -o remount,bind,nodev "$0" && exec btrfs receive -q --chroot "$1"';

/**
 * Applies the output of `btrfs send` in the directory of a new, pinned snapshot, and flushes it. The program is confined
 * to that directory. It can take a truncated stream for a complete one, so `stream` must throw unless it is complete.
 * @throws SwarmError with the detail `isRejected` if the program could not apply the stream.
 */
export async function receiveSnapshot(
  set: VolumeSet,
  name: string,
  stream: AsyncIterable<Buffer>,
  onProgress: (bytes: number) => void,
): Promise<void> {
  // Not measured again: the writes reach the host's disk much later.
  const freeBytes = await set.disk.hostFreeBytes();
  const directory = await set.snapshots.prepare(name);
  const script = ['sh', '-c', RECEIVE_SCRIPT, mountContaining(directory)?.point ?? '/', directory];
  const child = spawn('unshare', ['--mount', '--propagation', 'slave', ...script], {
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  const exited = waitForExit(child);
  exited.catch(() => undefined);
  let streamError: unknown;
  async function* counted(): AsyncGenerator<Buffer> {
    const chunks = stream[Symbol.asyncIterator]();
    const fail = (error: unknown): never => {
      streamError = error;
      child.kill('SIGKILL');
      throw error;
    };
    let bytes = 0;
    for (
      let next = await chunks.next().catch(fail);
      next.done !== true;
      next = await chunks.next().catch(fail)
    ) {
      bytes += next.value.length;
      if (bytes > freeBytes) {
        fail(noSpace('the standby', 'free some space on the node'));
      }
      onProgress(bytes);
      yield next.value;
    }
  }
  const [written] = await Promise.allSettled([pipeline(counted, child.stdin)]);
  const status = await exited;
  if (streamError !== undefined) {
    throw streamError as Error;
  }
  const isApplied =
    written.status === 'fulfilled' &&
    status.exitCode === 0 &&
    (await inspectSubvolume(set.snapshots.subvolume(name)).catch(() => undefined))?.isReadOnly === true;
  if (!isApplied) {
    const { code, message } = programError('receive a snapshot', status);
    throw new SwarmError(code, message, {
      details: { isRejected: code === 'internal' && !set.disk.isReadOnly() },
    });
  }
  await flushFileSystem(directory);
}
