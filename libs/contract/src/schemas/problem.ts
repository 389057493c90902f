import { z } from 'zod';

import { ERROR_CODES, ERROR_MAPPINGS, SwarmError, type ErrorCode } from '@skep/kernel';

/** An invalid field. Errors in a Compose file add a line and column (1-based). */
export const FieldProblem = z.strictObject({
  path: z.string(),
  code: z.string(),
  message: z.string(),
  line: z.int().positive().optional(),
  column: z.int().positive().optional(),
});
export type FieldProblem = z.infer<typeof FieldProblem>;

/**
 * The body of every error response, `application/problem+json` (RFC 9457). `code` is stable, and `detail` is for users.
 */
export const Problem = z.object({
  type: z.string(),
  title: z.string(),
  status: z.int(),
  detail: z.string(),
  code: z.enum(ERROR_CODES),
  /** The request path. */
  instance: z.string().optional(),
  requestId: z.string(),
  errors: z.array(FieldProblem).optional(),
  /** Machine-readable details. */
  details: z.record(z.string(), z.unknown()).optional(),
  /** The applied log index of the responding manager. */
  rev: z.int().optional(),
});
export type Problem = z.infer<typeof Problem>;

/** A problem document as a client reads it: a newer manager can add error codes and keys. */
const ReceivedProblem = Problem.extend({
  code: z.string(),
  errors: z.array(z.object(FieldProblem.shape)).optional(),
});

export const PROBLEM_MEDIA_TYPE = 'application/problem+json';

/**
 * Converts an error to a problem document. The `details.diagnostics` of a Compose error become `errors` with positions.
 */
export function toProblem(
  error: SwarmError,
  context: { readonly requestId: string; readonly instance?: string; readonly rev?: number },
): Problem {
  const mapping = ERROR_MAPPINGS[error.code];
  const { diagnostics, ...details } = error.details;
  const positions = z.array(FieldProblem).safeParse(diagnostics);
  const errors: readonly FieldProblem[] = positions.success ? positions.data : error.fields;
  return {
    type: `urn:skep:problem:${error.code}`,
    title: mapping.title,
    status: mapping.httpStatus,
    detail: error.message,
    code: error.code,
    requestId: context.requestId,
    ...(context.instance === undefined ? {} : { instance: context.instance }),
    ...(errors.length === 0 ? {} : { errors: [...errors] }),
    ...(Object.keys(details).length === 0 ? {} : { details }),
    ...(context.rev === undefined ? {} : { rev: context.rev }),
  };
}

/**
 * Converts an error response to a SwarmError. The code is derived from the status if it is unknown, or if the body is
 * not a problem document, as from a proxy.
 */
export function fromProblem(status: number, body: unknown): SwarmError {
  const parsed = ReceivedProblem.safeParse(body);
  if (!parsed.success) {
    return new SwarmError(
      codeOfStatus(status),
      `the manager returned HTTP ${String(status)} without an error message`,
    );
  }
  const problem = parsed.data;
  const errors = problem.errors ?? [];
  const hasPositions = errors.some((error) => error.line !== undefined);
  const details = {
    ...problem.details,
    requestId: problem.requestId,
    ...(hasPositions ? { diagnostics: errors } : {}),
  };
  const fields = errors.map(({ line: _line, column: _column, ...field }) => field);
  const code = ERROR_CODES.find((known) => known === problem.code) ?? codeOfStatus(status);
  return new SwarmError(code, problem.detail, { fields, details });
}

const CODE_BY_STATUS: Readonly<Record<number, ErrorCode>> = {
  400: 'invalid_argument',
  401: 'unauthenticated',
  403: 'permission_denied',
  404: 'not_found',
  409: 'version_conflict',
  412: 'failed_precondition',
  413: 'too_large',
  429: 'resource_exhausted',
  501: 'unimplemented',
  502: 'unavailable',
  503: 'unavailable',
  504: 'deadline_exceeded',
};

function codeOfStatus(status: number): ErrorCode {
  return CODE_BY_STATUS[status] ?? 'internal';
}
