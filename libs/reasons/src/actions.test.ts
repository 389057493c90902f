import { expect, test } from 'vitest';

import { tellAction } from './actions.ts';

test.each([
  ['service.scale', 'Scale a service', 'Mettre à l’échelle un service'],
  ['secret.rotate', 'Rotate a secret', 'Renouveler un secret'],
  ['session.create', 'Sign in', 'Se connecter'],
  ['setup', 'Set up the first account', 'Créer le premier compte'],
])('%s is told in words', (action, en, fr) => {
  expect(tellAction(action, 'en')).toBe(en);
  expect(tellAction(action, 'fr')).toBe(fr);
});

test.each(['moon.create', 'service.charm', '', 'constructor.create'])('"%s" has none', (action) => {
  expect(tellAction(action, 'en')).toBeUndefined();
});
