'use client';

import { Plus } from 'lucide-react';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { isEncryptedNetwork } from '@skep/model/network-encryption';

import { ServiceLink } from '../../components/cluster/entity-links.tsx';
import { useIsLoaded, useRows } from '../../live/live.tsx';
import { stackOf, type NetworkRow, type ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button, RemoveButton } from '../../ui/controls/button.tsx';
import { MutedTime } from '../../ui/format/quantity.tsx';
import { EntityLink, Page } from '../../ui/layout/page.tsx';
import { Empty } from '../../ui/layout/states.tsx';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { ListScreen } from '../../ui/lists/list-screen.tsx';
import { useTextFilter } from '../../ui/lists/use-filtered.ts';
import { DataTable, RowCard, type Column } from '../../ui/table/data-table.tsx';
import { useBlocked } from '../session/blocked.ts';
import { isAttached } from './network-members.ts';
import { useNetworkRemoval } from './use-network-removal.ts';

const CreateNetwork = lazyDialog(async () => (await import('./create-network.tsx')).CreateNetwork);

interface NetworkItem {
  readonly network: NetworkRow;
  readonly users: readonly ServiceRow[];
}

function fieldsOf({ network, users }: NetworkItem): FilterFields {
  return {
    name: network.spec.name,
    driver: network.spec.driver ?? 'overlay',
    subnet: (network.ipam ?? []).map(({ subnet }) => subnet),
    service: users.map((service) => service.spec.name),
  };
}

export function NetworksScreen() {
  const t = useTranslations('networks');
  const isLoaded = useIsLoaded();
  const networks = useRows('networks');
  const services = useRows('services');
  const blocked = useBlocked('network.write');

  const [isCreating, setCreating] = useState(false);
  const items = useMemo<readonly NetworkItem[]>(
    () =>
      networks
        .map((network) => ({ network, users: services.filter((service) => isAttached(service, network)) }))
        .toSorted((a, b) => (a.network.spec.name < b.network.spec.name ? -1 : 1)),
    [networks, services],
  );
  const list = useTextFilter(items, fieldsOf);
  const columns = useColumns(networks.some(({ ipam }) => ipam?.some(({ subnet }) => subnet.includes(':'))));
  const removal = useNetworkRemoval();
  const rowActions = ({ network }: NetworkItem) => (
    <RemoveButton
      label={t('removeOf', { name: network.spec.name })}
      blocked={removal.blockedOf(network)}
      onClick={() => removal.open(network)}
    />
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
        list={list}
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
          rows={list.shown}
          rowKey={({ network }) => network.id}
          rowHref={({ network }) => routes.network({ name: network.spec.name })}
          actions={rowActions}
          card={(item) => (
            <RowCard actions={rowActions(item)}>
              <EntityLink
                href={routes.network({ name: item.network.spec.name })}
                className="block truncate py-1 text-base"
              >
                {item.network.spec.name}
              </EntityLink>
              <p className="flex justify-between gap-3 text-xs text-muted">
                <code>{(item.network.ipam ?? []).map(({ subnet }) => subnet).join(', ')}</code>
                {t('services', { count: item.users.length })}
              </p>
            </RowCard>
          )}
        />
      </ListScreen>
      {isCreating ? <CreateNetwork onClose={() => setCreating(false)} /> : null}
      {removal.dialog}
    </Page>
  );
}

function useColumns(hasIpv6: boolean): readonly Column<NetworkItem>[] {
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
        width: hasIpv6 ? '340px' : '170px',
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
              isEncryptedNetwork(network.spec.driverOpts) ? t('encrypted') : '',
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
              <ServiceLink key={service.id} name={service.spec.name} className="font-normal!" />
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
        cell: ({ network }) => <MutedTime atMs={network.createdAtMs} />,
        sort: ({ network }) => network.createdAtMs,
      },
    ],
    [t, hasIpv6],
  );
}
