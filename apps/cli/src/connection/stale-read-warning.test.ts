import { expect, test } from 'vitest';

import { StaleReadWarning } from './stale-read-warning.ts';

test('warns once about stale responses', () => {
  const messages: string[] = [];
  const warning = new StaleReadWarning((text) => messages.push(text));
  warning.check(undefined);
  expect(messages).toEqual([]);
  warning.check('2026-01-02T03:04:05.000Z');
  warning.check('2026-01-02T03:04:05.000Z');
  expect(messages).toEqual([expect.stringContaining('last known state as of 2026-01-02T03:04:05.000Z')]);
});
