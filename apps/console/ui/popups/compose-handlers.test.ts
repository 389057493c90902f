import { expect, test } from 'vitest';

import { composeHandlers } from './compose-handlers.ts';

test('runs the original handler first, and skips the added one if the default is prevented', () => {
  const ran: string[] = [];
  const event = { defaultPrevented: false };
  const added = () => ran.push('added');
  composeHandlers(undefined, added)(event);
  composeHandlers(() => ran.push('own'), added)(event);
  composeHandlers((received: { defaultPrevented: boolean }) => {
    received.defaultPrevented = true;
  }, added)(event);
  expect(ran).toEqual(['added', 'own', 'added']);
});
