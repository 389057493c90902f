import { expect, test } from 'vitest';

import { isJournal, journalLine } from './journal-lines.ts';

test.each([
  [
    { level: 'warn', time: 't', component: 'worker', host: 'h', msg: 'no answer', leader: 'a:1', tries: 2 },
    '<4>worker: no answer (leader=a:1 tries=2)\n',
  ],
  [{ level: 'info', msg: 'ready' }, '<6>ready\n'],
  [{ level: 50, component: 'manager', msg: 'no disk' }, '<3>manager: no disk\n'],
  [{ level: 'error', msg: 'lost', reason: 'two words' }, '<3>lost (reason="two words")\n'],
  [
    { level: 'fatal', msg: 'failed', err: { type: 'E', message: 'm', stack: 'E: m\n    at f' } },
    '<2>failed (err=E: m | at f)\n',
  ],
])('formats %j as one line with a priority prefix', (entry, line) => {
  expect(journalLine(`${JSON.stringify(entry)}\n`)).toBe(line);
});

test('passes a non-JSON line through', () => {
  expect(journalLine('plain\n')).toBe('plain\n');
});

test('isJournal compares device and inode', () => {
  expect(isJournal('8:1234', { dev: 8, ino: 1234 })).toBe(true);
  expect(isJournal('8:1234', { dev: 8, ino: 1235 })).toBe(false);
  expect(isJournal(undefined, { dev: 8, ino: 1234 })).toBe(false);
});
