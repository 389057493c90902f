'use client';

import { useRouter } from 'next/navigation';
import { useCallback, useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { principalName, stackState } from '@skep/reasons';

import { findingNote } from '../../components/cluster/findings.tsx';
import { OnDemand } from '../../components/cluster/service-cells.tsx';
import { stateFilterValues } from '../../components/cluster/state-filter.ts';
import { SEVERITY_STATES, withHealth, type HealthState, type SubjectHealth } from '../../live/health.ts';
import { useIsLoaded, useRows, useSummaries } from '../../live/live.tsx';
import { isAsleep, type DeploymentRow, type StackRow } from '../../live/rows.ts';
import type { SummarisedService } from '../../live/summaries.ts';
import { useHealth } from '../../live/use-health.ts';
import { routes } from '../../navigation/routes.ts';
import { RelTime } from '../../ui/format/quantity.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { EntityLink, Page } from '../../ui/layout/page.tsx';
import { Empty } from '../../ui/layout/states.tsx';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { ListScreen } from '../../ui/lists/list-screen.tsx';
import { useFiltered } from '../../ui/lists/use-filtered.ts';
import { SlotBar } from '../../ui/status/slot-bar.tsx';
import { StateBadge, useStateLabel } from '../../ui/status/state-badge.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { DeployMenu } from '../deploy/deploy-menu.tsx';
import { OutcomeLink, useCurrentDeployment } from '../deployments/outcome.tsx';

export interface StackSummary {
  readonly name: string;
  /** Undefined for a stack that exists only as service labels, because it was deployed object by object. */
  readonly stack: StackRow | undefined;
  readonly services: readonly SummarisedService[];
  readonly state: HealthState;
  readonly health: SubjectHealth;
  /** The current deployment of the stack or of one of its services. */
  readonly deployment: DeploymentRow | undefined;
}

/** Keyed by a stack's first service, or by its row if it has none. */
const cache = new WeakMap<SummarisedService | StackRow, StackSummary>();

/** Returns the cached summary while the stack and its services are unchanged, so that its row does not re-render. */
function summaryOf(parts: Omit<StackSummary, 'state'>): StackSummary {
  const { stack, services, deployment, health } = parts;
  const key = services[0] ?? stack;
  const last = key === undefined ? undefined : cache.get(key);
  const isSame =
    last?.stack === stack &&
    last?.deployment === deployment &&
    last?.health === health &&
    last.services.length === services.length &&
    last.services.every((service, at) => service === services[at]);
  if (last !== undefined && isSame) {
    return last;
  }
  const observed = stackState(services.map(({ summary }) => summary.state));
  const row = {
    ...parts,
    state: withHealth(observed.family === 'wait' ? SEVERITY_STATES.unknown : observed, health),
  };
  if (key !== undefined) {
    cache.set(key, row);
  }
  return row;
}

/** Returns all stacks sorted by name, including those that exist only as service labels. */
export function useStacks(): readonly StackSummary[] {
  const stacks = useRows('stacks');
  const services = useSummaries();
  const health = useHealth();
  const deploymentOf = useCurrentDeployment();
  return useMemo(() => {
    const byName = new Map(stacks.map((stack) => [stack.name, stack]));
    const byStack = Map.groupBy(services, ({ summary }) => summary.stack);
    const names = new Set([...byName.keys(), ...byStack.keys()].filter((name) => name !== undefined));
    return [...names].sort().map((name) => {
      const stack = byName.get(name);
      const members = byStack.get(name) ?? [];
      return summaryOf({
        name,
        stack,
        services: members,
        deployment: deploymentOf(stack, members),
        health: health.of('stack', name),
      });
    });
  }, [stacks, services, deploymentOf, health]);
}

function barOf(row: StackSummary) {
  return row.services.flatMap(({ summary }) => summary.bar);
}

const FACETS = ['state'];

export function StacksScreen() {
  const t = useTranslations('stacks');
  const router = useRouter();
  const isLoaded = useIsLoaded();
  const all = useStacks();
  const columns = useColumns();
  const label = useStateLabel();
  const fieldsOf = useCallback(
    ({ name, state, services }: StackSummary): FilterFields => ({
      name,
      state: stateFilterValues(state, label(state)),
      service: services.map(({ service }) => service.spec.name),
    }),
    [label],
  );
  const list = useFiltered(all, fieldsOf, FACETS);
  useShortcuts({ n: () => router.push(routes.newStack()) });
  return (
    <Page title={t('title')} actions={<DeployMenu />}>
      <ListScreen
        isLoaded={isLoaded}
        list={list}
        label={t('filter')}
        empty={
          <Empty title={t('empty')} command="swarm stack deploy -c compose.yaml shop" action={<DeployMenu />}>
            {t('emptyText')}
          </Empty>
        }
      >
        <DataTable
          label={t('title')}
          columns={columns}
          rows={list.shown}
          rowKey={(row) => row.name}
          rowHref={(row) => routes.stack({ name: row.name })}
          note={(row) => findingNote(row.state.finding)}
          keys={{ e: (row) => router.push(routes.newStack({ from: row.name })) }}
          card={(row) => (
            <div className="space-y-1">
              <div className="flex items-baseline justify-between gap-3">
                <EntityLink href={routes.stack({ name: row.name })} className="truncate py-1 text-base">
                  {row.name}
                </EntityLink>
                <StateBadge state={row.state} />
              </div>
              <p className="text-xs text-muted">{t('services', { count: row.services.length })}</p>
              {row.deployment === undefined ? null : (
                <p className="flex items-center gap-2 text-xs text-muted">
                  {t('lastDeployment')} <OutcomeLink deployment={row.deployment} />
                </p>
              )}
              {findingNote(row.state.finding)}
            </div>
          )}
        />
      </ListScreen>
    </Page>
  );
}

function useColumns(): readonly Column<StackSummary>[] {
  const t = useTranslations('stacks');
  const s = useTranslations('services');
  return useMemo(
    () => [
      {
        key: 'state',
        header: t('state'),
        width: '168px',
        cell: (row) => <StateBadge state={row.state} />,
        sort: (row) => row.state.family,
      },
      {
        key: 'name',
        header: t('name'),
        cell: (row) => <EntityLink href={routes.stack({ name: row.name })}>{row.name}</EntityLink>,
        sort: (row) => row.name,
      },
      {
        key: 'services',
        header: t('servicesHead'),
        width: '100px',
        align: 'end',
        cell: (row) => row.services.length,
        sort: (row) => row.services.length,
      },
      {
        key: 'tasks',
        header: t('tasks'),
        width: '240px',
        cell: (row) => {
          const healthy = row.services.reduce((sum, { summary }) => sum + summary.healthy, 0);
          const desired = row.services.reduce((sum, { summary }) => sum + summary.desired, 0);
          if (desired === 0 && row.services.some(({ service }) => isAsleep(service))) {
            return <OnDemand />;
          }
          return (
            <span className="flex items-center gap-2">
              <SlotBar
                slots={barOf(row)}
                label={s('tasksOf', { healthy, desired })}
                className="w-40 shrink-0"
              />
              <span aria-hidden="true" className="figures">
                {healthy}
                <span className="text-muted">/{desired}</span>
              </span>
            </span>
          );
        },
      },
      {
        key: 'revision',
        header: t('revision'),
        width: '110px',
        cell: (row) =>
          row.stack === undefined ? (
            <span className="text-muted">{t('noRevision')}</span>
          ) : (
            <code>#{row.stack.revision}</code>
          ),
        sort: (row) => row.stack?.revision ?? 0,
      },
      {
        key: 'outcome',
        header: t('lastDeployment'),
        width: '160px',
        cell: ({ deployment }) => (deployment === undefined ? null : <OutcomeLink deployment={deployment} />),
        sort: ({ deployment }) => deployment?.state ?? '',
      },
      {
        key: 'deployed',
        header: t('deployed'),
        width: '220px',
        hideBelow: 'lg',
        cell: (row) =>
          row.stack === undefined ? null : (
            <span className="text-muted">
              <RelTime atMs={row.stack.updatedAtMs} />{' '}
              {t('by', { name: principalName(row.stack.deployedBy) })}
            </span>
          ),
        sort: (row) => row.stack?.updatedAtMs ?? 0,
      },
    ],
    [t, s],
  );
}
