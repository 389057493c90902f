import { expect, test } from 'vitest';

import { isSameSecret } from '../access/credential.ts';
import { proofOf } from './webhook-signature.ts';

test('extracts a signature or a token from the headers', () => {
  const hex = 'ab'.repeat(32);
  expect(proofOf({ 'x-hub-signature-256': `sha256=${hex}`, 'x-hub-signature': 'sha1=00' })).toMatchObject({
    hex,
  });
  expect(proofOf({ 'x-gitea-signature': hex })).toMatchObject({ hex });
  expect(proofOf({ 'x-gitlab-token': 's' })).toMatchObject({ text: 's' });
  expect(proofOf({ authorization: 'Bearer s' })).toMatchObject({ text: 's' });
  expect(proofOf({ 'x-hub-signature': `sha1=${hex.slice(24)}`, authorization: 'Basic s' })).toBeUndefined();
  expect([isSameSecret('a', 'a'), isSameSecret('a', 'b'), isSameSecret('', 'a')]).toEqual([
    true,
    false,
    false,
  ]);
});
