import { expect, test } from 'vitest';

import { DEFAULT_LOG_DRIVER, effectiveLogDriver } from './log-settings.ts';

const BOUND = { 'max-size': '20m', 'max-file': '5' };
const SMALL = { name: 'json-file', options: { 'max-size': '1m', 'max-file': '2', labels: 'team' } };
const SYSLOG = { name: 'syslog', options: { 'syslog-address': 'udp://logs.test' } };
const UNLIMITED = { name: 'json-file', options: { 'max-size': '-1' } };

test.each([
  ['no driver', {}, DEFAULT_LOG_DRIVER, DEFAULT_LOG_DRIVER],
  [
    'only options',
    { name: '', options: { tag: 'a' } },
    SYSLOG,
    { ...SYSLOG, options: { ...SYSLOG.options, tag: 'a' } },
  ],
  [
    'json-file',
    { name: 'json-file' },
    SMALL,
    { name: 'json-file', options: { 'max-size': '1m', 'max-file': '2' } },
  ],
  [
    'json-file with only max-file',
    { name: 'json-file', options: { 'max-file': '9' } },
    SMALL,
    { name: 'json-file', options: { 'max-size': '1m', 'max-file': '9' } },
  ],
  ['json-file under a remote default', { name: 'json-file' }, SYSLOG, { name: 'json-file', options: BOUND }],
  [
    'no driver under a default without a size',
    {},
    { name: 'json-file' },
    { name: 'json-file', options: BOUND },
  ],
  ['an unlimited container', UNLIMITED, SMALL, UNLIMITED],
  ['json-file in an unlimited cluster', { name: 'json-file' }, UNLIMITED, UNLIMITED],
  [
    'the default driver by name, without its receiver',
    { name: 'syslog' },
    SYSLOG,
    { name: 'syslog', options: {} },
  ],
])('the effective log driver for %s', (_title, requested, cluster, expected) => {
  expect(effectiveLogDriver(requested, cluster)).toEqual(expected);
});
