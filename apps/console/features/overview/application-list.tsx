'use client';

import { ScrollText, Variable } from 'lucide-react';
import { memo, useCallback, useMemo, type ReactNode } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import { useDomainsByService } from '../../api/use-domains.ts';
import { useRouteUsage } from '../../api/use-usage.ts';
import { findingNote } from '../../components/cluster/findings.tsx';
import { stateFilterValues } from '../../components/cluster/state-filter.ts';
import { routes } from '../../navigation/routes.ts';
import { useNavigate } from '../../ui/browser/navigate.tsx';
import { IconButton } from '../../ui/controls/button.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { ListScreen } from '../../ui/lists/list-screen.tsx';
import { useFiltered } from '../../ui/lists/use-filtered.ts';
import { StateBadge, useStateLabel } from '../../ui/status/state-badge.tsx';
import { stateOrder } from '../../ui/status/state-order.ts';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { DeploymentLine } from '../deployments/outcome.tsx';
import { AddressCell } from '../domains/address-cell.tsx';
import { ApplicationTasks } from '../services/summary-tiles.tsx';
import { totalTraffic, type Application, type Traffic } from './applications.ts';

const FACETS = ['state'];

const hrefOf = ({ kind, name }: Application) => routes[kind]({ name });
const noteOf = ({ kind, state: { finding } }: Application) =>
  findingNote(finding, { hasSubject: kind === 'stack' });

function Name({ row }: { readonly row: Application }) {
  const t = useTranslations('stacks');
  return (
    <span className="flex min-w-0 items-baseline gap-2">
      <EntityLink href={hrefOf(row)} className="min-w-6 truncate leading-6 font-semibold!">
        {row.name}
      </EntityLink>
      {row.kind === 'stack' ? (
        <span className="shrink-0 text-xs text-muted">{t('services', { count: row.services.length })}</span>
      ) : null}
    </span>
  );
}

function TrafficCell({ traffic }: { readonly traffic: Traffic | undefined }) {
  const t = useTranslations('overview');
  const format = useFormatter();
  const digits = { maximumSignificantDigits: 2 };
  return traffic === undefined ? null : (
    <span className="whitespace-nowrap figures">
      {t('requests', { rate: format.number(traffic.requestsPerSecond, { ...digits, notation: 'compact' }) })}
      {traffic.errorRate === 0 ? null : (
        <span className="ml-2 text-xs text-bad">
          {t('errors', { share: format.number(traffic.errorRate, { ...digits, style: 'percent' }) })}
        </span>
      )}
    </span>
  );
}

/** Opens the two tabs that a developer needs most often. */
const Shortcuts = memo(function Shortcuts({ row: { kind, name } }: { readonly row: Application }) {
  const t = useTranslations();
  const navigate = useNavigate();
  const open = (tab: string) => () => navigate(routes[kind]({ name, tab }));
  return (
    <>
      <IconButton label={t('services.logsOf', { name })} onClick={open('logs')}>
        <ScrollText size={14} />
      </IconButton>
      <IconButton label={t('overview.variablesOf', { name })} onClick={open('variables')}>
        <Variable size={14} />
      </IconButton>
    </>
  );
});

function useColumns(): readonly Column<Application>[] {
  const t = useTranslations();
  const domainsOf = useDomainsByService();
  const { all: usage } = useRouteUsage();
  const unmeasured = useMemo<readonly Column<Application>[]>(
    () => [
      {
        key: 'name',
        header: t('overview.application'),
        cell: (row) => <Name row={row} />,
        sort: ({ name }) => name,
      },
      {
        key: 'state',
        header: t('services.state'),
        width: '176px',
        cell: ({ state }) => <StateBadge state={state} />,
        sort: ({ state, name }) => stateOrder(state, name),
      },
      {
        key: 'address',
        header: t('services.address'),
        width: '220px',
        cell: ({ services }) => (
          <AddressCell services={services.map(({ service }) => service)} domainsOf={domainsOf} />
        ),
      },
      {
        key: 'tasks',
        header: t('services.tasks'),
        width: '170px',
        hideBelow: 'xl',
        cell: ({ services }) => <ApplicationTasks services={services} />,
      },
      {
        key: 'deployed',
        header: t('stacks.lastDeployment'),
        width: '270px',
        hideBelow: 'md',
        cell: ({ deployment }) => deployment && <DeploymentLine deployment={deployment} />,
        sort: ({ deployment }) => deployment?.createdAtMs ?? 0,
      },
    ],
    [t, domainsOf],
  );
  return useMemo(() => {
    const byService = Map.groupBy(usage, ({ service }) => service?.id);
    const trafficOf = ({ services }: Application) =>
      totalTraffic(services.flatMap(({ service }) => byService.get(service.id) ?? []));
    return unmeasured.toSpliced(-2, 0, {
      key: 'traffic',
      header: t('overview.traffic'),
      width: '170px',
      hideBelow: 'lg',
      cell: (row) => <TrafficCell traffic={trafficOf(row)} />,
      sort: (row) => trafficOf(row)?.requestsPerSecond ?? -1,
    });
  }, [t, unmeasured, usage]);
}

/** Lists the applications with their health, address, traffic and last deployment. */
export function ApplicationList({ applications }: { readonly applications: readonly Application[] }) {
  const t = useTranslations();
  const navigate = useNavigate();
  const columns = useColumns();
  const label = useStateLabel();
  const fieldsOf = useCallback(
    ({ kind, name, state, services }: Application): FilterFields => ({
      name,
      kind,
      state: stateFilterValues(state, label(state)),
      service: services.map(({ service }) => service.spec.name),
    }),
    [label],
  );
  const list = useFiltered(applications, fieldsOf, FACETS);
  const card = (row: Application): ReactNode => {
    const [name, state, ...details] = columns
      .filter(({ key }) => key !== 'tasks')
      .map(({ cell }) => cell(row));
    return (
      <div className="space-y-1">
        <div className="flex items-center justify-between gap-3">
          {name}
          {state}
        </div>
        {noteOf(row)}
        <div className="flex justify-between gap-3 empty:hidden">
          {details[0]}
          {details[1]}
        </div>
        {details[2]}
      </div>
    );
  };
  const edit = ({ kind, name }: Application) =>
    navigate(kind === 'stack' ? routes.newStack({ from: name }) : routes.deploy({ service: name }));
  return (
    <ListScreen list={list} label={t('overview.filter')}>
      <DataTable
        label={t('shell.sections.applications')}
        columns={columns}
        rows={list.shown}
        rowKey={({ kind, name, services }) => (kind === 'stack' ? name : (services[0]?.service.id ?? ''))}
        rowHref={hrefOf}
        note={noteOf}
        actions={(row) => <Shortcuts row={row} />}
        keys={{ e: edit }}
        card={card}
      />
    </ListScreen>
  );
}
