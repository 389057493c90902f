'use client';

import { useCallback, useMemo } from 'react';
import { useTranslations } from 'use-intl';

import type { TaskUsage } from '@skep/contract';
import { isEnded, type ViewState } from '@skep/reasons';

import { useTaskUsage, type Usage } from '../../api/use-usage.ts';
import { useNodeOf, useTasksOf } from '../../live/live.tsx';
import { nodeName, shellName, taskName, type NodeRow, type TaskRow } from '../../live/rows.ts';
import { useTaskState } from '../../live/task-state.ts';
import { taskHref } from '../../navigation/routes.ts';
import { useNavigate } from '../../ui/browser/navigate.tsx';
import { MutedTime, RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Empty, NoMatch } from '../../ui/layout/states.tsx';
import { FilterBar } from '../../ui/lists/filter-bar.tsx';
import { useFiltered } from '../../ui/lists/use-filtered.ts';
import { StateBadge, useStateLabel } from '../../ui/status/state-badge.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { NodeLink } from '../cluster/entity-links.tsx';
import { ImageName } from '../cluster/service-cells.tsx';
import { UsedCpus, UsedMemory } from '../cluster/usage-gauges.tsx';
import { useTaskHeadline } from '../cluster/use-explanations.ts';
import { sendDockRequest } from '../dock/dock-requests.ts';
import { TaskActions } from './task-actions.tsx';
import { taskFilterFields } from './task-filter.ts';
import { TaskRole } from './task-role.tsx';
import { compareTasks, shellBlocker, stateSinceMs } from './task-rows.ts';

interface Row {
  readonly task: TaskRow;
  readonly node: NodeRow | undefined;
  readonly state: ViewState;
}

const CHIP_FIELDS = ['state', 'node'];

function hasReason({ task, state }: Pick<Row, 'task' | 'state'>): boolean {
  return (
    state.family === 'bad' || (['wait', 'warn'].includes(state.family) && task.status.reason !== undefined)
  );
}

interface TasksTableProps {
  readonly tasks: readonly TaskRow[];
  readonly label: string;
  readonly usage: Usage<TaskUsage>;
  /** Omits the Node column, for the tasks of one node. */
  readonly hidesNode?: boolean;
}

/** Shows tasks with their usage, and the reason below each failed or blocked task. */
export function TasksTable({ tasks, label, usage, hidesNode = false }: TasksTableProps) {
  const t = useTranslations('tasks');
  const navigate = useNavigate();
  const nodeOf = useNodeOf();
  const stateOf = useTaskState();
  const headlineOf = useTaskHeadline();
  const stateLabel = useStateLabel();
  const rows = useMemo<readonly Row[]>(
    () =>
      tasks
        .map((task) => {
          const node = task.nodeId === undefined ? undefined : nodeOf(task.nodeId);
          return { task, node, state: stateOf(task, node) };
        })
        .toSorted((a, b) => compareTasks(a.task, b.task)),
    [tasks, nodeOf, stateOf],
  );
  const fieldsOf = useCallback(
    ({ task, node, state }: Row) => taskFilterFields(task, node, { state, stateLabel: stateLabel(state) }),
    [stateLabel],
  );
  const list = useFiltered(rows, fieldsOf, CHIP_FIELDS);
  const { shown, filter, setFilter } = list;
  const columns = useColumns(usage, hidesNode);
  const reason = ({ task, state }: Row) =>
    hasReason({ task, state }) ? (
      <span className="flex gap-1.5">
        <span aria-hidden="true" className="text-muted">
          └
        </span>
        <span className="truncate">{headlineOf(task)}</span>
      </span>
    ) : null;
  if (tasks.length === 0) {
    return <Empty title={t('empty')}>{t('emptyText')}</Empty>;
  }
  return (
    <>
      <div className="pt-3">
        <FilterBar list={list} label={t('filter')} example={t('filterHint')} />
      </div>
      {shown.length === 0 && filter !== '' ? (
        <NoMatch filter={filter} onClear={() => setFilter('')} />
      ) : (
        <DataTable
          label={label}
          columns={columns}
          rows={shown}
          rowKey={({ task }) => task.id}
          rowHref={({ task }) => taskHref(task)}
          note={reason}
          keys={{
            l: ({ task }) => navigate(taskHref(task, 'logs')),
            x: ({ task, node }) => {
              if (shellBlocker(task, node) === undefined) {
                sendDockRequest({ kind: 'shell', taskId: task.id, name: shellName(task, node) });
              }
            },
          }}
          actions={({ task, node }) => <TaskActions task={task} name={taskName(task, node)} />}
          isDim={({ task }) => isEnded(task)}
          card={({ task, node, state }) => (
            <div className="space-y-0.5">
              <div className="flex items-baseline justify-between gap-3">
                <EntityLink href={taskHref(task)} className="truncate py-1">
                  {taskName(task, node)}
                </EntityLink>
                <TaskRole task={task} />
                <StateBadge state={state} className="ml-auto" />
              </div>
              <p className="flex justify-between gap-3 text-xs text-muted">
                <span>{node === undefined ? t('noNode') : nodeName(node)}</span>
                <RelTime atMs={stateSinceMs(task, node)} />
              </p>
              {hasReason({ task, state }) ? <p className="text-xs">{headlineOf(task)}</p> : null}
            </div>
          )}
        />
      )}
    </>
  );
}

function useColumns(usage: Usage<TaskUsage>, hidesNode: boolean): readonly Column<Row>[] {
  const t = useTranslations('tasks');
  const unmeasured = useMemo<readonly Column<Row>[]>(
    () => [
      {
        key: 'state',
        header: t('state'),
        width: '168px',
        cell: ({ state }) => <StateBadge state={state} />,
        sort: ({ state }) => state.label,
      },
      {
        key: 'name',
        header: t('task'),
        cell: ({ task, node }) => (
          <span className="flex items-center gap-2">
            <EntityLink href={taskHref(task)} className="block truncate">
              {taskName(task, node)}
            </EntityLink>
            <TaskRole task={task} />
          </span>
        ),
        sort: ({ task, node }) => taskName(task, node),
      },
      {
        key: 'node',
        header: t('node'),
        width: '180px',
        cell: ({ node }) =>
          node === undefined ? (
            <span className="text-muted">{t('noNode')}</span>
          ) : (
            <NodeLink name={nodeName(node)} id={node.id} className="font-normal!" />
          ),
        sort: ({ node }) => (node === undefined ? '' : nodeName(node)),
      },
      {
        key: 'image',
        header: t('image'),
        width: '280px',
        hideBelow: 'lg',
        cell: ({ task }) => <ImageName image={task.image} />,
      },
      {
        key: 'since',
        header: t('since'),
        width: '120px',
        cell: ({ task, node }) => <MutedTime atMs={stateSinceMs(task, node)} />,
        sort: ({ task, node }) => stateSinceMs(task, node),
      },
      {
        key: 'id',
        header: t('id'),
        width: '120px',
        hideBelow: 'xl',
        cell: ({ task }) => <code className="text-muted">{task.id.slice(0, 12)}</code>,
      },
    ],
    [t],
  );
  return useMemo(() => {
    const shown = unmeasured.filter(({ key }) => !hidesNode || key !== 'node');
    return shown.toSpliced(
      -2,
      0,
      {
        key: 'cpu',
        header: t('cpu'),
        width: '104px',
        align: 'end',
        hideBelow: 'md',
        cell: ({ task }) => (isEnded(task) ? null : <UsedCpus usage={usage.of(task.id)?.usage} />),
        sort: ({ task }) => usage.of(task.id)?.usage?.cpusUsed ?? -1,
      },
      {
        key: 'memory',
        header: t('memory'),
        width: '84px',
        align: 'end',
        hideBelow: 'md',
        cell: ({ task }) => (isEnded(task) ? null : <UsedMemory usage={usage.of(task.id)?.usage} />),
        sort: ({ task }) => usage.of(task.id)?.usage?.memoryUsedBytes ?? -1,
      },
    );
  }, [t, unmeasured, usage, hidesNode]);
}

interface TasksTabProps {
  readonly by: 'service' | 'node';
  readonly id: string;
  readonly label: string;
}

/** Shows the tasks of one service or node. */
export function TasksTab({ by, id, label }: TasksTabProps) {
  return (
    <TasksTable
      tasks={useTasksOf(by, id)}
      usage={useTaskUsage(by, id)}
      label={label}
      hidesNode={by === 'node'}
    />
  );
}
