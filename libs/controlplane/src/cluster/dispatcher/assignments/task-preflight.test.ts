import { expect, test } from 'vitest';

import { type Service, type Task } from '@skep/model';

import { withPreflight } from './task-preflight.ts';

const OLD = { 'fluentd-address': 'old.test' };
const NEW = { 'fluentd-address': 'new.test' };
const specOf = (options: object) => ({ task: { logDriver: { name: 'fluentd', options } } });

test.each([
  ['a new receiver', 'updating', NEW, 2, true],
  ['the same receiver', 'updating', { ...OLD, tag: 'a' }, 2, false],
  ['an asynchronous receiver', 'updating', { ...NEW, 'fluentd-async': 'true' }, 2, false],
  ['a rollback', 'rollback_started', NEW, 2, false],
  ['a restart of the last good revision', 'paused', NEW, 1, undefined],
  ['a restart after the update', 'completed', NEW, 2, undefined],
])('the checks for %s', (...[, state, options, specVersion, expected]) => {
  const service = {
    spec: specOf(options),
    specVersion: 2,
    lastGood: { spec: specOf(OLD) },
    updateStatus: { state },
  };
  const { preflight } = withPreflight({ specVersion } as Task, service as Service);
  expect(preflight?.hasNewLogReceiver).toBe(expected);
});
