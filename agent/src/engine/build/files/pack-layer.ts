import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';

import { trackStreamedBytes } from '@skep/io/buffer-gc';
import { packArchive } from '@skep/oci/confined';

import type { FileJobs } from './file-job.ts';

const WRITE_BYTES = 256 * 1024;

/** Writes the thread's root directory to `fd` as a layer archive. Yields after each write. */
export function* packLayer(
  fd: number,
  latestTimeMs: number | undefined,
): Generator<undefined, FileJobs['pack'][1]> {
  const hash = createHash('sha256');
  const pending: Uint8Array[] = [];
  let [size, written, contentBytes] = [0, 0, 0];
  const flush = (): void => {
    const bytes = Buffer.concat(pending.splice(0));
    hash.update(bytes);
    writeFileSync(fd, bytes);
    trackStreamedBytes(bytes.length);
    written = size;
  };
  const onFile = (sizeBytes: number): void => {
    contentBytes += sizeBytes;
  };
  const options = {
    root: '',
    path: '',
    name: '',
    asLayer: true,
    skipsUserXattrs: true,
    latestTimeMs,
    onFile,
  };
  for (const chunk of packArchive(options)) {
    pending.push(chunk);
    size += chunk.length;
    if (size - written >= WRITE_BYTES) {
      flush();
      yield;
    }
  }
  flush();
  return { digest: `sha256:${hash.digest('hex')}`, size, contentBytes };
}
