'use client';

import { Plus, Trash2 } from 'lucide-react';
import { Suspense, lazy, useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useIsLoaded, useRows, useSettled } from '../../live/live.tsx';
import { stackOf, type NetworkRow, type ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { useQueryState } from '../../ui/browser/query-state.ts';
import { Button, IconButton } from '../../ui/controls/button.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink, Page } from '../../ui/layout/page.tsx';
import { Empty } from '../../ui/layout/screens.tsx';
import { matchesFilter, parseFilter } from '../../ui/lists/filter.ts';
import { ListScreen } from '../../ui/lists/list-screen.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { useBlocked } from '../session/blocked.ts';
import { isOn } from './network-members.ts';

const ConfirmRemoval = lazy(() =>
  import('../../ui/dialogs/confirm-removal.tsx').then((module) => ({ default: module.ConfirmRemoval })),
);
const CreateNetwork = lazy(() =>
  import('./create-network.tsx').then((module) => ({ default: module.CreateNetwork })),
);

interface Line {
  readonly network: NetworkRow;
  readonly users: readonly ServiceRow[];
}

export function NetworksScreen() {
  const t = useTranslations('networks');
  const isLoaded = useIsLoaded();
  const networks = useRows('networks');
  const services = useRows('services');
  const blocked = useBlocked('network.write');
  const [filter, setFilter] = useQueryState('q');
  const [isCreating, setCreating] = useState(false);
  const [removing, setRemoving] = useState<NetworkRow>();
  const settled = useSettled();
  const lines = useMemo<readonly Line[]>(() => {
    const terms = parseFilter(filter);
    return networks
      .map((network) => ({ network, users: services.filter((service) => isOn(service, network)) }))
      .filter(({ network, users }) =>
        matchesFilter(terms, {
          name: network.spec.name,
          driver: network.spec.driver ?? 'overlay',
          subnet: (network.ipam ?? []).map(({ subnet }) => subnet),
          service: users.map((service) => service.spec.name),
        }),
      )
      .toSorted((a, b) => (a.network.spec.name < b.network.spec.name ? -1 : 1));
  }, [networks, services, filter]);
  const columns = useColumns();
  const verbs = ({ network, users }: Line) => (
    <IconButton
      label={t('removeOf', { name: network.spec.name })}
      blocked={blocked ?? (users.length > 0 ? t('inUse', { count: users.length }) : undefined)}
      onClick={() => setRemoving(network)}
    >
      <Trash2 size={14} />
    </IconButton>
  );
  return (
    <Page
      title={t('title')}
      actions={
        <Button tone="primary" icon={<Plus size={16} />} blocked={blocked} onClick={() => setCreating(true)}>
          {t('create')}
        </Button>
      }
    >
      <ListScreen
        isLoaded={isLoaded}
        total={networks.length}
        shown={lines.length}
        filter={filter}
        onFilter={setFilter}
        label={t('filter')}
        empty={
          <Empty title={t('empty')} command="swarm network create -d overlay front">
            {t('emptyText')}
          </Empty>
        }
      >
        <DataTable
          label={t('title')}
          columns={columns}
          rows={lines}
          rowKey={({ network }) => network.id}
          rowHref={({ network }) => routes.network({ name: network.spec.name })}
          verbs={verbs}
          card={(line) => (
            <div className="flex items-start gap-2">
              <div className="min-w-0 flex-1 space-y-0.5">
                <EntityLink
                  href={routes.network({ name: line.network.spec.name })}
                  className="block truncate py-1 text-base"
                >
                  {line.network.spec.name}
                </EntityLink>
                <p className="flex justify-between gap-3 text-xs text-muted">
                  <code>{(line.network.ipam ?? []).map(({ subnet }) => subnet).join(', ')}</code>
                  {t('services', { count: line.users.length })}
                </p>
              </div>
              {verbs(line)}
            </div>
          )}
        />
      </ListScreen>
      <Suspense>
        {isCreating ? <CreateNetwork onClose={() => setCreating(false)} /> : null}
        {removing === undefined ? null : (
          <ConfirmRemoval
            title={t('removeTitle', { name: removing.spec.name })}
            text={t('removeText')}
            command={`swarm network rm ${removing.spec.name}`}
            onClose={() => setRemoving(undefined)}
            act={async () => {
              const { rev } = await call('removeNetwork', { params: { network: removing.id } });
              await settled(rev);
            }}
          />
        )}
      </Suspense>
    </Page>
  );
}

function useColumns(): readonly Column<Line>[] {
  const t = useTranslations('networks');
  return useMemo(
    () => [
      {
        key: 'name',
        header: t('name'),
        cell: ({ network }) => (
          <span className="whitespace-nowrap">
            <EntityLink href={routes.network({ name: network.spec.name })}>{network.spec.name}</EntityLink>
            {network.spec.ingress === true ? <span className="text-muted"> {t('mesh')}</span> : null}
          </span>
        ),
        sort: ({ network }) => network.spec.name,
      },
      {
        key: 'driver',
        header: t('driver'),
        width: '100px',
        cell: ({ network }) => network.spec.driver ?? 'overlay',
        sort: ({ network }) => network.spec.driver ?? 'overlay',
      },
      {
        key: 'subnet',
        header: t('subnet'),
        width: '170px',
        cell: ({ network }) => <code>{(network.ipam ?? []).map(({ subnet }) => subnet).join(', ')}</code>,
        sort: ({ network }) => network.ipam?.[0]?.subnet ?? '',
      },
      {
        key: 'vni',
        header: 'VNI',
        width: '80px',
        hideBelow: 'lg',
        cell: ({ network }) => <code className="text-muted">{network.vni ?? ''}</code>,
        sort: ({ network }) => network.vni ?? 0,
      },
      {
        key: 'options',
        header: t('options'),
        width: '170px',
        hideBelow: 'lg',
        cell: ({ network }) => (
          <span className="text-muted">
            {[
              network.spec.attachable === true ? t('attachable') : '',
              network.spec.internal === true ? t('internal') : '',
            ]
              .filter((part) => part !== '')
              .join(', ')}
          </span>
        ),
      },
      {
        key: 'services',
        header: t('usedBy'),
        width: '280px',
        hideBelow: 'md',
        cell: ({ users }) => (
          <span className="flex gap-2 overflow-hidden whitespace-nowrap">
            {users.slice(0, 3).map((service) => (
              <EntityLink
                key={service.id}
                href={routes.service({ name: service.spec.name })}
                className="font-normal!"
              >
                {service.spec.name}
              </EntityLink>
            ))}
            {users.length > 3 ? <span className="text-muted">+{users.length - 3}</span> : null}
          </span>
        ),
        sort: ({ users }) => users.length,
      },
      {
        key: 'stack',
        header: t('stack'),
        width: '110px',
        hideBelow: 'xl',
        cell: ({ network }) => stackOf(network.spec.labels) ?? '',
        sort: ({ network }) => stackOf(network.spec.labels) ?? '',
      },
      {
        key: 'created',
        header: t('created'),
        width: '110px',
        hideBelow: 'xl',
        cell: ({ network }) => (
          <span className="text-muted">
            <RelTime atMs={network.createdAtMs} />
          </span>
        ),
        sort: ({ network }) => network.createdAtMs,
      },
    ],
    [t],
  );
}
