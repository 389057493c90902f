import { expect, test } from 'vitest';

import { Command } from '../command.ts';
import { toSpec } from './create.ts';
import { AUTOSCALE_FLAGS, SERVICE_FLAGS, addSettingFlags, labelPatchOf } from './setting-flags.ts';
import { applyUpdateFlags } from './update.ts';

const parse = (line: string, flags = SERVICE_FLAGS) =>
  addSettingFlags(new Command().exitOverride(), flags)
    .parse(line.match(/\S+/g) ?? [], { from: 'user' })
    .opts();

test.each([
  ['--peer-discovery', '--no-peer-discovery', { 'skep.peer-discovery': 'true' }],
  ['--at-most-once', '--no-at-most-once', { 'skep.at-most-once': 'true' }],
  ['--image-watch 5m', '--no-image-watch', { 'skep.image.watch': '5m' }],
  ['--rebalance false', '--rebalance default', { 'skep.rebalance': 'false' }],
  ['--port-readiness false', '--port-readiness default', { 'skep.port-readiness': 'false' }],
  ['--schedule-timeout 1h', '--no-schedule-timeout', { 'skep.schedule.timeout': '1h' }],
  ['--backup-before false', '--no-backup-before', { 'skep.backup.before': 'false' }],
])('%s sets a label, which stays until %s', (set, remove, labels) => {
  const spec = toSpec('app', [], parse(set));
  expect(applyUpdateFlags(spec, parse(''), new Map()).labels).toEqual(labels);
  expect(applyUpdateFlags(spec, parse(remove), new Map()).labels).toEqual({});
});

test('an invalid value names the flag', () => {
  expect(() => toSpec('app', [], parse('--image-watch 5s'))).toThrow(
    '--image-watch "5s" is not valid; use a duration from 1m to 7d',
  );
});

test('off removes an autoscaling label', () => {
  expect(labelPatchOf(parse('--cpu off --up-window 1m', AUTOSCALE_FLAGS), AUTOSCALE_FLAGS)).toEqual({
    'skep.autoscale.cpu': null,
    'skep.autoscale.up-window': '1m',
  });
});
