import { readFileSync } from 'node:fs';

import { expect, test } from 'vitest';

import { parseProcStat } from './proc-stat.ts';

const line = (name: string, state: string, threads: number): string =>
  `712 (${name}) ${state} 41 712 712 0 -1 4194304 9 0 0 0 1 2 0 0 20 0 ${String(threads)} 0 98765 0 0 184\n`;

test.each(['sleep', 'a b', 'tmux: server', ') Z 1 (', 'two\nlines'])('parses a process named %j', (name) => {
  expect(parseProcStat(line(name, 'S', 1))).toEqual({ parent: 41, startTicks: '98765', hasEnded: false });
});

test('a process has exited only when its last thread has', () => {
  expect(parseProcStat(line('java', 'Z', 1)).hasEnded).toBe(true);
  expect(parseProcStat(line('java', 'Z', 7)).hasEnded).toBe(false);
  expect(parseProcStat(line('java', 'X', 0)).hasEnded).toBe(true);
});

test('parses /proc/self/stat', () => {
  const stat = parseProcStat(readFileSync('/proc/self/stat', 'utf8'));
  expect(stat).toMatchObject({ parent: process.ppid, hasEnded: false });
  expect(Number(stat.startTicks)).toBeGreaterThan(0);
});
