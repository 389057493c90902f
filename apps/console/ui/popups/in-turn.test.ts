import { expect, test } from 'vitest';

import { inTurn } from './in-turn.ts';

test('runs the original handler first, and skips the added one if the default is prevented', () => {
  const ran: string[] = [];
  const event = { defaultPrevented: false };
  const added = () => ran.push('added');
  inTurn(undefined, added)(event);
  inTurn(() => ran.push('own'), added)(event);
  inTurn((given: { defaultPrevented: boolean }) => {
    given.defaultPrevented = true;
  }, added)(event);
  expect(ran).toEqual(['added', 'own', 'added']);
});
