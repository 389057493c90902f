import { expect, test } from 'vitest';

import { isPostStartDone } from './post-start-status.ts';

test('recognizes the stored status after post_start', () => {
  expect(isPostStartDone({ message: 'post_start has ended, waits for its health check' })).toBe(true);
  expect(isPostStartDone({ message: 'starting' })).toBe(false);
});
