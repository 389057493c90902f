'use client';

import { useMemo } from 'react';

import type { ViewState } from '@skep/reasons';

import { useRows } from '../../live/live.tsx';
import type { DeploymentRow } from '../../live/rows.ts';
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

/** Returns the latest deployment of each stack or of one of its services, by stack name. */
export function useLatestDeployments(): ReadonlyMap<string | undefined, DeploymentRow> {
  const rows = useRows('deployments');
  return useMemo(
    () => new Map(rows.toSorted((a, b) => a.sequence - b.sequence).map((row) => [row.stack, row])),
    [rows],
  );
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
