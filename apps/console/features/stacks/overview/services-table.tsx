'use client';

import { useTranslations } from 'use-intl';

import { useServiceUsage } from '../../../api/use-usage.ts';
import { findingNote } from '../../../components/cluster/findings.tsx';
import { ImageName, OnDemand, TasksCell } from '../../../components/cluster/service-cells.tsx';
import { UsedCpus, UsedMemory } from '../../../components/cluster/usage-gauges.tsx';
import { isAsleep } from '../../../live/rows.ts';
import type { SummarisedService } from '../../../live/summaries.ts';
import { routes } from '../../../navigation/routes.ts';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { StateBadge } from '../../../ui/status/state-badge.tsx';
import { stateOrder } from '../../../ui/status/state-order.ts';
import { DataTable, RowCard, type Column } from '../../../ui/table/data-table.tsx';
import { ServiceActions } from '../../services/service-actions.tsx';
import { RowActions } from '../../services/service-row.tsx';
import { DriftBadge } from '../drift-badge.tsx';
import type { StackSummary } from '../stacks-screen.tsx';
import { shortName } from './resources.ts';

interface ServicesTableProps {
  readonly summary: StackSummary;
  /** The names of the drifted services. */
  readonly drifted: ReadonlySet<string>;
}

const hrefOf = ({ service }: SummarisedService) => routes.service({ name: service.spec.name });

function useColumns(name: Column<SummarisedService>['cell']): readonly Column<SummarisedService>[] {
  const t = useTranslations('services');
  const usage = useServiceUsage();
  const usageOf = ({ service }: SummarisedService) => usage.of(service.id)?.usage;
  return [
    {
      key: 'state',
      header: t('state'),
      width: '204px',
      cell: ({ summary }) => <StateBadge state={summary.state} />,
      sort: ({ summary, service }) => stateOrder(summary.state, service.spec.name),
    },
    { key: 'name', header: t('name'), cell: name, sort: ({ service }) => service.spec.name },
    {
      key: 'image',
      header: t('image'),
      width: '250px',
      hideBelow: 'lg',
      cell: ({ service }) => <ImageName image={service.spec.task.container.image} max={30} />,
      sort: ({ service }) => service.spec.task.container.image,
    },
    {
      key: 'tasks',
      header: t('tasks'),
      width: '180px',
      cell: ({ service, summary }) => (isAsleep(service) ? <OnDemand /> : <TasksCell summary={summary} />),
      sort: ({ summary }) => summary.desired,
    },
    {
      key: 'cpu',
      header: t('cpu'),
      width: '88px',
      align: 'end',
      hideBelow: 'md',
      cell: (row) => <UsedCpus usage={usageOf(row)} />,
      sort: (row) => usageOf(row)?.cpusUsed ?? -1,
    },
    {
      key: 'memory',
      header: t('memory'),
      width: '88px',
      align: 'end',
      hideBelow: 'md',
      cell: (row) => <UsedMemory usage={usageOf(row)} />,
      sort: (row) => usageOf(row)?.memoryUsedBytes ?? -1,
    },
  ];
}

/** Panel that lists the services of a stack, with the row actions of the Services page. */
export function ServicesTable({ summary: stack, drifted }: ServicesTableProps) {
  const t = useTranslations('services');
  const name = (row: SummarisedService) => (
    <span className="flex min-w-0 items-center gap-2">
      <EntityLink href={hrefOf(row)} className="min-w-6 truncate leading-6">
        {shortName(stack.name, row.service.spec.name)}
      </EntityLink>
      {drifted.has(row.service.spec.name) ? <DriftBadge /> : null}
    </span>
  );
  const columns = useColumns(name);
  return (
    <Panel title={t('title')} isFlush>
      <ServiceActions>
        <DataTable
          label={t('title')}
          columns={columns}
          rows={stack.services}
          initialSort="name"
          rowKey={({ service }) => service.id}
          rowHref={hrefOf}
          note={({ summary }) => findingNote(summary.state.finding)}
          actions={(row) => <RowActions row={row} />}
          card={(row) => (
            <RowCard actions={<RowActions row={row} />}>
              <div className="flex items-center justify-between gap-3">
                {name(row)}
                <StateBadge state={row.summary.state} />
              </div>
              <p className="truncate text-muted">
                <ImageName image={row.service.spec.task.container.image} />
              </p>
              {findingNote(row.summary.state.finding)}
            </RowCard>
          )}
          isDim={({ summary }) => summary.state.family === 'off'}
        />
      </ServiceActions>
    </Panel>
  );
}
