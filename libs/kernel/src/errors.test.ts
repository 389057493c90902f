import { describe, expect, test } from 'vitest';

import {
  ERROR_CODES,
  ERROR_MAPPINGS,
  SwarmError,
  fromErrorRecord,
  isSwarmError,
  toErrorRecord,
} from './errors.ts';

describe('error mappings', () => {
  test.each(ERROR_CODES)('%s maps to error statuses, a non-zero exit code and a title', (code) => {
    const mapping = ERROR_MAPPINGS[code];
    expect(mapping.httpStatus).toBeGreaterThanOrEqual(400);
    expect(mapping.dockerStatus).toBeGreaterThanOrEqual(400);
    expect(mapping.exitCode).toBeGreaterThan(0);
    expect(mapping.title).not.toBe('');
  });
});

describe('error records', () => {
  test('a SwarmError survives a round trip', () => {
    const error = new SwarmError('invalid_argument', 'replicas must be 0 or more', {
      fields: [{ path: 'mode.replicas', code: 'too_small', message: 'must be 0 or more' }],
      details: { given: -1 },
    });
    const decoded = fromErrorRecord(toErrorRecord(error));
    expect(decoded).toMatchObject({
      code: error.code,
      message: error.message,
      fields: error.fields,
      details: error.details,
    });
  });

  test('any other error becomes internal', () => {
    expect(toErrorRecord(new TypeError('x is not a function'))).toEqual({
      code: 'internal',
      message: 'x is not a function',
      temporary: false,
    });
  });

  test('isSwarmError matches by code', () => {
    const error = new SwarmError('not_found', 'service x not found');
    expect(isSwarmError(error, 'not_found')).toBe(true);
    expect(isSwarmError(error, 'internal')).toBe(false);
    expect(isSwarmError(new Error('x'))).toBe(false);
  });
});
