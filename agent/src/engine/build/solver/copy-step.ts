import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';

import { rawPath } from '@skep/io/raw-path';
import { defined, isSwarmError } from '@skep/kernel';
import { decompress, decompressArchive, detectCompression } from '@skep/oci';
import { resolveInRoot, statOf } from '@skep/oci/confined';

import { readUserDatabase } from '../../container/process/container-spec.ts';
import type { CopyOperation } from '../../dockerfile/build-plan.ts';
import { resolveUser } from '../../state/user-lookup.ts';
import type { Owner } from '../files/file-job.ts';
import { makeDirectories } from '../files/root-path.ts';
import type { Build } from '../session/build.ts';
import type { OpenedInput } from '../sources/step-inputs.ts';

const TAR_HEADER_BYTES = 512;
const TAR_CHECKSUM = { start: 148, end: 156 };

/** Executes COPY or ADD in the mounted file system `root`. */
export async function copyInputs(
  build: Build,
  { destination, chown, chmod, unpack }: CopyOperation,
  inputs: readonly OpenedInput[],
  root: string,
): Promise<void> {
  const { files, context, signal } = build;
  const owner = await resolveOwner(build, root, chown);
  const to = { root, destination, owner, chmod };
  for (const input of inputs) {
    if (!unpack.includes(input.kind)) {
      await files.run('copy', { ...input, to }, signal);
      continue;
    }
    for (const { path, isExcluded } of await files.run('match', input, signal)) {
      const file = resolveInRoot(input.root, path);
      if (!isExcluded && (await isTarArchive(file))) {
        const target = makeDirectories(root, destination, owner);
        const archive = await decompressArchive(createReadStream(rawPath(file)));
        await context.pool
          .unpack(defined({ kind: 'unpack', root: target, directory: '', asLayer: false, owner }), {
            input: archive,
            signal,
          })
          .finally(() => archive.destroy());
      } else {
        const selection = { ...input.selection, path, hasWildcards: false };
        await files.run('copy', { root: input.root, selection, to }, signal);
      }
    }
  }
}

/**
 * Resolves `user[:group]` in the image. As in Docker, an unknown user means root, and a missing or unknown group means
 * the user's primary group. For a numeric user, that is the same number.
 */
export async function resolveOwner(
  { progress }: Build,
  root: string,
  text: string,
): Promise<Owner | undefined> {
  if (text === '') {
    return undefined;
  }
  const database = readUserDatabase(root);
  const find = async (name: string, fallback: Owner): Promise<Owner> => {
    const found = resolveUser(name, [], database);
    if (!found.ok) {
      await progress.warn(`${found.error.message}; the files get the ID ${fallback.gid} instead`);
    }
    return found.ok ? found.value : fallback;
  };
  // The name root needs no entry in the image.
  const [user = '', group] = text.split(':').map((name) => (name === 'root' ? '0' : name));
  const { uid, gid } = await find(/^\d+$/.test(user) ? `${user}:${user}` : user, { uid: 0, gid: 0 });
  return { uid, gid: group === undefined ? gid : (await find(`0:${group || '0'}`, { uid, gid })).gid };
}

/** Decides by content, not by name: a compressed file that holds no tar archive is copied as it is. */
async function isTarArchive(path: string): Promise<boolean> {
  if (statOf(path)?.isFile() !== true) {
    return false;
  }
  const compression = detectCompression(await buffer(createReadStream(rawPath(path), { end: 3 })));
  const stream = await decompressArchive(createReadStream(rawPath(path)));
  let head = Buffer.alloc(0);
  try {
    for await (const chunk of decompress(stream, compression)) {
      head = Buffer.concat([head, chunk]);
      if (head.length >= TAR_HEADER_BYTES) {
        return hasTarChecksum(head.subarray(0, TAR_HEADER_BYTES));
      }
    }
  } catch (error: unknown) {
    // Corrupt data is treated as a plain file, but a missing decompressor must not change the image.
    if (isSwarmError(error, 'failed_precondition')) {
      throw error;
    }
  } finally {
    stream.destroy();
  }
  return false;
}

function hasTarChecksum(header: Buffer): boolean {
  const { start, end } = TAR_CHECKSUM;
  const sum = header.reduce((total, byte, at) => total + (at >= start && at < end ? 0x20 : byte), 0);
  return Number.parseInt(header.toString('latin1', start, end), 8) === sum;
}
