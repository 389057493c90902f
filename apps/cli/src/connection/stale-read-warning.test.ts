import { expect, test } from 'vitest';

import { StaleReadWarning } from './stale-read-warning.ts';

test('warns once about stale responses', () => {
  const messages: string[] = [];
  const warning = new StaleReadWarning((text) => messages.push(text));
  warning.look(undefined);
  expect(messages).toEqual([]);
  warning.look('2026-01-02T03:04:05.000Z');
  warning.look('2026-01-02T03:04:05.000Z');
  expect(messages).toEqual([expect.stringContaining('last known state as of 2026-01-02T03:04:05.000Z')]);
});
