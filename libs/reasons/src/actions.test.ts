import { expect, test } from 'vitest';

import { describeAction } from './actions.ts';

test.each([
  ['service.scale', 'Scale a service', 'Mettre à l’échelle un service'],
  ['secret.rotate', 'Rotate a secret', 'Renouveler un secret'],
  ['session.create', 'Sign in', 'Se connecter'],
  ['setup', 'Set up the first account', 'Créer le premier compte'],
])('describes %s in English and French', (action, en, fr) => {
  expect(describeAction(action, 'en')).toBe(en);
  expect(describeAction(action, 'fr')).toBe(fr);
});

test.each(['moon.create', 'service.charm', '', 'constructor.create'])(
  'returns undefined for the unknown action "%s"',
  (action) => {
    expect(describeAction(action, 'en')).toBeUndefined();
  },
);
