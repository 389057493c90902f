'use client';

import { useTranslations } from 'use-intl';

import { isEnded, slotKeyOf, slotsOf, taskState, type Slot } from '@skep/reasons';

import { useTaskUsage } from '../../api/use-usage.ts';
import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { ContainerGauges } from '../../components/cluster/usage-gauges.tsx';
import { useTaskHeadline } from '../../components/cluster/use-explanations.ts';
import { useNodeOf, useRow, useRows, useTasksOf } from '../../live/live.tsx';
import { nodeName, type TaskRow } from '../../live/rows.ts';
import { useTaskState } from '../../live/task-state.ts';
import { taskHref } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { CopyButton } from '../../ui/controls/copy.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { useExitNotes } from './exit-notes.ts';
import { Lifecycle } from './lifecycle.tsx';
import { LoopCard, WhyCard } from './why-card.tsx';

const TaskSpec = lazyNamed(async () => (await import('./task-spec.tsx')).TaskSpec);
const TaskProbes = lazyNamed(async () => (await import('./task-probes.tsx')).TaskProbes);

/** Tab that shows a task's state, failure reason, placement and spec. */
export function TaskOverview({ task }: { readonly task: TaskRow }) {
  const t = useTranslations('task');
  const node = useRow('nodes', task.nodeId);
  const stateOf = useTaskState();
  const state = taskState(task, node);
  const slot = useSlot(task);
  const hasProblem =
    state.family === 'bad' || (['wait', 'warn'].includes(state.family) && task.status.reason !== undefined);
  const isExplained = hasProblem || task.status.state === 'complete';
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      <Panel title={t('lifecycle')}>
        <Lifecycle task={task} state={stateOf(task, node)} />
      </Panel>
      {isExplained ? <WhyCard task={task} isBad={state.family === 'bad'} /> : null}
      {!isEnded(task) && slot?.current?.id === task.id ? (
        <LoopCard task={task} last={slot.history.find((attempt) => isEnded(attempt))} />
      ) : null}
      {task.status.state === 'running' ? <TaskUsage task={task} /> : null}
      <div className="grid items-start gap-4 lg:grid-cols-2">
        <div className="min-w-0 space-y-4">
          <Panel title={t('details')}>
            <TaskFacts task={task} isExitShown={isExplained} />
          </Panel>
          <LazyBoundary>
            <TaskProbes task={task} />
          </LazyBoundary>
        </div>
        <div className="min-w-0 space-y-4">
          <Panel title={t('attempts')} isFlush>
            <Attempts task={task} slot={slot} />
          </Panel>
          <LazyBoundary>
            <TaskSpec task={task} />
          </LazyBoundary>
        </div>
      </div>
    </div>
  );
}

function TaskUsage({ task }: { readonly task: TaskRow }) {
  const usage = useTaskUsage('id', task.id);
  const sample = usage.of(task.id)?.usage;
  const service = useRow('services', task.serviceId);
  return usage.isSettled && sample === undefined ? null : (
    <ContainerGauges usage={sample} resources={service?.spec.task.resources} />
  );
}

interface TaskFactsProps {
  readonly task: TaskRow;
  /** Whether the failure card above already shows the exit code. */
  readonly isExitShown: boolean;
}

function TaskFacts({ task, isExitShown }: TaskFactsProps) {
  const t = useTranslations('task');
  const exitNotes = useExitNotes();
  const node = useRow('nodes', task.nodeId);
  const networks = useRows('networks');
  const { container } = task.status;
  return (
    <Facts>
      <Fact name={t('node')}>
        {node === undefined ? t('noNode') : <NodeLink name={nodeName(node)} id={node.id} />}
      </Fact>
      <Fact name={t('image')}>
        <code className="break-all">{task.image}</code>
      </Fact>
      <Fact name={t('id')}>
        <code>{task.id}</code>
        <CopyButton text={task.id} className="-my-1.5" />
      </Fact>
      {container?.containerId === undefined ? null : (
        <Fact name={t('container')}>
          <code>{container.containerId.slice(0, 12)}</code>
          <CopyButton text={container.containerId} className="-my-1.5" />
        </Fact>
      )}
      {container?.exitCode === undefined || isExitShown ? null : (
        <Fact name={t('exit')}>{[container.exitCode, ...exitNotes(task)].join(' · ')}</Fact>
      )}
      {container?.health === undefined || container.health === 'none' ? null : (
        <Fact name={t('health')}>{t(`healthStates.${container.health}`)}</Fact>
      )}
      {task.networks.map((attachment) => (
        <Fact key={attachment.networkId} name={t('network')}>
          <code>{attachment.addresses.join(', ')}</code>{' '}
          <span className="text-muted">
            {networks.find(({ id }) => id === attachment.networkId)?.spec.name}
          </span>
        </Fact>
      ))}
      <Fact name={t('desired')}>{task.desiredState}</Fact>
      <Fact name={t('created')}>
        <RelTime atMs={task.createdAtMs} />
      </Fact>
    </Facts>
  );
}

function useSlot(task: TaskRow): Slot | undefined {
  const siblings = useTasksOf('service', task.serviceId);
  return slotsOf(siblings).find(({ key }) => key === slotKeyOf(task));
}

interface AttemptsProps {
  readonly task: TaskRow;
  readonly slot: Slot | undefined;
}

/** Lists all tasks of the same slot. */
function Attempts({ task, slot }: AttemptsProps) {
  const t = useTranslations('task');
  const why = useTaskHeadline();
  const stateOf = useTaskState();
  const nodeOf = useNodeOf();
  const attempts = [slot?.current, ...(slot?.history ?? [])].filter((each) => each !== undefined);
  return (
    <ul className="divide-y divide-line/60">
      {attempts.map((attempt) => (
        <li key={attempt.id} className="px-4 py-2">
          <div className="grid grid-cols-[minmax(0,1fr)_6.5rem_6rem] items-baseline gap-3">
            <StateBadge
              state={stateOf(attempt, attempt.nodeId === undefined ? undefined : nodeOf(attempt.nodeId))}
            />
            {attempt.id === task.id ? (
              <span className="text-xs text-muted">{t('thisTask')}</span>
            ) : (
              <EntityLink href={taskHref(attempt)} className="mono">
                {attempt.id.slice(0, 12)}
              </EntityLink>
            )}
            <span className="text-right text-xs text-muted">
              <RelTime atMs={attempt.status.atMs} />
            </span>
          </div>
          {isEnded(attempt) && attempt.status.state !== 'shutdown' ? (
            <p className="truncate text-xs text-muted">{why(attempt)}</p>
          ) : null}
        </li>
      ))}
    </ul>
  );
}
