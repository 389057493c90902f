'use client';

import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { byNewestDeployment, selectCurrentDeployment } from '@skep/model/current-deployment';
import { principalName, type ViewState } from '@skep/reasons';

import { useRows } from '../../live/live.tsx';
import type { DeploymentRow, StackRow } from '../../live/rows.ts';
import type { SummarisedService } from '../../live/summaries.ts';
import { routes } from '../../navigation/routes.ts';
import { RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';

const STYLES: Readonly<Record<DeploymentRow['state'], Omit<ViewState, 'label'>>> = {
  inProgress: { family: 'go', glyph: 'updating' },
  live: { family: 'ok', glyph: 'running' },
  failed: { family: 'bad', glyph: 'failed' },
  rolledBack: { family: 'warn', glyph: 'rolled-back' },
  superseded: { family: 'off', glyph: 'stopped' },
};

/** Returns the display state of the result of a deployment. */
export function outcomeState(state: DeploymentRow['state']): ViewState {
  return { ...STYLES[state], label: `deployment.${state}` };
}

type DeploymentLookup = (
  stack: StackRow | undefined,
  services: readonly SummarisedService[],
) => DeploymentRow | undefined;

/** Returns a function that finds the deployment that describes a stack now, as `swarm stack ls` shows it. */
export function useCurrentDeployment(): DeploymentLookup {
  const rows = useRows('deployments');
  return useMemo(() => {
    const byTarget = Map.groupBy(rows.toSorted(byNewestDeployment), ({ kind, name }) => `${kind} ${name}`);
    return (stack, services) =>
      selectCurrentDeployment({
        ofStack: byTarget.get(`stack ${stack?.name ?? services[0]?.summary.stack ?? ''}`) ?? [],
        ofServices: services.flatMap(
          ({ service }) => byTarget.get(`service ${service.spec.name}`)?.[0] ?? [],
        ),
        hasGitError: stack?.git?.error !== undefined,
        isTracked: ({ isTracked }) => isTracked,
      });
  }, [rows]);
}

/** Shows the result of a deployment, as a link to it in the timeline of its application, with its time and author. */
export function DeploymentLine({ deployment }: { readonly deployment: DeploymentRow }) {
  const t = useTranslations('stacks');
  const { id, name, stack, state, createdAtMs, by, commit } = deployment;
  const query = { name: stack ?? name, tab: 'deployments', deployment: id };
  return (
    <span className="flex min-w-0 items-center gap-2">
      <EntityLink
        href={stack === undefined ? routes.service(query) : routes.stack(query)}
        className="no-underline"
      >
        <StateBadge state={outcomeState(state)} />
      </EntityLink>
      <span className="truncate text-xs text-muted">
        <RelTime atMs={createdAtMs} />{' '}
        {commit === undefined ? t('by', { name: principalName(by) }) : `· ${commit.subject}`}
      </span>
    </span>
  );
}
