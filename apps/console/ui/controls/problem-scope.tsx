'use client';

import { createContext, useContext, useLayoutEffect, useMemo, useState, type ReactNode } from 'react';

import { ApiError } from '../../api/http.ts';
import { LazyBoundary, lazyNamed } from '../browser/lazy.tsx';
import { placeProblem, type FormField } from './field-problems.ts';

const RemedyLinks = lazyNamed(async () => (await import('./remedy-links.tsx')).RemedyLinks);

/** What error messages need from the layers above. The default serves the pages before sign-in. */
export const ClusterContext = createContext({
  withNames: (text: string) => text,
  withUnit: (_path: string, digits: string) => digits,
  hasQuorum: (): boolean => false,
});

/** Shows a manager's message with names instead of IDs, and with links instead of CLI commands. */
export function ServerText({ text }: { readonly text: string }) {
  const named = useContext(ClusterContext).withNames(text);
  return (
    <LazyBoundary fallback={named}>
      {/swarm | --/.test(named) ? <RemedyLinks text={named} /> : named}
    </LazyBoundary>
  );
}

interface Scope extends ReturnType<typeof placeProblem> {
  readonly error: unknown;
  readonly setFields: (update: (fields: readonly FormField[]) => readonly FormField[]) => void;
}

export const ScopeContext = createContext<Scope | undefined>(undefined);

/** Shows a request's error at the fields inside it. An `InlineProblem` inside it shows only what is left. */
export function ProblemScope({ error, children }: { readonly error: unknown; readonly children: ReactNode }) {
  const [fields, setFields] = useState<readonly FormField[]>([]);
  const { withUnit } = useContext(ClusterContext);
  const scope = useMemo(
    () =>
      error instanceof ApiError
        ? { error, setFields, ...placeProblem(error.problem, error.sent, fields, withUnit) }
        : undefined,
    [error, fields, withUnit],
  );
  return <ScopeContext value={scope}>{children}</ScopeContext>;
}

/** Returns the error of a field in a {@link ProblemScope}, until its value changes. */
export function useFieldProblem(field: FormField, isEnabled: boolean): string | undefined {
  const { error, setFields, byField } = useContext(ScopeContext) ?? {};
  const [rejected, setRejected] = useState({ error, field });
  if (rejected.error !== error) {
    setRejected({ error, field });
  }
  useLayoutEffect(() => {
    setFields?.((all) => (isEnabled ? [...all, rejected.field] : all));
    return () => setFields?.((all) => all.filter((each) => each !== rejected.field));
  }, [setFields, rejected, isEnabled]);
  return rejected.field.value === field.value ? byField?.get(field.id) : undefined;
}
