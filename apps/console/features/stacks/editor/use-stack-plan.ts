'use client';

import { useCallback, useMemo, useState } from 'react';

import type { BodyOf, FieldProblem, Plan } from '@skep/contract';

import { call } from '../../../api/call.ts';
import { usePlanQuery } from '../../../api/use-plan-query.ts';
import type { QueryResult } from '../../../api/use-request.ts';
import { SOURCE_BYTES_MAX, textOf, usedVariables } from '../../../edit/files/stack-files.ts';
import type { EditorDiagnostic } from '../../../edit/yaml/code-mirror.ts';
import { toProblem } from '../../../ui/status/problem.tsx';
import type { StackDraft } from './stack-draft.ts';
import { useStackFiles, type StackFiles } from './use-stack-files.ts';

const PLAN_DEBOUNCE_MS = 600;
const NONE: readonly never[] = [];

export interface StackPlan {
  readonly query: QueryResult<Plan>;
  /** The plan of the current input. Undefined while it is loading. */
  readonly current: Plan | undefined;
  /** Errors from the plan or from a rejected deploy. */
  readonly blockers: readonly FieldProblem[];
  readonly diagnostics: readonly EditorDiagnostic[];
  readonly isTooLarge: boolean;
  readonly files: StackFiles;
  /** Referenced paths that have no attached file. */
  readonly missing: readonly string[];
  /** The Compose file and those that it references. */
  readonly texts: readonly string[];
  readonly toBody: () => BodyOf<'planStack'>;
  /** Records the errors of a rejected deploy until the text changes. */
  readonly recordError: (error: unknown) => void;
  readonly hasDeployError: boolean;
}

export function toDiagnostics(
  problems: readonly FieldProblem[],
  severity: EditorDiagnostic['severity'],
): readonly EditorDiagnostic[] {
  return problems.flatMap((problem) =>
    problem.line === undefined
      ? []
      : [{ line: problem.line, column: problem.column ?? 1, severity, message: problem.message }],
  );
}

function fieldProblems(error: unknown): readonly FieldProblem[] {
  return error === undefined ? NONE : (toProblem(error).errors ?? NONE);
}

interface PlanOptions {
  readonly isReset: boolean;
  /** Template parameters are missing, so a plan would report errors prematurely. */
  readonly isWaiting: boolean;
}

/** Fetches the plan of a stack draft with its attached files, debounced. */
export function useStackPlan(
  draft: StackDraft,
  onChange: (draft: StackDraft) => void,
  { isReset, isWaiting }: PlanOptions,
): StackPlan {
  const { name, source, variables } = draft;
  const [requested, setRequested] = useState<readonly string[]>(NONE);
  const [deployError, setDeployError] = useState<{
    readonly source: string;
    readonly problems: readonly FieldProblem[];
  }>();
  const files = useStackFiles(draft, onChange, requested);
  const texts = useMemo(() => {
    const composed = Object.entries(files.sent).filter(([path]) => /\.ya?ml$/i.test(path));
    return [source, ...composed.map(([, file]) => textOf(file) ?? '')];
  }, [source, files.sent]);
  const values = { ...usedVariables(texts, files.environment), ...variables };
  const toBody = () => ({
    source,
    variables: values,
    ...(isReset ? { reset: true } : {}),
    // Without `files`, the stack keeps its stored files.
    ...(Object.keys(files.sent).length === 0 ? {} : { files: files.toBody() }),
  });
  const isTooLarge = useMemo(() => new TextEncoder().encode(source).length > SOURCE_BYTES_MAX, [source]);
  const isPlannable = source.trim() !== '' && !isTooLarge && name.trim() !== '' && !isWaiting;
  const query = usePlanQuery<Plan>(
    isPlannable ? JSON.stringify([name, source, values, isReset, files.key]) : undefined,
    (signal) => call('planStack', { params: { stack: name.trim() }, body: toBody(), signal }),
    PLAN_DEBOUNCE_MS,
  );
  const current = query.isLoading ? undefined : query.data;
  const missing = query.data?.missingFiles ?? NONE;
  if (missing.some((path) => !requested.includes(path))) {
    setRequested([...new Set([...requested, ...missing])]);
  }
  const deployProblems = deployError?.source === source ? deployError.problems : NONE;
  const blockers = useMemo(
    () => [...(query.data?.blockers ?? NONE), ...fieldProblems(query.error), ...deployProblems],
    [query.data, query.error, deployProblems],
  );
  const diagnostics = useMemo(
    () => [...toDiagnostics(blockers, 'error'), ...toDiagnostics(query.data?.warnings ?? NONE, 'warning')],
    [blockers, query.data],
  );
  const recordError = useCallback(
    (error: unknown) => {
      setDeployError({ source, problems: fieldProblems(error) });
    },
    [source],
  );
  const hasDeployError = deployProblems.length > 0;
  return {
    query,
    current,
    blockers,
    diagnostics,
    isTooLarge,
    files,
    missing,
    texts,
    toBody,
    recordError,
    hasDeployError,
  };
}
