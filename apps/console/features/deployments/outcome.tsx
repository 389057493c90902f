'use client';

import { useMemo } from 'react';

import { byNewestDeployment, selectCurrentDeployment } from '@skep/model/current-deployment';
import type { ViewState } from '@skep/reasons';

import { useRows } from '../../live/live.tsx';
import type { DeploymentRow, StackRow } from '../../live/rows.ts';
import type { SummarisedService } from '../../live/summaries.ts';
import { routes } from '../../navigation/routes.ts';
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

/** Shows the result of a deployment, as a link to it in the timeline of its stack. */
export function OutcomeLink({
  deployment: { id, stack = '', state },
}: {
  readonly deployment: DeploymentRow;
}) {
  return (
    <EntityLink href={routes.stack({ name: stack, tab: 'deployments', deployment: id })}>
      <StateBadge state={outcomeState(state)} />
    </EntityLink>
  );
}
