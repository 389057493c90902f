'use client';

import { useTranslations } from 'use-intl';

import { taskState, mayComplete, type ServiceSummary } from '@skep/reasons';

import { NodeLink } from '../../../components/cluster/entity-links.tsx';
import { useTaskHeadline } from '../../../components/cluster/use-explanations.ts';
import { TaskActions } from '../../../components/tasks/task-actions.tsx';
import { TaskRole } from '../../../components/tasks/task-role.tsx';
import { useNodeOf, useTasksOf } from '../../../live/live.tsx';
import { isAsleep, nodeName, taskName, type ServiceRow, type TaskRow } from '../../../live/rows.ts';
import { useTaskState } from '../../../live/task-state.ts';
import { routes, taskHref } from '../../../navigation/routes.ts';
import { LinkButton } from '../../../ui/controls/button.tsx';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { StateBadge, useStateLabel } from '../../../ui/status/state-badge.tsx';
import { StateGlyph } from '../../../ui/status/state-glyph.tsx';
import { shortTaskName } from '../task-name.ts';
import { roleSlotsOf } from '../traffic/stage.ts';
import { shownRows, slotRows, type SlotRow } from './slot-rows.ts';

const HISTORY_DOTS = 5;
/** With more rows, the volumes would leave the first screen. */
const SLOTS_MAX = 10;

interface SlotsPanelProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
}

export function SlotsPanel({ service, summary }: SlotsPanelProps) {
  const t = useTranslations('service');
  const nodeOf = useNodeOf();
  const stateOf = useTaskState();
  const roleSlots = roleSlotsOf(service, useTasksOf('service', service.id));
  const rows = [
    ...slotRows(summary.slots, service.specVersion, mayComplete(service)),
    ...slotRows(roleSlots, service.specVersion).map((row) => ({ ...row, key: row.task.id })),
  ];
  const none = isAsleep(service) ? t('noTasksAsleep') : t('noTasks');
  const shown = shownRows(
    rows,
    SLOTS_MAX,
    ({ task, attempt }) => attempt !== undefined || stateOf(task, nodeOf(task.nodeId ?? '')).family !== 'ok',
  );
  return (
    <Panel
      title={t('slots')}
      isFlush
      actions={
        <LinkButton tone="ghost" href={routes.service({ name: service.spec.name, tab: 'tasks' })}>
          {shown.length < rows.length ? t('moreSlots', { count: rows.length - shown.length }) : t('history')}
        </LinkButton>
      }
    >
      {rows.length === 0 ? (
        <p className="px-4 py-3 text-muted">{summary.desired === 0 ? none : t('noTasksYet')}</p>
      ) : (
        <ul className="grid grid-cols-[fit-content(35%)_auto_minmax(0,1fr)_auto] gap-x-3 divide-y divide-line/60">
          {shown.map((row) => (
            <SlotLine key={row.key} row={row} culprit={summary.culprit} />
          ))}
        </ul>
      )}
    </Panel>
  );
}

interface SlotLineProps {
  readonly row: SlotRow;
  /** The task whose failure the page already explains. */
  readonly culprit: TaskRow | undefined;
}

function SlotLine({ row: { task, attempt, history }, culprit }: SlotLineProps) {
  const t = useTranslations('service');
  const why = useTaskHeadline();
  const stateOf = useTaskState();
  const node = useNodeOf()(task.nodeId ?? '');
  const state = stateOf(task, node);
  const hasReason = state.family === 'bad' || (state.family !== 'ok' && task.status.reason !== undefined);
  const isExplained = culprit !== undefined && why(culprit) === why(task);
  return (
    <li className="col-span-full grid min-h-8 grid-cols-subgrid items-center py-1 pr-2 pl-4">
      <span className="flex min-w-0 flex-wrap items-center gap-x-2">
        <EntityLink href={taskHref(task)} className="mono truncate py-0.5">
          {shortTaskName(task, node)}
        </EntityLink>
        <TaskRole task={task} />
      </span>
      <StateBadge state={state} />
      <span className="min-w-0 truncate text-muted">
        {node === undefined ? (
          t('noNode')
        ) : (
          <NodeLink name={nodeName(node)} id={node.id} className="font-normal!" />
        )}
      </span>
      <span className="flex items-center justify-end gap-2 text-xs text-muted">
        <span className="contents max-sm:hidden">
          <HistoryDots history={history} />
          <RelTime atMs={task.status.atMs} />
        </span>
        <span className="-my-1">
          <TaskActions task={task} name={taskName(task, node)} />
        </span>
      </span>
      {attempt === undefined ? null : (
        <p className="col-span-full text-xs text-muted">
          <span aria-hidden="true">└ </span>
          <EntityLink
            href={taskHref(attempt)}
            className="inline-flex min-h-6 items-center gap-2 font-normal!"
          >
            {t('replacement')}
            <StateBadge state={taskState(attempt)} />
          </EntityLink>
        </p>
      )}
      {!hasReason || isExplained ? null : (
        <p className="col-span-full text-xs break-words text-muted">
          <span aria-hidden="true">└ </span>
          {why(task)}
        </p>
      )}
    </li>
  );
}

/** Shows the states of a slot's last five tasks, oldest first. */
function HistoryDots({ history }: { readonly history: readonly TaskRow[] }) {
  const t = useTranslations('service');
  const label = useStateLabel();
  const nodeOf = useNodeOf();
  const shown = history
    .slice(0, HISTORY_DOTS)
    .toReversed()
    .map((task) => ({ id: task.id, state: taskState(task, nodeOf(task.nodeId ?? '')) }));
  if (shown.length === 0) {
    return null;
  }
  return (
    <span
      role="img"
      aria-label={t('attempts', { list: shown.map(({ state }) => label(state)).join(', ') })}
      className="flex items-center gap-1"
    >
      {shown.map(({ id, state }) => (
        <StateGlyph key={id} glyph={state.glyph} family={state.family} size={9} />
      ))}
    </span>
  );
}
