'use client';

import { useContext } from 'react';
import { useTranslations } from 'use-intl';

import { ApiError, type Problem } from '../../api/http.ts';
import { ClusterContext, ScopeContext, ServerText } from '../controls/problem-scope.tsx';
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

/** The ID of the object that a request path addresses. */
const ADDRESSED_ID = /(?<=\/(?:services|nodes|networks|secrets|configs)\/)[\da-z]{25}\b|\b[\da-z]{25}$/;

/** Returns a function that formats an error. It translates the code unless the manager's detail is more specific. */
export function useProblemText(): (problem: Problem) => string {
  const t = useTranslations('problems');
  const { withNames, hasQuorum } = useContext(ClusterContext);
  return ({ code, title, detail = '', instance = '' }) => {
    const id = ADDRESSED_ID.exec(instance)?.[0];
    const isSpecific =
      code === 'too_large' ||
      (code === 'not_found' && (id === undefined || withNames(id) !== id)) ||
      (code === 'unavailable' && hasQuorum());
    const key = code as 'internal';
    return t.has(key) && (detail === '' || !isSpecific) ? t(key) : withNames(detail) || title;
  };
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
  const scope = useContext(ScopeContext);
  const placed = scope?.error === error ? scope : undefined;
  if (error === undefined || (placed !== undefined && placed.rest === undefined)) {
    return null;
  }
  const problem = toProblem(error);
  const summary = messages[problem.code] ?? text(problem);
  // The summary of a single field error is that error.
  const fields = (placed?.rest ?? problem.errors ?? []).filter(({ message }) => !summary.endsWith(message));
  const alert = (
    <div role="alert" className="tinted tone-bad flex gap-2 rounded-sm border px-3 py-2">
      <StateGlyph glyph="failed" family="bad" className="mt-1" />
      <div className="min-w-0 break-words">
        <p>
          <ServerText text={summary} />
        </p>
        {fields.length === 0 ? null : (
          <ul className="mt-1 space-y-0.5 text-xs">
            {fields.map((field) => (
              <li key={`${field.path} ${field.message}`}>
                <code>{field.path}</code> <ServerText text={field.message} />
              </li>
            ))}
          </ul>
        )}
      </div>
    </div>
  );
  return padding === undefined ? alert : <div className={padding}>{alert}</div>;
}
