'use client';

import clsx from 'clsx';
import Link from 'next/link';
import { useTranslations } from 'use-intl';

import type { ServiceRevisionView } from '@skep/contract';
import type { ViewState } from '@skep/reasons';

import { useNodeOf } from '../../../live/live.tsx';
import type { TaskRow } from '../../../live/rows.ts';
import { useTaskState } from '../../../live/task-state.ts';
import { taskHref } from '../../../navigation/routes.ts';
import { SlotBar } from '../../../ui/status/slot-bar.tsx';
import { StateBadge, useStateLabel } from '../../../ui/status/state-badge.tsx';
import { FAMILY_TEXT, StateGlyph } from '../../../ui/status/state-glyph.tsx';
import { revisionOfTasks } from '../revision-number.ts';
import { shortTaskName } from '../task-name.ts';
import type { RolloutReport } from './rollout-report.ts';

const TILES_MAX = 60;

interface Tile {
  readonly task: TaskRow;
  readonly name: string;
  readonly state: ViewState;
}

/** Shows the number of tasks in each state, largest count first. */
function Counts({ tiles }: { readonly tiles: readonly Tile[] }) {
  const byState = Map.groupBy(tiles, ({ state }) => state.label);
  const groups = [...byState.values()].toSorted((a, b) => b.length - a.length);
  return (
    <ul className="mt-1.5 flex flex-wrap gap-x-4 gap-y-1 text-xs">
      {groups.map((group) =>
        group[0] === undefined ? null : (
          <li key={group[0].state.label} className="inline-flex items-baseline gap-1.5">
            <span className="figures">{group.length}</span>
            <StateBadge state={group[0].state} />
          </li>
        ),
      )}
    </ul>
  );
}

interface LaneProps {
  readonly title: string;
  readonly revision: number | string | undefined;
  readonly tasks: readonly TaskRow[];
  readonly isOld: boolean;
}

function Lane({ title, revision, tasks, isOld }: LaneProps) {
  const t = useTranslations('service');
  const nodeOf = useNodeOf();
  const label = useStateLabel();
  const stateOf = useTaskState();
  const tiles = tasks.map((task): Tile => {
    const node = task.nodeId === undefined ? undefined : nodeOf(task.nodeId);
    return { task, name: shortTaskName(task, node), state: stateOf(task, node) };
  });
  return (
    <div className="min-w-0 flex-1 basis-64">
      <h3 className="mb-1.5 text-xs text-muted">
        <span className="mr-1 font-medium text-text">{title}</span>{' '}
        {revision === undefined ? null : `${t('revisionNumber', { revision })} · `}
        {t('taskCount', { count: tasks.length })}
      </h3>
      {tiles.length === 0 ? (
        <p className="flex h-7 items-center text-xs text-muted">{isOld ? t('noneLeft') : t('noneYet')}</p>
      ) : tiles.length > TILES_MAX ? (
        <>
          <SlotBar slots={tiles.map(({ state }) => state.family)} label={title} size="large" />
          <Counts tiles={tiles} />
        </>
      ) : (
        <ul className="flex flex-wrap gap-1">
          {tiles.map(({ task, name, state }) => (
            <li key={task.id} className="max-w-full animate-rise">
              <Link
                href={taskHref(task)}
                prefetch={false}
                className={clsx(
                  'inline-flex h-7 max-w-full items-center gap-1.5 rounded-sm border border-line px-2 text-xs hover:border-control',
                  isOld && 'opacity-70',
                  FAMILY_TEXT[state.family],
                )}
              >
                <StateGlyph glyph={state.glyph} family={state.family} size={10} />
                <span className="truncate font-mono text-text">{name}</span>
                <span className={state.family === 'ok' ? 'sr-only' : 'whitespace-nowrap'}>
                  {label(state)}
                </span>
              </Link>
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}

interface RolloutLanesProps {
  readonly report: RolloutReport;
  readonly specVersion: number;
  readonly revisions: readonly ServiceRevisionView[];
}

/** Shows the old and the new tasks side by side, in slot order. */
export function RolloutLanes({
  report: { isRollback, old, fresh },
  specVersion,
  revisions,
}: RolloutLanesProps) {
  const t = useTranslations('service');
  const oldRevision = revisionOfTasks(
    old.map((task) => task.specVersion),
    revisions,
  );
  return (
    <div className="flex flex-wrap gap-4">
      <Lane
        title={isRollback ? t('failedVersion') : t('oldVersion')}
        revision={oldRevision}
        tasks={old}
        isOld
      />
      <Lane
        title={isRollback ? t('formerVersion') : t('newVersion')}
        revision={revisionOfTasks([specVersion], revisions)}
        tasks={fresh}
        isOld={false}
      />
    </div>
  );
}
