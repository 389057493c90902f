import { expect, test } from 'vitest';

import { isPostStartDone } from './legacy-status.ts';

test('recognizes the status that 0.2.0 reports after post_start', () => {
  expect(isPostStartDone({ message: 'post_start has ended, waits for its health check' })).toBe(true);
  expect(isPostStartDone({ message: 'starting' })).toBe(false);
});
