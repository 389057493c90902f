'use client';

import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import type { PlanAction } from '@skep/contract';

import { call } from '../../api/call.ts';
import { currentData, useQuery } from '../../api/use-request.ts';
import { useLastKnown } from '../../ui/browser/use-last-known.ts';
import { toProblem, useProblemText } from '../../ui/status/problem.tsx';
import { useForbidden } from '../session/blocked.ts';
import { driftedObjects } from './drift.ts';
import type { StackSummary } from './use-stacks.ts';

export type StackDriftState =
  | { readonly status: 'checking' }
  /** `unavailable`: the stack has no Compose file, or the user may not read it. */
  | { readonly status: 'unavailable' | 'failed'; readonly reason: string }
  | { readonly status: 'none' }
  | { readonly status: 'drifted'; readonly objects: readonly PlanAction[] };

/** Checks a stack for drift, by planning a redeploy of its current revision with `reset`. */
export function useStackDrift({ name, stack, services }: StackSummary): StackDriftState {
  const t = useTranslations('stacks');
  const problemText = useProblemText();
  const forbidden = useForbidden('stack.write');
  const revision = stack?.revision;
  const address = `${name} ${String(revision)}`;
  // Key on the specs only, because the rest of a service changes with every step of an update.
  const specs = useMemo(() => JSON.stringify(services.map(({ service }) => service.spec)), [services]);
  const query = useQuery(
    revision === undefined || forbidden !== undefined ? undefined : `${address} ${specs}`,
    (signal) =>
      call('planStack', { params: { stack: name }, body: { revision: revision ?? 0, reset: true }, signal }),
  );
  const plan = useLastKnown(currentData(query), address);
  const unavailable = revision === undefined ? t('noSource') : forbidden;
  if (unavailable !== undefined) {
    return { status: 'unavailable', reason: unavailable };
  }
  const reason = query.error === undefined ? plan?.blockers[0]?.message : problemText(toProblem(query.error));
  if (reason !== undefined) {
    return { status: 'failed', reason };
  }
  if (plan === undefined) {
    return { status: 'checking' };
  }
  const objects = driftedObjects(plan);
  return objects.length === 0 ? { status: 'none' } : { status: 'drifted', objects };
}
