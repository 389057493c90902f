/** The allocator of glibc, memory locks and raw addresses. */
import koffi from 'koffi';

import { bind } from './bind.ts';

export const mallopt = bind('int mallopt(int option, int value)');
export const mallocTrim = bind('int malloc_trim(size_t pad)');
export const mlock2 = bind('int mlock2(uintptr_t address, size_t length, unsigned int flags)');

/** Returns the address of a buffer. The caller must keep the buffer alive while the address is in use. */
export function addressOf(buffer: Buffer): bigint {
  return koffi.address(buffer);
}
