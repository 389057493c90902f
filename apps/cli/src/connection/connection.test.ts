import { expect, test } from 'vitest';

import { toProblem } from '@skep/contract';
import { ERROR_CODES, ERROR_MAPPINGS, SwarmError } from '@skep/kernel';

import { parseHostResponse } from './connection.ts';

test.each(ERROR_CODES)('preserves the error code %s of a host response', (code) => {
  const problem = toProblem(new SwarmError(code, 'why'), { requestId: 'r' });
  expect(() => parseHostResponse(ERROR_MAPPINGS[code].httpStatus, JSON.stringify(problem))).toThrow(
    expect.objectContaining({ code, message: 'why' }) as Error,
  );
});

test.each([
  [401, 'unauthenticated'],
  [404, 'not_found'],
  [418, 'failed_precondition'],
])("maps the engine's status %i to %s", (status, code) => {
  expect(() => parseHostResponse(status, '{"message":"why"}')).toThrow(
    expect.objectContaining({ code, message: 'why' }) as Error,
  );
});
