import { writeSync } from 'node:fs';

import koffi from 'koffi';

const nativeCreate = koffi.load('libc.so.6').func('int memfd_create(const char *name, unsigned int flags)');

const MFD_CLOEXEC = 1;

/** A file without a name that holds `content`; undefined when there can be none with these flags. */
export function createMemoryFile(content: Uint8Array, flags = 0): number | undefined {
  const fd = nativeCreate('memory', MFD_CLOEXEC | flags) as number;
  if (fd < 0) {
    return undefined;
  }
  for (let offset = 0; offset < content.length;) {
    offset += writeSync(fd, content, offset);
  }
  return fd;
}
