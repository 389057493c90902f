import { createReadStream } from 'node:fs';
import { lstat, readdir, readlink } from 'node:fs/promises';
import { join } from 'node:path';

import { SwarmError, errorMessage } from '@skep/kernel';

import type { MessageStream } from '../grpc/message-stream.ts';
import { FILE_MODE, PACKET, SESSION, type FileStat, type Packet } from '../messages/session.ts';
import { isRegularFile } from './receive-files.ts';

const CHUNK_BYTES = 64 * 1024;

/** The file type bits of `st_mode` (S_IFMT). */
const TYPE_MASK = 0o170000;
const GO_TYPE_BITS: Readonly<Record<number, number>> = {
  0o040000: FILE_MODE.directory,
  0o120000: FILE_MODE.symlink,
  0o060000: FILE_MODE.device,
  0o020000: FILE_MODE.device + FILE_MODE.characterDevice,
  0o010000: FILE_MODE.pipe,
  0o140000: FILE_MODE.socket,
};

/** Converts `st_mode` to Go's `os.FileMode`. */
export function toGoMode(mode: number): number {
  const special =
    ((mode & 0o4000) === 0 ? 0 : FILE_MODE.setuid) +
    ((mode & 0o2000) === 0 ? 0 : FILE_MODE.setgid) +
    ((mode & 0o1000) === 0 ? 0 : FILE_MODE.sticky);
  return (mode & 0o777) + special + (GO_TYPE_BITS[mode & TYPE_MASK] ?? 0);
}

interface SendOptions {
  /** Replaces all modification times. */
  readonly fixedTimeMs?: number | undefined;
  readonly readXattrs?: (path: string) => ReadonlyMap<string, Uint8Array>;
}

/**
 * Sends a directory tree with BuildKit's DiffCopy protocol: lists all entries, then sends the requested contents.
 * Resolves when the receiver is done.
 * @throws SwarmError with the receiver's error.
 */
export async function sendFiles(
  call: MessageStream & { readonly end: () => void },
  directory: string,
  { fixedTimeMs, readXattrs }: SendOptions = {},
): Promise<void> {
  const send = (packet: Partial<Packet>): Promise<void> => call.send(SESSION.packet.encode(packet));
  const paths: string[] = [];
  const incoming = serveRequests();
  // Avoids an unhandled rejection. The promise is awaited below, unless the walk fails first.
  incoming.catch(() => undefined);
  try {
    for await (const stat of walk(directory, '', new Map())) {
      paths.push(isRegularFile(stat) ? stat.path : '');
      const modTime = fixedTimeMs === undefined ? stat.modTime : String(BigInt(fixedTimeMs) * 1_000_000n);
      const xattrs = Object.fromEntries(readXattrs?.(join(directory, stat.path)) ?? []);
      await send({ type: PACKET.stat, stat: { ...stat, modTime, xattrs } });
    }
    await send({ type: PACKET.stat });
  } catch (error) {
    await send({ type: PACKET.error, data: Buffer.from(errorMessage(error)) });
    throw error;
  }
  await incoming;
  await send({ type: PACKET.end });
  call.end();

  async function serveRequests(): Promise<void> {
    for await (const message of call.messages) {
      const { type, id, data } = SESSION.packet.decode(message);
      if (type === PACKET.end) {
        return;
      }
      if (type === PACKET.error) {
        const reason = Buffer.from(data).toString('utf8').slice(0, 1000);
        throw new SwarmError('failed_precondition', `the client could not write the files: ${reason}`);
      }
      const path = paths[id] ?? '';
      if (type === PACKET.request && path !== '') {
        const file = createReadStream(join(directory, path), { highWaterMark: CHUNK_BYTES });
        for await (const chunk of file as AsyncIterable<Buffer>) {
          await send({ type: PACKET.data, id, data: chunk });
        }
        await send({ type: PACKET.data, id });
      }
    }
    throw new SwarmError('unavailable', 'the client stopped receiving files');
  }
}

/** Yields parents first and sorts each directory by name. Receivers rely on this order. */
async function* walk(
  root: string,
  directory: string,
  pathsByInode: Map<string, string>,
): AsyncGenerator<FileStat, void, undefined> {
  const names = (await readdir(join(root, directory))).sort((a, b) =>
    Buffer.compare(Buffer.from(a), Buffer.from(b)),
  );
  for (const name of names) {
    const path = directory === '' ? name : `${directory}/${name}`;
    const stats = await lstat(join(root, path), { bigint: true });
    const mode = toGoMode(Number(stats.mode));
    const inode = [stats.dev, stats.ino].join(':');
    const hardLink = pathsByInode.get(inode);
    if (hardLink === undefined && stats.isFile() && stats.nlink > 1) {
      pathsByInode.set(inode, path);
    }
    yield {
      path,
      mode,
      uid: Number(stats.uid),
      gid: Number(stats.gid),
      size: stats.isFile() ? String(stats.size) : 0,
      modTime: String(stats.mtimeNs),
      linkname: stats.isSymbolicLink() ? await readlink(join(root, path)) : (hardLink ?? ''),
      ...(stats.isCharacterDevice() || stats.isBlockDevice() ? deviceOf(stats.rdev) : {}),
      xattrs: {},
    };
    if (stats.isDirectory()) {
      yield* walk(root, path, pathsByInode);
    }
  }
}

/** Splits a Linux `dev_t` into its major and minor numbers. */
function deviceOf(rdev: bigint): Pick<FileStat, 'devmajor' | 'devminor'> {
  return {
    devmajor: String(((rdev >> 8n) & 0xfffn) | ((rdev >> 32n) & ~0xfffn)),
    devminor: String((rdev & 0xffn) | ((rdev >> 12n) & ~0xffn)),
  };
}
