import { expect, test } from 'vitest';

import { keyedTarget, resolveMounts } from './mount-sources.ts';

const KEY = '0123456789abcdef';
const FILES: Readonly<Record<string, string | null>> = {
  '/root/usr': null,
  '/root/usr/lib': null,
  '/root/usr/up': '../../../usr/lib',
  '/root/lib': '/usr/lib',
  '/root/loop': 'loop',
  '/root/host': '/etc',
};

function resolve(source: string, others: readonly string[] = []): ReturnType<typeof resolveMounts> {
  const mounts = [
    ...others.map((destination) => ({ destination })),
    { source: '/root', destination: keyedTarget(KEY, '/app') },
  ];
  return resolveMounts(mounts, { [KEY]: source }, (path) => FILES[path]);
}

test.each(['/usr/lib', '/lib', '/usr/up', '/lib/../up/.'])('%s resolves inside its root', (source) => {
  expect(resolve(source)).toEqual({ mounts: [{ source: '/root/usr/lib', destination: '/.mounts/app' }] });
});

test.each(['/host', '/loop', '/nothing'])('%s is missing', (source) => {
  expect(resolve(source)).toEqual({ missing: source });
});

test('a mount comes before the mounts inside it', () => {
  expect(resolve('/lib', ['/proc', '/app/cache', '/.mounts/app/tmp'])).toMatchObject({
    mounts: ['/proc', '/.mounts/app', '/app/cache', '/.mounts/app/tmp'].map((destination) => ({
      destination,
    })),
  });
});
