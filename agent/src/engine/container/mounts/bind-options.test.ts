import { expect, test } from 'vitest';

import { bindOptions } from './bind-options.ts';

const MOUNT = { destination: '/d', isReadOnly: true, propagation: 'rprivate' };
const NEW = { sourceFlags: [], isDirectory: true, kernelRelease: '5.12.0', runtimeProtectsSubmounts: true };
const OLD = { ...NEW, kernelRelease: '5.10.0-28-amd64' };
const OLD_RUNTIME = { ...NEW, runtimeProtectsSubmounts: false };

test.each([
  ['read-only is recursive', {}, NEW, ['rbind', 'rro', 'rprivate']],
  ['an old kernel falls back to ro', {}, OLD, ['rbind', 'ro', 'rprivate']],
  ['an old runtime falls back to ro', {}, OLD_RUNTIME, ['rbind', 'ro', 'rprivate']],
  ['submounts can stay writable', { submounts: 'writable' }, NEW, ['rbind', 'ro', 'rprivate']],
  ['a non-recursive bind uses ro', { isRecursive: false }, NEW, ['bind', 'ro', 'private']],
  ['a file uses ro', {}, { ...NEW, isDirectory: false }, ['rbind', 'ro', 'rprivate']],
  [
    'a non-recursive bind gets non-recursive propagation',
    { isRecursive: false, propagation: 'rslave' },
    NEW,
    ['bind', 'ro', 'slave'],
  ],
  ['writable', { isReadOnly: false }, NEW, ['rbind', 'rprivate']],
  [
    'the flags of the source are preserved',
    { isReadOnly: false },
    { ...NEW, sourceFlags: ['ro', 'nosuid'] },
    ['rbind', 'ro', 'nosuid', 'rprivate'],
  ],
  [
    'rro replaces the ro of the source',
    {},
    { ...NEW, sourceFlags: ['ro', 'nodev'] },
    ['rbind', 'rro', 'nodev', 'rprivate'],
  ],
] as const)('%s', (_name, change, environment, options) => {
  expect(bindOptions({ ...MOUNT, ...change }, environment)).toEqual({ ok: true, value: options });
});

test('fails if submounts must be read-only and the kernel or runtime cannot enforce it', () => {
  expect(bindOptions({ ...MOUNT, submounts: 'readonly' }, OLD)).toMatchObject({
    ok: false,
    error: { message: expect.stringContaining('requires Linux 5.12 (this host runs 5.10.0-28-amd64)') },
  });
  expect(bindOptions({ ...MOUNT, submounts: 'readonly' }, OLD_RUNTIME)).toMatchObject({
    ok: false,
    error: { message: expect.stringContaining('requires crun 1.4 or runc 1.1') },
  });
  expect(bindOptions({ ...MOUNT, submounts: 'readonly' }, NEW).ok).toBe(true);
  expect(bindOptions({ ...MOUNT, submounts: 'readonly' }, { ...OLD, isDirectory: false }).ok).toBe(true);
});
