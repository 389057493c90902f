'use client';

import Link from 'next/link';
import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { routes } from '../../navigation/routes.ts';
import { Bytes, DateTime, RelTime } from '../../ui/format/quantity.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';

type EndedTask = ResponseOf<'listEndedTasks'>['items'][number];

const SHORT_ID = 12;

const nameOf = ({ service, slot }: EndedTask): string => (slot > 0 ? `${service}.${String(slot)}` : service);

interface EndedTasksTableProps {
  readonly tasks: readonly EndedTask[];
  /** The service or stack to which the breadcrumb of a task's logs leads back. */
  readonly scope: { readonly service?: string; readonly stack?: string };
}

export function EndedTasksTable({ tasks, scope }: EndedTasksTableProps) {
  const t = useTranslations('logs.ended');
  const hrefOf = ({ id }: EndedTask) => routes.endedTasks({ ...scope, task: id });
  const link = (task: EndedTask) => (
    <Link href={hrefOf(task)} prefetch={false} className="rounded-sm font-medium hover:underline">
      {nameOf(task)} <span className="mono font-normal text-muted">{task.id.slice(0, SHORT_ID)}</span>
    </Link>
  );
  const columns: readonly Column<EndedTask>[] = [
    { key: 'task', header: t('columns.task'), cell: link, sort: nameOf },
    {
      key: 'node',
      header: t('columns.node'),
      cell: ({ node, nodeId }) => <NodeLink name={node} id={nodeId} />,
      sort: ({ node }) => node,
      width: '10rem',
    },
    {
      key: 'started',
      header: t('columns.started'),
      cell: ({ startedAtMs }) => (startedAtMs === undefined ? '–' : <RelTime atMs={startedAtMs} />),
      width: '9rem',
      hideBelow: 'md',
    },
    {
      key: 'ended',
      header: t('columns.ended'),
      cell: ({ endedAtMs }) => <RelTime atMs={endedAtMs} />,
      sort: ({ endedAtMs }) => endedAtMs,
      width: '9rem',
    },
    {
      key: 'exitCode',
      header: t('columns.exitCode'),
      cell: ({ exitCode }) => (
        <span className={exitCode ? 'text-bad figures' : 'figures'}>{exitCode ?? '–'}</span>
      ),
      sort: ({ exitCode = -1 }) => exitCode,
      align: 'end',
      width: '8.5rem',
    },
    {
      key: 'size',
      header: t('columns.size'),
      cell: ({ sizeBytes }) => (sizeBytes === undefined ? '–' : <Bytes value={sizeBytes} />),
      sort: ({ sizeBytes = -1 }) => sizeBytes,
      align: 'end',
      width: '7rem',
      hideBelow: 'lg',
    },
    {
      key: 'expires',
      header: t('columns.expires'),
      cell: ({ expiresAtMs }) =>
        expiresAtMs === undefined ? (
          <span className="text-muted">{t('inHistory')}</span>
        ) : (
          <DateTime atMs={expiresAtMs} />
        ),
      width: '14rem',
      hideBelow: 'lg',
    },
  ];
  return (
    <DataTable
      label={t('title')}
      columns={columns}
      rows={tasks}
      rowKey={({ id }) => id}
      rowHref={hrefOf}
      initialSort="-ended"
      card={(task) => (
        <>
          {link(task)}
          <span className="block text-xs text-muted">
            {task.node} · <RelTime atMs={task.endedAtMs} />
            {task.exitCode === undefined ? null : ` · ${t('exited', { code: task.exitCode })}`}
          </span>
        </>
      )}
    />
  );
}
