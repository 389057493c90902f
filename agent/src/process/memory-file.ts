import { writeSync } from 'node:fs';

import { memfdCreate } from '@skep/io/libc/file';

const MFD_CLOEXEC = 1;

/** Creates a memfd that holds `content`. Returns undefined on failure, as for unsupported flags. */
export function createMemoryFile(content: Uint8Array, flags = 0): number | undefined {
  const fd = memfdCreate('memory', MFD_CLOEXEC | flags);
  if (fd < 0) {
    return undefined;
  }
  for (let offset = 0; offset < content.length;) {
    offset += writeSync(fd, content, offset);
  }
  return fd;
}
