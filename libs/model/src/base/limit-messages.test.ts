import { expect, test } from 'vitest';
import { z } from 'zod';

import { PLAIN_LIMITS } from './limit-messages.ts';

test.each<[z.ZodType, unknown, string]>([
  [z.array(z.int()).max(2), [1, 2, 3], 'has 3 items but may have at most 2 items; remove some'],
  [z.string().max(1), 'ab', 'has 2 characters but may have at most 1 character; shorten it'],
  [z.string().min(1), '', 'must not be empty'],
  [z.string().length(3), 'a', 'must have exactly 3 characters'],
  [z.int().max(500), 501, 'must be at most 500'],
  [z.int().positive(), 0, 'must be greater than 0'],
  [z.string().max(1, 'its own message'), 'ab', 'its own message'],
])('describes a violated limit in plain English: %#', (schema, value, message) => {
  expect(schema.safeParse(value, PLAIN_LIMITS).error?.issues[0]?.message).toBe(message);
});
