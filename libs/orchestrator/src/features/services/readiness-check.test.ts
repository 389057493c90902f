import type { ServiceSpec } from '@skep/model';
import { expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { resolveServiceSpec } from './service-spec.ts';

const CHECK = { 'skep.readiness.command': 'ready' };
const specOf = (labels: Record<string, string>, rest: Partial<ServiceSpec> = {}): ServiceSpec =>
  aSpec('db', { labels, ...rest });

test.each([
  ['has no command', specOf({ 'skep.readiness.interval': '1s' })],
  ['has no command', specOf({ 'skep.readiness.command': '' })],
  ['a duration from 500ms to 1h', specOf({ ...CHECK, 'skep.readiness.interval': '1ms' })],
  ['a job cannot', specOf(CHECK, { mode: { type: 'global-job' } })],
  [
    'cannot be autoscaled',
    specOf({
      ...CHECK,
      'skep.readiness.standby-exit-code': '3',
      'skep.autoscale.max': '3',
      'skep.autoscale.cpu': '1',
    }),
  ],
])('rejects a readiness check: %s', (message, spec) => {
  expect(() => resolveServiceSpec(new TestStore().view, spec)).toThrow(message);
});
