import { execFileSync } from 'node:child_process';

import { expect, test } from 'vitest';

test.skipIf(process.getuid?.() !== 0)('locks the code that is in use, and no data', () => {
  const script = `(await import('./locked-code.ts')).lockCode();
    process.stdout.write((await import('node:fs')).readFileSync('/proc/self/smaps'));`;
  const smaps = execFileSync(process.execPath, ['-e', script], {
    cwd: import.meta.dirname,
    encoding: 'utf8',
  });
  const locked = smaps.split(/^(?=[0-9a-f]+-)/m).filter((mapping) => /^VmFlags:.* lo /m.test(mapping));
  const total = (field: string): number =>
    locked.reduce(
      (sum, mapping) => sum + Number(new RegExp(`^${field}: +(\\d+)`, 'm').exec(mapping)?.[1]),
      0,
    );

  expect(new Set(locked.map((mapping) => mapping.split(' ')[1]))).toEqual(new Set(['r--p', 'r-xp']));
  expect(locked.join('')).toContain(process.execPath);
  expect(locked.join('')).toContain('/libc.so');
  expect(total('Rss')).toBeLessThan(total('Size'));
});
