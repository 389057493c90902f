import { randomUUID } from 'node:crypto';
import type { ServerResponse } from 'node:http';

import { PROBLEM_MEDIA_TYPE, toProblem } from '@skep/contract';
import { ERROR_MAPPINGS, SwarmError, errorMessage, type ErrorCode } from '@skep/kernel';

/** Sends an RFC 9457 problem response. */
export function sendProblem(response: ServerResponse, code: ErrorCode, detail: string): void {
  sendError(response, new SwarmError(code, detail));
}

/** Sends an error as a problem response. Errors other than SwarmError become `internal`. */
export function sendError(response: ServerResponse, error: unknown): void {
  const swarmError =
    error instanceof SwarmError ? error : new SwarmError('internal', errorMessage(error), { cause: error });
  const problem = toProblem(swarmError, { requestId: randomUUID(), instance: response.req.url ?? '' });
  response.writeHead(ERROR_MAPPINGS[swarmError.code].httpStatus, { 'content-type': PROBLEM_MEDIA_TYPE });
  response.end(JSON.stringify(problem));
}
