'use client';

import { useRouter } from 'next/navigation';
import { useCallback, useMemo } from 'react';
import { useTranslations } from 'use-intl';

import type { ContainerView, ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling, type PollingResult } from '../../api/use-polling.ts';
import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { ImageName } from '../../components/cluster/service-cells.tsx';
import { stateFilterValues } from '../../components/cluster/state-filter.ts';
import { routes } from '../../navigation/routes.ts';
import { useQueryState } from '../../ui/browser/query-state.ts';
import { Checkbox } from '../../ui/controls/field.tsx';
import { Bytes, MutedTime } from '../../ui/format/quantity.tsx';
import { EntityLink, Page } from '../../ui/layout/page.tsx';
import { Empty } from '../../ui/layout/states.tsx';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { useFiltered } from '../../ui/lists/use-filtered.ts';
import { StateBadge, useStateLabel } from '../../ui/status/state-badge.tsx';
import { stateOrder } from '../../ui/status/state-order.ts';
import { DataTable, RowCard, type Column } from '../../ui/table/data-table.tsx';
import { HostList, POLL_INTERVAL_MS } from '../hosts/host-list.tsx';
import { PruneButton } from '../hosts/prune-button.tsx';
import {
  ContainerActions,
  ContainerMenu,
  useContainerBlocked,
  useContainerShell,
  useContainerActions,
} from './container-actions.tsx';
import { ContainerOwner } from './container-owner.tsx';
import { chooseList, containerState, isExitedTask, kindOf, splitName } from './container-state.ts';

const FACETS = ['state', 'kind', 'node'];
const NONE: readonly ContainerView[] = [];

const hrefOf = ({ id, nodeId }: ContainerView) => routes.container({ id, node: nodeId });

/** Page that lists the task, Compose and standalone containers of all nodes. */
export function ContainersScreen() {
  const t = useTranslations('containers');
  const query = usePolling('containers', (signal) => call('listContainers', { signal }), POLL_INTERVAL_MS);
  return (
    <Page title={t('title')} actions={<PruneButton kind="container" onDone={query.reload} />}>
      <ContainerActions onDone={query.reload}>
        <Containers query={query} />
      </ContainerActions>
    </Page>
  );
}

function Containers({ query }: { readonly query: PollingResult<ResponseOf<'listContainers'>> }) {
  const t = useTranslations('containers');
  const label = useStateLabel();
  const router = useRouter();
  const { confirm } = useContainerActions();
  const blockedOf = useContainerBlocked();
  const shell = useContainerShell();
  const containers = query.data?.items ?? NONE;
  const fieldsOf = useCallback(
    (container: ContainerView): FilterFields => {
      const state = containerState(container);
      return {
        name: container.name,
        id: container.id,
        node: container.node,
        image: container.image,
        state: [...stateFilterValues(state, label(state)), container.state],
        kind: kindOf(container),
        service: container.task?.serviceName ?? container.compose?.service,
        project: container.compose?.project,
        volume: container.mounts.flatMap(({ type, source }) => (type === 'volume' ? [source] : [])),
        label: Object.entries(container.labels).map(([key, value]) => `${key}=${value}`),
      };
    },
    [label],
  );
  const { list, toggle } = useContainerList(containers, fieldsOf);
  const columns = useColumns();
  return (
    <HostList
      query={query}
      errorTitle={t('failed')}
      list={list}
      label={t('filter')}
      example={t('filterHint')}
      empty={
        <Empty title={t('empty')} command="docker run -d --name web nginx:1.27">
          {t('emptyText')}
        </Empty>
      }
    >
      {toggle}
      <DataTable
        label={t('title')}
        columns={columns}
        rows={list.shown}
        rowKey={({ id, nodeId }) => `${nodeId}/${id}`}
        rowHref={hrefOf}
        initialSort="name"
        isDim={(container) => containerState(container).family === 'off'}
        note={({ error }) => (error === undefined ? null : <span className="text-muted">└ {error}</span>)}
        actions={(container) => <ContainerMenu container={container} />}
        keys={{
          l: ({ id, nodeId }) => router.push(routes.container({ id, node: nodeId, tab: 'logs' })),
          x: (container) => {
            if (shell.blockedOf(container) === undefined) {
              shell.open(container);
            }
          },
          r: (container) => {
            if (blockedOf(container) === undefined) {
              confirm('restart', container);
            }
          },
        }}
        card={(container) => (
          <RowCard actions={<ContainerMenu container={container} />}>
            <div className="flex items-baseline justify-between gap-3">
              <EntityLink href={hrefOf(container)} className="truncate py-1 text-base">
                <ContainerName container={container} />
              </EntityLink>
              <StateBadge state={containerState(container)} />
            </div>
            <p className="flex justify-between gap-3 text-xs text-muted">
              <span className="truncate">{container.image}</span>
              {container.node}
            </p>
          </RowCard>
        )}
      />
    </HostList>
  );
}

/** Shows a container's name, and dims the task ID at its end. */
function ContainerName({ container }: { readonly container: ContainerView }) {
  const [name, suffix] = splitName(container);
  return (
    <>
      {name}
      <span className="font-normal text-muted">{suffix}</span>
    </>
  );
}

/** Filters the containers. The rows and the chips omit exited task containers until the user requests them. */
function useContainerList(
  containers: readonly ContainerView[],
  fieldsOf: (container: ContainerView) => FilterFields,
) {
  const t = useTranslations('containers');
  const [exited, setExited] = useQueryState('exited');
  const others = useMemo(() => containers.filter((container) => !isExitedTask(container)), [containers]);
  const all = useFiltered(containers, fieldsOf, FACETS);
  const current = useFiltered(others, fieldsOf, FACETS);
  const { list, count } = chooseList(all, current, exited !== '');
  return {
    list,
    toggle:
      count === 0 ? null : (
        <div className="px-4 pb-3 sm:px-6">
          <Checkbox
            label={t('showExited', { count })}
            checked={exited !== ''}
            onChange={(isShown) => setExited(isShown ? '1' : '')}
          />
        </div>
      ),
  };
}

function useColumns(): readonly Column<ContainerView>[] {
  const t = useTranslations('containers');
  return useMemo(
    () => [
      {
        key: 'state',
        header: t('state'),
        width: '150px',
        cell: (container) => <StateBadge state={containerState(container)} />,
        sort: (container) => stateOrder(containerState(container), container.name),
      },
      {
        key: 'name',
        header: t('name'),
        cell: (container) => (
          <EntityLink href={hrefOf(container)} className="block truncate">
            <ContainerName container={container} />
          </EntityLink>
        ),
        sort: ({ name }) => name,
      },
      {
        key: 'node',
        header: t('node'),
        width: '140px',
        cell: ({ node, nodeId }) => <NodeLink name={node} id={nodeId} className="font-normal!" />,
        sort: ({ node }) => node,
      },
      {
        key: 'owner',
        header: t('owner'),
        width: '170px',
        hideBelow: 'md',
        cell: (container) => <ContainerOwner container={container} />,
        sort: ({ task, compose }) => task?.serviceName ?? compose?.project ?? '',
      },
      {
        key: 'image',
        header: t('image'),
        width: '250px',
        hideBelow: 'lg',
        cell: ({ image }) => <ImageName image={image} max={30} />,
        sort: ({ image }) => image,
      },
      {
        key: 'memory',
        header: t('memory'),
        width: '100px',
        align: 'end',
        hideBelow: 'lg',
        cell: ({ memoryBytes }) => (memoryBytes === undefined ? null : <Bytes value={memoryBytes} />),
        sort: ({ memoryBytes }) => memoryBytes ?? -1,
      },
      {
        key: 'created',
        header: t('created'),
        width: '110px',
        hideBelow: 'xl',
        cell: ({ createdAtMs }) => <MutedTime atMs={createdAtMs} />,
        sort: ({ createdAtMs }) => createdAtMs,
      },
    ],
    [t],
  );
}
