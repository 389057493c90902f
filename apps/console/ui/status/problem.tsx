'use client';

import { useTranslations } from 'use-intl';

import { ApiError, type Problem } from '../../api/http.ts';
import { StateGlyph } from './state-glyph.tsx';

export function toProblem(error: unknown): Problem {
  if (error instanceof ApiError) {
    return error.problem;
  }
  return {
    title: 'Error',
    status: 0,
    code: 'internal',
    detail: error instanceof Error ? error.message : String(error),
  };
}

/** Returns the field errors of an API error by top-level field. */
export function errorsByField(error: unknown): Readonly<Record<string, string>> {
  const fields = error === undefined ? [] : (toProblem(error).errors ?? []);
  return Object.fromEntries(fields.map(({ path, message }) => [path.split(/[.[]/)[0] ?? '', message]));
}

/** Codes for which the manager's detail is shown, because it names the field, the reason and the remedy. */
const DETAIL_CODES = new Set([
  'invalid_argument',
  'name_conflict',
  'already_exists',
  'failed_precondition',
  'resource_exhausted',
  'unimplemented',
]);

/** Returns a function that formats an error. It translates the code unless the manager's detail is more specific. */
export function useProblemText(): (problem: Problem) => string {
  const t = useTranslations('problems');
  return (problem) => {
    const { code, detail } = problem;
    if (detail !== undefined && (DETAIL_CODES.has(code) || !t.has(code as 'internal'))) {
      return detail;
    }
    return t.has(code as 'internal') ? t(code as 'internal') : (detail ?? problem.title);
  };
}

/** Returns `messages` for a request that names several objects, where the general message would not say which is missing. */
export function notFoundDetail(error: unknown): Record<string, string> {
  const { detail } = toProblem(error);
  return detail === undefined ? {} : { not_found: detail };
}

interface InlineProblemProps {
  readonly error: unknown;
  /** The class of a wrapper for spacing, which is absent without an error. */
  readonly padding?: string;
  /** Messages by code that override the general ones. */
  readonly messages?: Readonly<Record<string, string>>;
}

/** Shows a request's error next to the control that sent it. */
export function InlineProblem({ error, padding, messages = {} }: InlineProblemProps) {
  const text = useProblemText();
  if (error === undefined) {
    return null;
  }
  const problem = toProblem(error);
  const summary = messages[problem.code] ?? text(problem);
  // The summary of a single field error is that error.
  const fields = (problem.errors ?? []).filter(
    ({ path, message }) => summary !== message && summary !== `${path}: ${message}`,
  );
  const alert = (
    <div role="alert" className="tinted tone-bad flex gap-2 rounded-sm border px-3 py-2">
      <StateGlyph glyph="failed" family="bad" className="mt-1" />
      <div className="min-w-0 break-words">
        <p>{summary}</p>
        {fields.length === 0 ? null : (
          <ul className="mt-1 space-y-0.5 text-xs">
            {fields.map((field) => (
              <li key={`${field.path} ${field.message}`}>
                <code>{field.path}</code> {field.message}
              </li>
            ))}
          </ul>
        )}
      </div>
    </div>
  );
  return padding === undefined ? alert : <div className={padding}>{alert}</div>;
}
