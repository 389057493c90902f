import { expect, test } from 'vitest';

import { currentOffer, offerUndo } from './offer.ts';

test('repeating a change creates a new offer', () => {
  const offer = { name: 'web', change: { kind: 'scale', id: 'web', before: 2, after: 3 } } as const;
  offerUndo(offer);
  const first = currentOffer();
  offerUndo(offer);
  expect(currentOffer()).toMatchObject(offer);
  expect(currentOffer()?.number).not.toBe(first?.number);
  offerUndo(undefined);
  expect(currentOffer()).toBeUndefined();
});
