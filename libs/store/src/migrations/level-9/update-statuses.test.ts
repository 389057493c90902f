import { expect, test } from 'vitest';

import { aService } from '../../testing/objects.ts';
import { migrate, oldStore } from '../../testing/previous-release.ts';

test.each([
  [{ state: 'paused', message: 'update paused by user:ada' }, { pausedBy: 'user:ada' }],
  [{ state: 'rollback_paused', message: 'rollback paused by root' }, { pausedBy: 'root' }],
  [{ state: 'paused', message: 'update paused by ada', pausedBy: 'user:ada' }, {}],
  [{ state: 'paused', message: 'update paused due to failure' }, {}],
  [
    { state: 'completed', message: 'update completed; new tasks failed in 2 of 3 places' },
    { failedSlots: 2 },
  ],
  [{ state: 'completed', message: 'update completed' }, {}],
])('the status %j gains %j, before and after the migration', (updateStatus, added) => {
  const store = oldStore({ service: [{ ...aService('web'), updateStatus }] });
  const read = (): unknown => store.view().get('service', 'web')?.updateStatus;
  expect(read()).toEqual({ ...updateStatus, ...added });
  migrate(store);
  expect(read()).toEqual({ ...updateStatus, ...added });
});
