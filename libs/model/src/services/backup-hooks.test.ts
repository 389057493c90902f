import { expect, test } from 'vitest';

import { parseBackupHooks } from './backup-hooks.ts';

test('absent and empty labels give the defaults', () => {
  expect(parseBackupHooks()).toEqual({ timeoutMs: 3_600_000 });
  expect(parseBackupHooks({ 'skep.backup.before': ' ' })).toEqual({ timeoutMs: 3_600_000 });
});

test('parses shell commands, JSON arrays and durations', () => {
  expect(
    parseBackupHooks({
      'skep.backup.before': '[ -d /data ] && dump > /data/x',
      'skep.backup.after': '[ "rm", "/data/x" ]',
      'skep.backup.timeout': '10m',
      'skep.backup.freeze-timeout': '1.5s',
    }),
  ).toEqual({
    before: ['/bin/sh', '-c', '[ -d /data ] && dump > /data/x'],
    after: ['rm', '/data/x'],
    timeoutMs: 600_000,
    freezeTimeoutMs: 1_500,
  });
});

test.each([
  ['skep.backup.before', '[]'],
  ['skep.backup.before', '[ "a", 1 ]'],
  ['skep.backup.after', '["a"'],
  ['skep.backup.after', '[""]'],
  ['skep.backup.timeout', '10'],
  ['skep.backup.timeout', '30d'],
  ['skep.backup.freeze-timeout', '0'],
])('rejects %s=%s', (label, value) => {
  expect(() => parseBackupHooks({ [label]: value })).toThrow(`label ${label}:`);
});
