import { spawnSync } from 'node:child_process';

import { expect, test } from 'vitest';

import { withoutCoreDumps } from './core-dumps.ts';

test('a wrapped program has no core limit to raise, and no memory to dump', () => {
  const [program, ...args] = withoutCoreDumps(['sh', '-c', 'ulimit -Hc; cat /proc/self/coredump_filter']);
  expect(spawnSync(program, args, { encoding: 'utf8' }).stdout).toBe('0\n00000000\n');
});

test('a process disables its own core dumps, but not those of its children', () => {
  const prelude = `import { prctl } from '@skep/io/libc/process'; const PR_GET_DUMPABLE = 3;`;
  const report = 'process.stdout.write(String(prctl(PR_GET_DUMPABLE, 0, 0, 0, 0)));';
  const script = `${prelude}
    (await import('./core-dumps.ts')).disableCoreDumps();
    ${report}
    (await import('node:child_process')).spawnSync(process.execPath, ['-e', process.argv[1]], { stdio: 'inherit' });`;
  const options = { cwd: import.meta.dirname, encoding: 'utf8' } as const;
  expect(spawnSync(process.execPath, ['-e', script, prelude + report], options).stdout).toBe('01');
});
