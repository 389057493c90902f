'use client';

import { useRouter } from 'next/navigation';
import { useCallback, useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { compareSeverity } from '@skep/reasons';

import { useDomainsByService } from '../../api/use-domains.ts';
import { useTrends } from '../../api/use-trends.ts';
import { useServiceUsage } from '../../api/use-usage.ts';
import { ServiceLink } from '../../components/cluster/entity-links.tsx';
import { findingNote } from '../../components/cluster/findings.tsx';
import { ImageName } from '../../components/cluster/service-cells.tsx';
import { stateFilterValues } from '../../components/cluster/state-filter.ts';
import { UsedCpus, UsedMemory } from '../../components/cluster/usage-gauges.tsx';
import { useIsLoaded, useSummaries } from '../../live/live.tsx';
import type { SummarisedService } from '../../live/summaries.ts';
import { routes } from '../../navigation/routes.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Sparkline } from '../../ui/charts/sparkline.tsx';
import { MutedTime } from '../../ui/format/quantity.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { EntityLink, Page } from '../../ui/layout/page.tsx';
import { Empty } from '../../ui/layout/states.tsx';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { ListScreen } from '../../ui/lists/list-screen.tsx';
import { useFiltered, type Filtered } from '../../ui/lists/use-filtered.ts';
import { StateBadge, useStateLabel } from '../../ui/status/state-badge.tsx';
import { stateOrder } from '../../ui/status/state-order.ts';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { SelectButton } from '../../ui/table/phone-list.tsx';
import { DeployMenu } from '../deploy/deploy-menu.tsx';
import { AddressCell } from '../domains/address-cell.tsx';
import { useBlocked } from '../session/blocked.ts';
import { useCan } from '../session/session.tsx';
import { BulkBar, type BulkAction } from './bulk-bar.tsx';
import { ScaleProvider, useScaleSteps, useScaleNotices } from './scale/scale-context.tsx';
import { ScaleAnnouncer, TasksStepper } from './scale/scale-stepper.tsx';
import { ServiceActions, useServiceDialog } from './service-actions.tsx';
import { RowActions, ServiceCard, StepsNote } from './service-row.tsx';
import { useServiceShell } from './service-shell.ts';

const BulkDialog = lazyDialog(async () => (await import('./bulk-dialog.tsx')).BulkDialog);

/** Page that lists the services, with row and bulk actions. */
export function ServicesScreen() {
  return (
    <ServiceActions>
      <ScaleProvider>
        <Services />
      </ScaleProvider>
    </ServiceActions>
  );
}

type Columns = readonly Column<SummarisedService>[];

function useColumns(): Columns {
  const t = useTranslations('services');
  const domainsOf = useDomainsByService();
  const usage = useServiceUsage();
  const trends = useTrends('services', useCan('cluster.read'));
  const unmeasured = useMemo<Columns>(
    () => [
      {
        key: 'state',
        header: t('state'),
        width: '190px',
        cell: ({ summary }) => <StateBadge state={summary.state} />,
        sort: ({ summary, service }) => stateOrder(summary.state, service.spec.name),
      },
      {
        key: 'name',
        header: t('name'),
        cell: ({ service }) => <ServiceLink name={service.spec.name} className="block truncate" />,
        sort: ({ service }) => service.spec.name,
      },
      {
        key: 'stack',
        header: t('stack'),
        width: '110px',
        hideBelow: '2xl',
        cell: ({ summary }) =>
          summary.stack === undefined ? null : (
            <EntityLink href={routes.stack({ name: summary.stack })} className="font-normal!">
              {summary.stack}
            </EntityLink>
          ),
        sort: ({ summary }) => summary.stack ?? '',
      },
      {
        key: 'image',
        header: t('image'),
        width: '186px',
        hideBelow: 'md',
        cell: ({ service }) => <ImageName image={service.spec.task.container.image} max={21} />,
        sort: ({ service }) => service.spec.task.container.image,
      },
      {
        key: 'tasks',
        header: t('tasks'),
        width: '204px',
        cell: (row) => <TasksStepper row={row} />,
        sort: ({ summary }) => summary.desired,
      },
      {
        key: 'address',
        header: t('address'),
        width: '160px',
        hideBelow: 'lg',
        cell: ({ service }) => <AddressCell services={[service]} domainsOf={domainsOf} />,
      },
      {
        key: 'updated',
        header: t('updated'),
        width: '104px',
        hideBelow: '2xl',
        cell: ({ service }) => <MutedTime atMs={service.updatedAtMs} />,
        sort: ({ service }) => service.updatedAtMs,
      },
    ],
    [t, domainsOf],
  );
  return useMemo(
    () =>
      unmeasured.toSpliced(
        -2,
        0,
        {
          key: 'cpu',
          header: t('cpu'),
          width: '136px',
          align: 'end',
          hideBelow: 'xl',
          cell: ({ service }) => (
            <span className="flex items-center justify-end gap-2">
              <Sparkline values={trends.get(service.id)?.cpusUsed} className="h-4 w-10 shrink-0" />
              {/* A minimum width keeps the sparklines aligned. */}
              <span className="min-w-17 text-right">
                <UsedCpus usage={usage.of(service.id)?.usage} />
              </span>
            </span>
          ),
          sort: ({ service }) => usage.of(service.id)?.usage?.cpusUsed ?? -1,
        },
        {
          key: 'memory',
          header: t('memory'),
          width: '78px',
          align: 'end',
          hideBelow: 'xl',
          cell: ({ service }) => <UsedMemory usage={usage.of(service.id)?.usage} />,
          sort: ({ service }) => usage.of(service.id)?.usage?.memoryUsedBytes ?? -1,
        },
      ),
    [t, unmeasured, usage, trends],
  );
}

const FACETS = ['state', 'stack'];

function useVisible(): Filtered<SummarisedService> {
  const all = useSummaries();
  const label = useStateLabel();
  const fieldsOf = useCallback(
    ({ service, summary }: SummarisedService): FilterFields => ({
      name: service.spec.name,
      image: service.spec.task.container.image,
      stack: summary.stack,
      state: stateFilterValues(summary.state, label(summary.state)),
      label: Object.entries(service.spec.labels ?? {}).map(([key, value]) => `${key}=${value}`),
    }),
    [label],
  );
  const { shown: found, ...filtered } = useFiltered(all, fieldsOf, FACETS);
  const shown = useMemo(
    () =>
      found.toSorted(
        (a, b) =>
          compareSeverity(a.summary.state.family, b.summary.state.family) ||
          (a.service.spec.name < b.service.spec.name ? -1 : 1),
      ),
    [found],
  );
  return { shown, ...filtered };
}

function Services() {
  const t = useTranslations('services');
  const router = useRouter();
  const isLoaded = useIsLoaded();
  const columns = useColumns();
  const openDialog = useServiceDialog();
  const openShell = useServiceShell();
  const steps = useScaleSteps();
  const notices = useScaleNotices();
  const scaleBlocked = useBlocked('service.operate');
  const list = useVisible();
  const { shown } = list;
  useShortcuts({ n: () => router.push(routes.deploy()) });
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const [isSelecting, setSelecting] = useState(false);
  const selection = {
    selected,
    isSelecting,
    onChange: setSelected,
    labelOf: ({ service }: SummarisedService) => t('select', { name: service.spec.name }),
    labelOfAll: t('selectAll'),
  };
  const [bulk, setBulk] = useState<{
    readonly verb: BulkAction;
    readonly services: readonly SummarisedService[];
  }>();
  // Actions skip selected rows that the filter hides.
  const selectedRows = useMemo(
    () => shown.filter(({ service }) => selected.has(service.id)),
    [shown, selected],
  );
  /** Applies an action to the selection, or to the focused row if nothing is selected. */
  const startAction = (verb: 'restart' | 'scale', { service }: SummarisedService) => {
    if (selectedRows.length > 0) {
      setBulk({ verb, services: selectedRows });
    } else {
      openDialog(verb, service);
    }
  };
  /** Scales the focused row by one. It opens the dialog instead for a selection or if scaling is not possible. */
  const step = (by: 1 | -1) => (row: SummarisedService) => {
    const isScalable = row.service.spec.mode.type === 'replicated' && scaleBlocked === undefined;
    if (selectedRows.length === 0 && isScalable) {
      steps.step(row.service.id, by);
    } else {
      startAction('scale', row);
    }
  };
  const note = (row: SummarisedService) =>
    notices.has(row.service.id) ? (
      <StepsNote service={row.service} />
    ) : (
      findingNote(row.summary.state.finding)
    );
  return (
    <Page title={t('title')} actions={<DeployMenu />}>
      <ScaleAnnouncer />
      <ListScreen
        isLoaded={isLoaded}
        list={list}
        label={t('filter')}
        example={t('filterHint')}
        action={<SelectButton selection={selection} onSelecting={setSelecting} />}
        empty={
          <Empty
            title={t('empty')}
            command="swarm service create --name hello --publish 8080:80 nginx:alpine"
            action={<DeployMenu />}
          >
            {t('emptyText')}
          </Empty>
        }
      >
        <DataTable
          selection={selection}
          label={t('title')}
          columns={columns}
          rows={shown}
          rowKey={({ service }) => service.id}
          rowHref={({ service }) => routes.service({ name: service.spec.name })}
          note={note}
          actions={(row) => <RowActions row={row} />}
          card={(row) => <ServiceCard row={row} />}
          keys={{
            l: ({ service }) => router.push(routes.service({ name: service.spec.name, tab: 'logs' })),
            s: (row) => startAction('scale', row),
            x: ({ summary }) => openShell(summary),
            '+': step(1),
            '-': step(-1),
            r: (row) => startAction('restart', row),
            b: ({ service }) => openDialog('rollback', service),
            e: ({ service }) => router.push(routes.deploy({ service: service.spec.name })),
          }}
          isDim={({ summary }) => summary.state.family === 'off'}
        />
        {selectedRows.length === 0 ? null : (
          <BulkBar
            selected={selectedRows}
            onAction={(verb) => {
              setBulk({ verb, services: selectedRows });
            }}
            onClear={() => {
              setSelected(new Set());
              // Return the focus to the active row before the bar unmounts.
              document.querySelector<HTMLElement>('tr[data-row][tabindex="0"]')?.focus();
            }}
          />
        )}
      </ListScreen>
      {bulk === undefined ? null : (
        <BulkDialog
          {...bulk}
          onClose={() => {
            setBulk(undefined);
          }}
        />
      )}
    </Page>
  );
}
