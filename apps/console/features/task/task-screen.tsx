'use client';

import { SquareTerminal } from 'lucide-react';
import { useSearchParams } from 'next/navigation';
import { useEffect, useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { isTaskEnterable } from '@skep/model/task-readiness';
import { isEnded } from '@skep/reasons';

import { AbsentPage, RemovedBanner } from '../../components/cluster/absent.tsx';
import { sendDockRequest } from '../../components/dock/dock-requests.ts';
import { shellBlocker } from '../../components/tasks/task-rows.ts';
import { useIsLoaded, useRemovedRow, useRow, useRows, useTasksOf } from '../../live/live.tsx';
import { shellName, stackOf, taskName, type TaskRow } from '../../live/rows.ts';
import { useTaskState } from '../../live/task-state.ts';
import { useCrumbs } from '../../navigation/crumbs.ts';
import { routes, slotQuery, taskHref } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { useNavigate } from '../../ui/browser/navigate.tsx';
import { replaceQuery } from '../../ui/browser/query-state.ts';
import { useLastKnown } from '../../ui/browser/use-last-known.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { PageActions } from '../../ui/layout/page-actions.tsx';
import { Page, PageFill, Tabs } from '../../ui/layout/page.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { Empty, Loading } from '../../ui/layout/states.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { useBlocked } from '../session/blocked.ts';
import { latestAttempt } from './latest-attempt.ts';
import { TaskOverview } from './task-overview.tsx';

const LogViewer = lazyNamed(async () => (await import('../../components/logs/log-viewer.tsx')).LogViewer);

const TaskShell = lazyNamed(async () => (await import('./task-shell.tsx')).TaskShell);

const TaskAccess = lazyNamed(async () => (await import('./task-access.tsx')).TaskAccess);

const UsageCharts = lazyNamed(async () => (await import('../usage/usage-charts.tsx')).UsageCharts);

const TABS = ['overview', 'logs', 'metrics', 'shell', 'access'] as const;

type Tab = (typeof TABS)[number];

export function TaskScreen() {
  const t = useTranslations('task');
  const search = useSearchParams();
  const id = search.get('id') ?? '';
  const tab = TABS.find((key) => key === search.get('tab')) ?? 'overview';
  const isLoaded = useIsLoaded();
  const { task, isGone } = useTask(id);
  const service = useRows('services').find(({ spec }) => spec.name === search.get('service'));
  const latest = latestAttempt(useTasksOf('service', service?.id), search);
  // Some links have only the ID. The address gets the slot too, because users reload and share it.
  const taskWithoutSlot = search.has('slot') || search.has('node') ? undefined : task;
  useEffect(() => {
    if (taskWithoutSlot !== undefined) {
      replaceQuery(slotQuery(taskWithoutSlot));
    }
  }, [taskWithoutSlot]);
  if (isLoaded && task !== undefined) {
    return <TaskPage task={task} isGone={isGone} tab={tab} />;
  }
  if (isLoaded && latest !== undefined) {
    return <LatestAttempt key={id} removedId={id} latest={latest} tab={tab} />;
  }
  const name = service?.spec.name;
  return (
    <AbsentPage
      title={t('title')}
      message={t('unknown')}
      hint={t('unknownText')}
      back={
        name === undefined
          ? { label: t('toServices'), href: routes.services() }
          : { label: t('toService', { name }), href: routes.service({ name }) }
      }
      logsHref={routes.endedTasks({ task: id })}
    />
  );
}

/** Returns a task, or its last known state. A crash loop removes tasks within seconds, even while the page loads. */
function useTask(id: string): { readonly task: TaskRow | undefined; readonly isGone: boolean } {
  const found = useRow('tasks', id);
  const removed = useRemovedRow('tasks', id);
  return { task: useLastKnown(found ?? removed, id), isGone: found === undefined };
}

interface LatestAttemptProps {
  readonly removedId: string;
  readonly latest: TaskRow;
  readonly tab: Tab;
}

/** Shows the latest attempt in the slot of a removed task. It stays on that attempt while a crash loop adds more. */
function LatestAttempt({ removedId, latest, tab }: LatestAttemptProps) {
  const t = useTranslations('task');
  const [id] = useState(latest.id);
  const { task = latest, isGone } = useTask(id);
  const logs = <LinkButton href={routes.endedTasks({ task: removedId })}>{t('removedLogs')}</LinkButton>;
  // A link to one task must not open a shell in another.
  return (
    <TaskPage task={task} isGone={isGone} tab={tab === 'shell' || tab === 'access' ? 'overview' : tab}>
      <Banner tone="off" role="status" actions={logs}>
        {t('replaced', { id: removedId.slice(0, 12) })}
      </Banner>
    </TaskPage>
  );
}

interface TaskPageProps {
  readonly task: TaskRow;
  readonly isGone: boolean;
  readonly tab: Tab;
  /** A banner above the tab's content. */
  readonly children?: ReactNode;
}

function TaskPage({ task, isGone, tab, children }: TaskPageProps) {
  const t = useTranslations('task');
  const node = useRow('nodes', task.nodeId);
  const name = taskName(task, node);
  const stateOf = useTaskState();
  const crumbs = useCrumbs(stackOf(useRow('services', task.serviceId)?.spec.labels), task.serviceName);
  const tasks = useTranslations('tasks');
  const navigate = useNavigate();
  const blocker = shellBlocker(task, node);
  const shell = {
    key: 'shell',
    label: t('openShell'),
    icon: <SquareTerminal size={14} />,
    blocked: useBlocked('task.exec') ?? (blocker && tasks(blocker)),
    onSelect: () => sendDockRequest({ kind: 'shell', taskId: task.id, name: shellName(task, node) }),
  };
  const onMap = {
    key: 'map',
    label: t('onMap'),
    onSelect: () => navigate(routes.map({ q: `id:${task.id}` })),
  };
  useShortcuts({ x: () => isTaskEnterable(task) && shell.onSelect() });
  return (
    <Page
      title={name}
      crumbs={crumbs}
      aside={<StateBadge state={stateOf(task, node)} />}
      actions={
        isEnded(task) ? null : (
          <PageActions label={t('actionsOf', { name })} primary={shell} entries={[onMap]} />
        )
      }
      tabs={
        <Tabs
          label={t('tabsLabel')}
          current={tab}
          tabs={TABS.map((key) => ({
            key,
            label: t(`tabs.${key}`),
            href: taskHref(task, key === 'overview' ? '' : key),
          }))}
        />
      }
    >
      {children === undefined ? null : <div className="px-4 pt-4 sm:px-6">{children}</div>}
      {isGone ? (
        <div className="px-4 pt-4 sm:px-6">
          <RemovedBanner name={name} />
        </div>
      ) : null}
      {tab === 'logs' ? <LogsTab task={task} name={name} /> : null}
      {tab === 'metrics' ? <MetricsTab task={task} isGone={isGone} /> : null}
      {tab === 'shell' ? <ShellTab task={task} name={shellName(task, node)} /> : null}
      {tab === 'access' ? (
        <LazyBoundary fallback={<Loading />}>
          <TaskAccess task={task} />
        </LazyBoundary>
      ) : null}
      {tab === 'overview' ? <TaskOverview task={task} /> : null}
    </Page>
  );
}

/** A container that failed to start can still have output, such as that of a hook. */
const hasNoContainer = ({ status, startedAtMs }: TaskRow) =>
  startedAtMs === undefined && status.state !== 'running' && status.container?.containerId === undefined;

function NotStarted({ task }: { readonly task: TaskRow }) {
  const t = useTranslations('task');
  return <Empty title={t(isEnded(task) ? 'neverStarted' : 'notStarted')}>{t('notStartedText')}</Empty>;
}

function LogsTab({ task, name }: { readonly task: TaskRow; readonly name: string }) {
  return hasNoContainer(task) ? (
    <NotStarted task={task} />
  ) : (
    <PageFill>
      <LazyBoundary fallback={<Loading />}>
        <LogViewer select={{ tasks: [task.id], previous: true }} name={name} />
      </LazyBoundary>
    </PageFill>
  );
}

function MetricsTab({ task, isGone }: Pick<TaskPageProps, 'task' | 'isGone'>) {
  const t = useTranslations('task');
  if (hasNoContainer(task)) {
    return <NotStarted task={task} />;
  }
  return isGone ? (
    <Empty title={t('metricsRemoved')}>{t('metricsRemovedText')}</Empty>
  ) : (
    <div className="px-4 py-4 sm:px-6">
      <LazyBoundary fallback={<Loading />}>
        <UsageCharts of={{ task: task.id }} />
      </LazyBoundary>
    </div>
  );
}

/** Shows a shell in a running task, or a link to the task that replaced it. */
function ShellTab({ task, name }: { readonly task: TaskRow; readonly name: string }) {
  const t = useTranslations('terminal');
  const blocked = useBlocked('task.exec');
  const replacement = useTasksOf('service', task.serviceId).find(
    (each) => each.slot === task.slot && each.id !== task.id && isTaskEnterable(each),
  );
  // The terminal stays visible after the task ends, so that its last output can be read.
  const [wasRunning, setWasRunning] = useState(false);
  if (isTaskEnterable(task) && !wasRunning) {
    setWasRunning(true);
  }
  if (!isTaskEnterable(task) && !wasRunning) {
    return (
      <Empty
        title={t('needsRunning')}
        action={
          replacement === undefined ? null : (
            <LinkButton href={taskHref(replacement, 'shell')}>{t('otherTask')}</LinkButton>
          )
        }
      >
        {t('needsRunningText')}
      </Empty>
    );
  }
  return (
    <PageFill>
      <LazyBoundary fallback={<Loading />}>
        <TaskShell target={{ taskId: task.id }} name={name} blocked={blocked} />
      </LazyBoundary>
    </PageFill>
  );
}
