import type { Request } from 'express';
import type { z } from 'zod';

import type { Endpoint } from '@skep/contract';
import { SwarmError, type FieldError } from '@skep/kernel';
import { PLAIN_LIMITS } from '@skep/model';

/** Maximum number of field errors reported for one request. */
const FIELD_ERRORS_MAX = 100;
/** Unknown keys are truncated to this length in errors. */
const KEY_CHARS_MAX = 100;

/** With `reportInput` an issue shows whether the value was missing. */
const PARSE_OPTIONS = { ...PLAIN_LIMITS, reportInput: true };

/**
 * Validates a request against its endpoint. Errors name the path of every invalid field and unknown key. `If-Match:
 * "<version>"` sets the query's `version` if the operation has one.
 * @throws SwarmError `invalid_argument`.
 */
export function validate(endpoint: Endpoint, request: Request): Record<'params' | 'query' | 'body', unknown> {
  const query = withoutProject(endpoint, withIfMatch(endpoint, request));
  const parts = [
    ['params', endpoint.params.safeParse(request.params, PARSE_OPTIONS)],
    ['query', endpoint.query.safeParse(query, PARSE_OPTIONS)],
    ['body', endpoint.body.safeParse(request.body, PARSE_OPTIONS)],
  ] as const;
  const errors = parts.flatMap(([part, result]) =>
    result.success ? [] : toFieldErrors(result.error, part === 'body' ? '' : part),
  );
  if (errors.length > 0) {
    throw invalid(errors, request.body === undefined && !parts[2][1].success);
  }
  const [params, parsedQuery, body] = parts.map(([, result]) => result.data);
  return { params, query: parsedQuery, body };
}

/** Validates one value, such as the result of a merge patch. @throws SwarmError `invalid_argument`. */
export function validateValue<S extends z.ZodType>(schema: S, value: unknown): z.output<S> {
  const result = schema.safeParse(value, PARSE_OPTIONS);
  if (!result.success) {
    throw invalid(toFieldErrors(result.error, ''), false);
  }
  return result.data;
}

function invalid(errors: readonly FieldError[], isBodyMissing: boolean): SwarmError {
  if (isBodyMissing) {
    return new SwarmError('invalid_argument', 'the request needs a JSON body', { fields: errors });
  }
  const [first] = errors;
  const others =
    errors.length > FIELD_ERRORS_MAX ? `at least ${String(FIELD_ERRORS_MAX)}` : String(errors.length - 1);
  const more = errors.length > 1 ? ` (and ${others} more)` : '';
  const where = first === undefined || first.path === '' ? '' : `${first.path}: `;
  return new SwarmError('invalid_argument', `${where}${first?.message ?? 'invalid'}${more}`, {
    fields: errors.slice(0, FIELD_ERRORS_MAX),
  });
}

/** Every endpoint accepts the parameter `project`, which selects the scope of the request. */
function withoutProject(endpoint: Endpoint, query: Request['query']): unknown {
  const { project: _project, ...rest } = query;
  return 'shape' in endpoint.query && 'project' in (endpoint.query.shape as object) ? query : rest;
}

function withIfMatch(endpoint: Endpoint, request: Request): Request['query'] {
  const header = request.headers['if-match'];
  const hasVersion = 'shape' in endpoint.query && 'version' in (endpoint.query.shape as object);
  if (typeof header !== 'string' || !hasVersion) {
    return request.query;
  }
  return { version: header.replace(/^(?:W\/)?"(.*)"$/, '$1'), ...request.query };
}

/** Converts Zod issues to field errors: the closest branch of a union, and one error per unknown key. */
function toFieldErrors(error: z.ZodError, root: string): FieldError[] {
  const errors: FieldError[] = [];
  for (const issue of error.issues) {
    for (const fieldError of issueErrors(issue, root === '' ? [] : [root])) {
      errors.push(fieldError);
      if (errors.length > FIELD_ERRORS_MAX) {
        return errors;
      }
    }
  }
  return errors;
}

function* issueErrors(issue: z.core.$ZodIssue, before: readonly PropertyKey[]): Generator<FieldError> {
  const path = [...before, ...issue.path];
  if (issue.code === 'unrecognized_keys') {
    for (const key of issue.keys) {
      const name = key.slice(0, KEY_CHARS_MAX);
      yield { path: formatPath([...path, name]), code: 'unknown_key', message: `unknown key "${name}"` };
    }
    return;
  }
  const closest = issue.code === 'invalid_union' ? closestBranch(issue.errors) : [];
  if (closest.length > 0) {
    for (const inner of closest) {
      yield* issueErrors(inner, path);
    }
    return;
  }
  const isMissing = issue.code === 'invalid_type' && issue.input === undefined;
  yield {
    path: formatPath(path),
    code: isMissing ? 'required' : issue.code,
    message: isMissing ? 'is required' : lowerFirst(issue.message),
  };
}

/** Returns the issues of the union branch that matched deepest, or none if no branch matched at all. */
function closestBranch(branches: readonly (readonly z.core.$ZodIssue[])[]): readonly z.core.$ZodIssue[] {
  let closest: readonly z.core.$ZodIssue[] = [];
  let deepest = 0;
  for (const issues of branches) {
    const depth = issues.reduce((most, { path }) => Math.max(most, path.length), 0);
    if (depth > deepest) {
      closest = issues;
      deepest = depth;
    }
  }
  return closest;
}

function lowerFirst(text: string): string {
  return /^[A-Z][a-z]/.test(text) ? text.charAt(0).toLowerCase() + text.slice(1) : text;
}

/** `spec.ports[0].target`. */
function formatPath(path: readonly PropertyKey[]): string {
  return path.reduce<string>((text, step) => {
    if (typeof step === 'number') {
      return `${text}[${String(step)}]`;
    }
    return text === '' ? String(step) : `${text}.${String(step)}`;
  }, '');
}
