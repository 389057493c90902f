import { expect, test } from 'vitest';

import { ERRNO, callInBackground, errnoName, lastErrno } from './errno.ts';
import { close, openat, syncfs } from './file.ts';
import { pidfdOpen } from './process.ts';

test('reports the errno of the last call', () => {
  expect(close(-1)).toBe(-1);
  expect([lastErrno(), errnoName()]).toEqual([ERRNO.EBADF, 'EBADF']);
  expect(pidfdOpen(-1, 0)).toBe(-1);
  expect(errnoName()).toBe('EINVAL');
});

test('names a value that has two names or none', () => {
  expect([errnoName(ERRNO.EWOULDBLOCK), errnoName(9999)]).toEqual(['EAGAIN', 'errno 9999']);
});

test('each background call gets its own errno', async () => {
  const calls = [callInBackground(syncfs, -1), callInBackground(openat, -1, '/nonexistent', 0, 0)];
  expect(await Promise.all(calls)).toEqual([
    { result: -1, errno: ERRNO.EBADF },
    { result: -1, errno: ERRNO.ENOENT },
  ]);
});
