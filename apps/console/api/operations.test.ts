import { expect, test, vi } from 'vitest';

import { API_PREFIX, ENDPOINTS, type Operation } from '@skep/contract';

import { endpointTable } from '../tools/endpoint-table.ts';
import { endpointOf } from './operations.ts';

test.each(Object.entries(ENDPOINTS))(
  '%s has the method and path of the contract',
  (name, { method, path }) => {
    vi.stubEnv('CONSOLE_ENDPOINTS', endpointTable());
    expect(endpointOf(name as Operation)).toEqual([method, path]);
    vi.unstubAllEnvs();
  },
);

test('the prefix is that of the contract', () => {
  expect(API_PREFIX).toBe('/api/v1');
});
