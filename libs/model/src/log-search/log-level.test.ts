import { expect, test } from 'vitest';

import { isContinuation, logLevelOf } from './log-level.ts';

test.each([
  ['{"level":"error","msg":"x"}', 'E'],
  ['{"level":30,"time":1,"msg":"level 50"}', 'I'],
  ['{"time":1,"severity":"WARNING","message":"x"}', 'W'],
  ['{"msg":"error"}', null],
  ['time="2026-01-02T10:00:00Z" level=warning msg="disk is full"', 'W'],
  ['ts=1 lvl=debug cache hit', 'D'],
  ['2026/01/02 10:00:00 [error] 29#29: *1 open() failed', 'E'],
  ['2026-01-02 10:00:00.123 UTC [42] FATAL:  password authentication failed', 'E'],
  ['2026-01-02 10:00:00.123 UTC [42] LOG:  checkpoint complete', 'I'],
  ['2026-01-02 10:00:00,123 [main] WARN  com.example.App - slow', 'W'],
  ['\u001b[31mERROR\u001b[0m could not connect', 'E'],
  ['  INFO 1 --- [main] started', 'I'],
  ['Error: Cannot find module', 'E'],
  ['TypeError: x is not a function', 'E'],
  ['Traceback (most recent call last):', 'E'],
  ['panic: runtime error', 'E'],
  ['warn: deprecated', 'W'],
  ['<3>oom', 'E'],
  ['<15>detail', 'D'],
  ['E0102 10:00:00.000000 1 main.go:1] lost', 'E'],
  ['GET /error 200 3ms', null],
  ['no error was found, information follows', null],
  ['errors: 0', null],
  ['ready', null],
  ['', null],
])('%j is %s', (line, level) => {
  expect(logLevelOf(line)).toBe(level);
});

test('ignores a level keyword far into a line', () => {
  expect(logLevelOf(`${'x '.repeat(60)}ERROR: y`)).toBeNull();
  expect(logLevelOf(`{"msg":"${'x'.repeat(700)}","level":"error"}`)).toBeNull();
});

test('stack trace lines continue the previous line', () => {
  expect(['    at main (app.js:1)', 'Caused by: x', '\tat a.b'].every(isContinuation)).toBe(true);
  expect(['ready', '', ' '].some(isContinuation)).toBe(false);
});
