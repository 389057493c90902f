import { expect, test } from 'vitest';

import { API_PREFIX, ENDPOINTS, type Operation } from '@skep/contract';

import { endpointOf } from './operations.ts';

test.each(Object.entries(ENDPOINTS))(
  '%s has the method and path of the contract',
  (name, { method, path }) => {
    expect(endpointOf(name as Operation)).toEqual([method, path]);
  },
);

test("the contract's API prefix is /api/v1", () => {
  expect(API_PREFIX).toBe('/api/v1');
});
