import { expect, test } from 'vitest';

import { rollbackEvents } from './06-rollback-events.ts';
import type { MigrationContext } from './migration.ts';

const same = <T>(row: T): T => row;
const context = { cipher: { decrypt: same, encrypt: same } } as unknown as MigrationContext;

test.each([
  ['rollout.completed', 'web: rollback completed', { rollback: 'true' }],
  ['rollout.completed', 'web: update completed', undefined],
  ['task.failed', 'web: rollback paused', undefined],
])('the event %s with "%s" gets the attributes %j', async (action, message, attributes) => {
  const record = {
    type: 'event',
    atMs: 1,
    severity: 'info',
    target: { kind: 'service' },
    action,
    message,
  } as const;
  expect(await rollbackEvents.convertRecord(record, context)).toEqual({ ...record, attributes });
  const row = await rollbackEvents.passes[0]!.convert({ action, message, attributes: null }, context);
  expect(row?.['attributes']).toEqual(attributes);
});
