import { expect, test } from 'vitest';

import { bindOptions } from './bind-options.ts';

const MOUNT = { destination: '/d', isReadOnly: true, propagation: 'rprivate' };
const NEW = { sourceWords: [], isFolder: true, kernelRelease: '5.12.0', runtimeProtectsSubmounts: true };
const OLD = { ...NEW, kernelRelease: '5.10.0-28-amd64' };
const OLD_RUNTIME = { ...NEW, runtimeProtectsSubmounts: false };

test.each([
  ['read-only goes all the way down', {}, NEW, ['rbind', 'rro', 'rprivate']],
  ['as far as the kernel can', {}, OLD, ['rbind', 'ro', 'rprivate']],
  [
    'and as the runtime can: an unknown option would protect nothing',
    {},
    OLD_RUNTIME,
    ['rbind', 'ro', 'rprivate'],
  ],
  ['unless it is not to', { submounts: 'writable' }, NEW, ['rbind', 'ro', 'rprivate']],
  ['not below, where nothing is', { isRecursive: false }, NEW, ['bind', 'ro', 'private']],
  ['nor below a file', {}, { ...NEW, isFolder: false }, ['rbind', 'ro', 'rprivate']],
  ['a propagation is kept', { isRecursive: false, propagation: 'rslave' }, NEW, ['bind', 'ro', 'slave']],
  ['writable', { isReadOnly: false }, NEW, ['rbind', 'rprivate']],
  [
    'a source that is less stays so',
    { isReadOnly: false },
    { ...NEW, sourceWords: ['ro', 'nosuid'] },
    ['rbind', 'ro', 'nosuid', 'rprivate'],
  ],
  [
    'and is protected once',
    {},
    { ...NEW, sourceWords: ['ro', 'nodev'] },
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
  expect(bindOptions({ ...MOUNT, submounts: 'readonly' }, { ...OLD, isFolder: false }).ok).toBe(true);
});
