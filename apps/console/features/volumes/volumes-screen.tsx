'use client';

import { Ellipsis, Ruler } from 'lucide-react';
import { useCallback, useMemo } from 'react';
import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { useMutation } from '../../api/use-request.ts';
import { usePlacements, useTransfers } from '../../api/use-volumes.ts';
import { HealthBadge } from '../../components/cluster/findings.tsx';
import { routes } from '../../navigation/routes.ts';
import { Button, IconButton } from '../../ui/controls/button.tsx';
import { EntityLink, Page } from '../../ui/layout/page.tsx';
import { Empty } from '../../ui/layout/states.tsx';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { useFiltered } from '../../ui/lists/use-filtered.ts';
import { Menu } from '../../ui/popups/menu.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useStateLabel } from '../../ui/status/state-badge.tsx';
import { DataTable, RowCard, type Column } from '../../ui/table/data-table.tsx';
import { HostList, POLL_INTERVAL_MS } from '../hosts/host-list.tsx';
import { PruneButton } from '../hosts/prune-button.tsx';
import { copyKey, copyState, copyStateName, mergeCopies, type VolumeCopy } from './copies.ts';
import { useCopyActions } from './copy-actions.tsx';
import { CopyNode, CopyUsers, LastBackup, ReplicationMark } from './copy-cells.tsx';
import { ProblemBanner, RecoveryBanner } from './recovery-notice.tsx';
import { TransferList } from './transfer-list.tsx';
import { volumeLocation } from './volume-location.ts';
import { VolumeSize } from './volume-size.tsx';

const FACETS = ['node'];

const hrefOf = ({ name, nodeId }: VolumeCopy) => routes.volume({ name, node: nodeId });

function useFactsOf(): (copy: VolumeCopy) => FilterFields {
  const label = useStateLabel();
  return useCallback(
    (copy) => {
      const { usedBy = [], labels = {}, driver = [] } = copy.host ?? {};
      return {
        name: copy.name,
        node: copy.node,
        driver,
        state: [copyStateName(copy), label(copyState(copy))],
        service: [
          ...(copy.placement?.users.map(({ service }) => service) ?? []),
          ...usedBy.flatMap(({ serviceName }) => serviceName ?? []),
        ],
        container: usedBy.map(({ name }) => name),
        label: Object.entries(labels).map(([key, value]) => `${key}=${value}`),
      };
    },
    [label],
  );
}

/**
 * Page that lists the volumes and data directories of all nodes, including down and removed ones. Each row is one copy.
 */
export function VolumesScreen() {
  const t = useTranslations('volumes');
  const s = useTranslations('storage');
  const hosts = usePolling<ResponseOf<'listVolumes'>>(
    'volumes',
    (signal) => call('listVolumes', { signal }),
    POLL_INTERVAL_MS,
  );
  const placements = usePlacements();
  const { reload: reloadHosts } = hosts;
  const { reload: reloadPlacements } = placements;
  const reload = useCallback(() => {
    reloadHosts();
    reloadPlacements();
  }, [reloadHosts, reloadPlacements]);
  const transfers = useTransfers(reload);
  const { actionsOf, dialog } = useCopyActions(placements.data?.items ?? [], () => {
    reload();
    transfers.reload();
  });
  const measureMutation = useMutation(async () => {
    await call('listVolumes', { query: { measure: true } });
    reloadHosts();
  });
  const copies = useMemo(
    () => mergeCopies(hosts.data?.items ?? [], placements.data?.items ?? []),
    [hosts.data, placements.data],
  );
  const list = useFiltered(copies, useFactsOf(), FACETS);
  const columns = useColumns();
  const rowActions = (copy: VolumeCopy) => (
    <Menu
      trigger={
        <IconButton label={s('actionsOf', { name: copy.name, node: copy.node })}>
          <Ellipsis size={16} />
        </IconButton>
      }
      entries={actionsOf(copy)}
    />
  );
  // Without the records, a removal could not warn about bound services.
  const isWaiting = placements.data === undefined && placements.error === undefined;
  return (
    <Page
      title={t('title')}
      actions={
        <>
          <Button
            icon={<Ruler size={14} />}
            busy={measureMutation.isBusy}
            onClick={() => void measureMutation.run()}
          >
            {t('measure')}
          </Button>
          <PruneButton kind="volume" onDone={reload} />
        </>
      }
    >
      <div className="space-y-3 px-4 pb-3 empty:hidden sm:px-6">
        <InlineProblem error={measureMutation.error ?? placements.error} />
        <RecoveryBanner placements={placements.data} />
        <ProblemBanner placements={placements.data} />
        <TransferList transfers={transfers} />
      </div>
      <HostList
        query={isWaiting ? { ...hosts, data: undefined } : hosts}
        errorTitle={t('failed')}
        list={list}
        label={t('filter')}
        example={t('filterHint')}
        empty={
          <Empty title={t('empty')} command="swarm volume create data">
            {t('emptyText')}
          </Empty>
        }
      >
        <DataTable
          label={t('title')}
          columns={columns}
          rows={list.shown}
          rowKey={copyKey}
          rowHref={hrefOf}
          initialSort="name"
          isDim={(copy) => copyStateName(copy) === 'unused'}
          actions={rowActions}
          card={(copy) => (
            <RowCard actions={rowActions(copy)}>
              <EntityLink href={hrefOf(copy)} className="block truncate py-1 text-base">
                {copy.name}
              </EntityLink>
              <p className="flex gap-3 text-xs text-muted">
                <HealthBadge kind="volume" id={copyKey(copy)} observed={copyState(copy)} />
                <span className="flex-1">
                  {copy.node}
                  <ReplicationMark copy={copy} />
                </span>
                {copy.host?.sizeBytes === undefined ? null : <VolumeSize volume={copy.host} />}
              </p>
              <p className="text-xs">
                <CopyUsers copy={copy} />
              </p>
            </RowCard>
          )}
        />
      </HostList>
      {dialog}
    </Page>
  );
}

function useColumns(): readonly Column<VolumeCopy>[] {
  const t = useTranslations('volumes');
  const s = useTranslations('storage');
  return useMemo(() => {
    const locationOf = ({ host, placement }: VolumeCopy) =>
      placement?.type === 'directory'
        ? s('directory')
        : host === undefined
          ? '–'
          : volumeLocation(host, t('localDisk'));
    return [
      {
        key: 'state',
        header: s('state'),
        width: '150px',
        cell: (copy) => <HealthBadge kind="volume" id={copyKey(copy)} observed={copyState(copy)} />,
        sort: copyStateName,
      },
      {
        key: 'name',
        header: t('name'),
        cell: (copy) => (
          <span className="whitespace-nowrap">
            <EntityLink href={hrefOf(copy)}>
              {copy.host?.isAnonymous === true ? copy.name.slice(0, 12) : copy.name}
            </EntityLink>
            {copy.host?.isAnonymous === true ? <span className="text-muted"> {t('anonymous')}</span> : null}
            {copy.placement?.owner === undefined ? null : (
              <span className="text-muted"> {s('ownedBy', copy.placement.owner)}</span>
            )}
            <ReplicationMark copy={copy} />
          </span>
        ),
        sort: ({ name, node }) => `${name} ${node}`,
      },
      {
        key: 'node',
        header: t('node'),
        width: '180px',
        cell: (copy) => <CopyNode copy={copy} />,
        sort: ({ node }) => node,
      },
      {
        key: 'size',
        header: t('size'),
        width: '120px',
        align: 'end',
        cell: ({ host }) =>
          host === undefined ? <span className="text-muted">–</span> : <VolumeSize volume={host} />,
        sort: ({ host }) => host?.sizeBytes ?? -1,
      },
      {
        key: 'users',
        header: t('usedBy'),
        width: '200px',
        hideBelow: 'md',
        cell: (copy) => <CopyUsers copy={copy} />,
        sort: ({ host, placement }) => Math.max(host?.usedBy.length ?? 0, placement?.users.length ?? 0),
      },
      {
        key: 'backup',
        header: s('lastBackup'),
        width: '150px',
        hideBelow: 'lg',
        cell: (copy) => <LastBackup copy={copy} />,
        sort: ({ placement }) => placement?.lastBackup?.atMs ?? 0,
      },
      {
        key: 'from',
        header: t('storedOn'),
        width: '160px',
        hideBelow: 'xl',
        cell: (copy) => <span className="text-muted">{locationOf(copy)}</span>,
        sort: locationOf,
      },
    ];
  }, [t, s]);
}
