import { expect, test } from 'vitest';

import { inTurn } from './in-turn.ts';

test('the own handler of a control runs first, and may keep the added one from running', () => {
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
