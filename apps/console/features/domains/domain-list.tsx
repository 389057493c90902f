'use client';

import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { useDomains, type DomainItem } from '../../api/use-domains.ts';
import { ServiceLink } from '../../components/cluster/entity-links.tsx';
import { findingNote } from '../../components/cluster/findings.tsx';
import { useHealth } from '../../live/use-health.ts';
import { routes } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { ListScreen } from '../../ui/lists/list-screen.tsx';
import { useTextFilter } from '../../ui/lists/use-filtered.ts';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { stateOrder } from '../../ui/status/state-order.ts';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { useForbidden } from '../session/blocked.ts';
import { DomainBadge } from './domain-badge.tsx';
import { DomainCertificate, DomainLink, Expiry, ExpiryText, Targets } from './domain-cells.tsx';
import { domainState } from './domain-state.ts';

const NONE: readonly never[] = [];

function fieldsOf({ domain, service }: DomainItem): FilterFields {
  return { name: domain, service: service?.name };
}

/** Lists the domains of all services and of the console. */
export function DomainList() {
  const t = useTranslations('domains');
  const query = useDomains();
  const list = useTextFilter(query.data ?? NONE, fieldsOf);
  const health = useHealth();
  const noteOf = (item: DomainItem) =>
    findingNote(domainState(health.of('domain', item.domain)).finding, { hasRemedy: true });
  const columns = useColumns();
  const canDeploy = useForbidden('service.write') === undefined;
  return (
    <QueryFrame
      query={query}
      errorTitle={t('failed')}
      rows={4}
      isEmpty={list.total === 0}
      empty={
        <Empty
          title={t('empty')}
          command="swarm service create --name web --domain app.example.com nginx"
          action={canDeploy ? <LinkButton href={routes.deploy()}>{t('deploy')}</LinkButton> : null}
        >
          {t.rich('emptyText', { code: (chunks) => <code>{chunks}</code> })}
        </Empty>
      }
    >
      <InlineProblem error={query.error} padding="px-4 pb-3 sm:px-6" />
      <ListScreen list={list} label={t('filter')}>
        <DataTable
          label={t('title')}
          columns={columns}
          rows={list.shown}
          rowKey={({ routeId, domain }) => `${routeId} ${domain}`}
          note={noteOf}
          card={(item) => (
            <div className="space-y-1">
              <div className="flex items-center justify-between gap-3">
                <DomainLink item={item} />
                <DomainBadge item={item} />
              </div>
              <p className="flex flex-wrap items-center gap-x-3 text-xs">
                <Owner item={item} />
                <span className="text-muted">
                  <Targets item={item} />
                </span>
              </p>
              <p className="flex flex-wrap items-center gap-x-2 text-xs">
                <span className="text-muted">{t('certificate')}</span>
                <DomainCertificate item={item} />
                <ExpiryText atMs={item.certificate?.notAfterMs} />
              </p>
              {noteOf(item)}
            </div>
          )}
        />
      </ListScreen>
    </QueryFrame>
  );
}

function Owner({ item: { service } }: { readonly item: DomainItem }) {
  const t = useTranslations('domains');
  return service === undefined ? (
    t('console')
  ) : (
    <ServiceLink name={service.name} className="py-1 font-normal!" />
  );
}

function useColumns(): readonly Column<DomainItem>[] {
  const t = useTranslations('domains');
  const health = useHealth();
  return useMemo(
    () => [
      {
        key: 'state',
        header: t('state'),
        width: '180px',
        cell: (item) => <DomainBadge item={item} />,
        sort: (item) => stateOrder(domainState(health.of('domain', item.domain)), item.domain),
      },
      {
        key: 'domain',
        header: t('domain'),
        cell: (item) => <DomainLink item={item} />,
        sort: ({ domain }) => domain,
      },
      {
        key: 'service',
        header: t('service'),
        width: '160px',
        cell: (item) => <Owner item={item} />,
        sort: ({ service }) => service?.name ?? '',
      },
      {
        key: 'targets',
        header: t('targets'),
        width: '190px',
        hideBelow: 'lg',
        cell: (item) => <Targets item={item} />,
        sort: ({ targets }) => targets,
      },
      {
        key: 'certificate',
        header: t('certificate'),
        width: '140px',
        cell: (item) => <DomainCertificate item={item} />,
        sort: ({ certificate }) => certificate?.state ?? '',
      },
      {
        key: 'expires',
        header: t('expires'),
        width: '120px',
        hideBelow: 'md',
        cell: ({ certificate }) => <Expiry atMs={certificate?.notAfterMs} />,
        sort: ({ certificate }) => certificate?.notAfterMs ?? Number.MAX_SAFE_INTEGER,
      },
    ],
    [t, health],
  );
}
