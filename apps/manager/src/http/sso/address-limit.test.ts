import { expect, test } from 'vitest';

import { AddressLimit } from './address-limit.ts';

test('counts one IPv6 network as one sender, and says when to retry', () => {
  const limit = new AddressLimit(2, 'attempts');
  limit.count('2001:db8::1', 0);
  limit.count('2001:db8::2', 0);
  limit.count('2001:db8:1::1', 0);
  expect(() => limit.count('2001:db8::3', 15_000)).toThrow(
    expect.objectContaining({ code: 'resource_exhausted', details: { retryAfterSeconds: 45 } }),
  );
  limit.count('2001:db8::3', 60_000);
});
