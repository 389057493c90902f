import { Catch, HttpException, Inject, type ArgumentsHost, type ExceptionFilter } from '@nestjs/common';
import type { Request, Response } from 'express';
import type { Logger } from 'pino';

import { PROBLEM_MEDIA_TYPE, toProblem } from '@skep/contract';
import { isErrno } from '@skep/io/fs';
import { InvariantError, SwarmError, errorMessage, isSwarmError } from '@skep/kernel';

import { LOGGER } from '../core/tokens.ts';
import { abortedBody } from './body.ts';
import { RelayedError } from './relayed-error.ts';
import { contextOf } from './request-context.ts';
import { unknownRoute } from './unknown-route.ts';

/**
 * Converts every exception to `application/problem+json`. Unknown errors are logged in full and reported as `internal`.
 */
@Catch()
export class ProblemFilter implements ExceptionFilter {
  constructor(@Inject(LOGGER) private readonly logger: Logger) {}

  catch(thrown: unknown, host: ArgumentsHost): void {
    const http = host.switchToHttp();
    if (thrown instanceof RelayedError) {
      relay(http.getResponse<Response>(), thrown);
      return;
    }
    sendProblem(http.getRequest<Request>(), http.getResponse<Response>(), { thrown, logger: this.logger });
  }
}

/** Sends the leader's error response unchanged. */
function relay(response: Response, { response: relayed }: RelayedError): void {
  for (const name of ['content-type', 'retry-after', 'set-cookie']) {
    const value = relayed.headers[name];
    if (value !== undefined) {
      response.setHeader(name, value);
    }
  }
  response.status(relayed.status).send(Buffer.from(relayed.body));
}

export function sendProblem(
  request: Request,
  response: Response,
  failure: { readonly thrown: unknown; readonly logger: Logger },
): void {
  const context = contextOf(request);
  const { requestId } = context;
  const isAborted = failure.thrown === request.errored && isErrno(failure.thrown, 'ECONNRESET');
  const error = isAborted ? abortedBody() : toSwarmError(failure.thrown);
  context.problem = error.code;
  if (error.code === 'internal' || error.code === 'data_loss') {
    failure.logger.error({ requestId, path: request.path, err: failure.thrown }, 'request failed');
  }
  if (response.headersSent) {
    response.destroy();
    return;
  }
  const problem = toProblem(error, { requestId, instance: request.path });
  if (error.code === 'resource_exhausted' && typeof error.details['retryAfterSeconds'] === 'number') {
    response.setHeader('retry-after', String(error.details['retryAfterSeconds']));
  }
  response.setHeader('cache-control', 'no-store');
  response.status(problem.status).type(PROBLEM_MEDIA_TYPE).send(JSON.stringify(problem));
}

/** Converts a thrown value to a SwarmError. The message of an unknown error goes only to the log. */
export function toSwarmError(thrown: unknown): SwarmError {
  if (isSwarmError(thrown)) {
    return thrown;
  }
  if (thrown instanceof InvariantError) {
    return new SwarmError(
      'internal',
      'the manager detected an inconsistent state; see the manager log for details',
    );
  }
  if (thrown instanceof HttpException) {
    return fromHttpException(thrown);
  }
  return new SwarmError('internal', 'internal error; see the manager log for details', {
    cause: thrown,
  });
}

function fromHttpException(exception: HttpException): SwarmError {
  const status = exception.getStatus();
  if (status === 404) {
    return unknownRoute();
  }
  return new SwarmError(status >= 500 ? 'internal' : 'invalid_argument', errorMessage(exception));
}
