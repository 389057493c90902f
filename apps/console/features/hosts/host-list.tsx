'use client';

import type { ComponentProps } from 'react';
import { useTranslations } from 'use-intl';

import type { MissingNode } from '@skep/contract';

import type { PollingResult } from '../../api/use-polling.ts';
import { MissingBanner, type MissingProps } from '../../components/cluster/missing-nodes.tsx';
import { Pending } from '../../ui/layout/states.tsx';
import { ListScreen } from '../../ui/lists/list-screen.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';

/** Host resources are polled, because the live stream does not report their changes. */
export const POLL_INTERVAL_MS = 10_000;

/** {@link MissingBanner} with page padding. */
export function MissingNodes({ missing }: MissingProps) {
  return missing.length === 0 ? null : (
    <div className="px-4 pb-3 sm:px-6">
      <MissingBanner missing={missing} />
    </div>
  );
}

interface HostListProps extends Omit<ComponentProps<typeof ListScreen>, 'isLoaded' | 'note'> {
  readonly query: PollingResult<{
    readonly missing: readonly MissingNode[];
    readonly next?: string | undefined;
  }>;
  /** Error title shown if the request fails. */
  readonly errorTitle: string;
}

/** Shows a list of host resources, and names the nodes that did not respond. */
export function HostList({ query, errorTitle, empty, ...screen }: HostListProps) {
  const t = useTranslations('hosts');
  const { data, error } = query;
  if (data === undefined) {
    return <Pending query={query} errorTitle={errorTitle} />;
  }
  return (
    <>
      <InlineProblem error={error} padding="px-4 pb-3 sm:px-6" />
      <MissingNodes missing={data.missing} />
      <ListScreen
        {...screen}
        // A node that did not respond can still have some.
        empty={
          data.missing.length === 0 ? empty : <p className="px-4 text-muted sm:px-6">{t('noneOnOthers')}</p>
        }
        note={
          data.next === undefined ? null : (
            <p className="px-4 pb-3 text-muted sm:px-6">{t('truncated', { count: screen.list.total })}</p>
          )
        }
      />
    </>
  );
}
