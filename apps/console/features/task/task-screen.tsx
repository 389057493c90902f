'use client';

import { LayoutGrid } from 'lucide-react';
import { useSearchParams } from 'next/navigation';
import { Suspense, useState } from 'react';
import { useTranslations } from 'use-intl';

import { isEnded } from '@skep/reasons';

import { AbsentPage, RemovedBanner } from '../../components/cluster/absent.tsx';
import { sendDockRequest } from '../../components/dock/dock-requests.ts';
import { useIsLoaded, useRemovedRow, useRow, useTasksOf } from '../../live/live.tsx';
import { shellName, taskName, type TaskRow } from '../../live/rows.ts';
import { useTaskState } from '../../live/task-state.ts';
import { routes } from '../../navigation/routes.ts';
import { lazyNamed } from '../../ui/browser/lazy.tsx';
import { useLastKnown } from '../../ui/browser/use-last-known.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { Page, PageFill, Tabs } from '../../ui/layout/page.tsx';
import { Empty, Loading } from '../../ui/layout/states.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { useBlocked } from '../session/blocked.ts';
import { TaskOverview } from './task-overview.tsx';

const LogViewer = lazyNamed(async () => (await import('../../components/logs/log-viewer.tsx')).LogViewer);

const TaskShell = lazyNamed(async () => (await import('./task-shell.tsx')).TaskShell);

const TaskAccess = lazyNamed(async () => (await import('./task-access.tsx')).TaskAccess);

const UsageCharts = lazyNamed(async () => (await import('../usage/usage-charts.tsx')).UsageCharts);

const TABS = ['overview', 'logs', 'metrics', 'shell', 'access'] as const;

export function TaskScreen() {
  const t = useTranslations('task');
  const search = useSearchParams();
  const id = search.get('id') ?? '';
  const isLoaded = useIsLoaded();
  const found = useRow('tasks', id);
  // A crash loop removes old tasks within seconds, possibly while this page loads.
  const removed = useRemovedRow('tasks', id);
  const task = useLastKnown(found ?? removed, id);
  if (!isLoaded || task === undefined) {
    return (
      <AbsentPage
        title={t('title')}
        message={t('unknown')}
        hint={t('unknownText')}
        back={{ label: t('toServices'), href: routes.services() }}
        logsHref={routes.endedTasks({ task: id })}
      />
    );
  }
  return (
    <TaskPage
      task={task}
      isGone={found === undefined}
      tab={TABS.find((key) => key === search.get('tab')) ?? 'overview'}
    />
  );
}

interface TaskPageProps {
  readonly task: TaskRow;
  readonly isGone: boolean;
  readonly tab: (typeof TABS)[number];
}

function TaskPage({ task, isGone, tab }: TaskPageProps) {
  const t = useTranslations('task');
  const s = useTranslations('services');
  const node = useRow('nodes', task.nodeId);
  const name = taskName(task, node);
  const stateOf = useTaskState();
  useShortcuts({
    x: () => {
      if (task.status.state === 'running') {
        sendDockRequest({ kind: 'shell', taskId: task.id, name: shellName(task, node) });
      }
    },
  });
  return (
    <Page
      title={name}
      crumbs={[
        { label: s('title'), href: routes.services() },
        { label: task.serviceName, href: routes.service({ name: task.serviceName }) },
      ]}
      aside={<StateBadge state={stateOf(task, node)} />}
      actions={
        isEnded(task) ? null : (
          <LinkButton
            href={routes.map({ q: `id:${task.id}` })}
            icon={<LayoutGrid size={14} strokeWidth={1.75} />}
          >
            {t('onMap')}
          </LinkButton>
        )
      }
      tabs={
        <Tabs
          label={t('tabsLabel')}
          current={tab}
          tabs={TABS.map((key) => ({
            key,
            label: t(`tabs.${key}`),
            href: routes.task({ id: task.id, tab: key === 'overview' ? '' : key }),
          }))}
        />
      }
    >
      {isGone ? (
        <div className="px-4 pt-4 sm:px-6">
          <RemovedBanner name={name} />
        </div>
      ) : null}
      {tab === 'logs' ? (
        <PageFill>
          <Suspense fallback={<Loading />}>
            <LogViewer select={{ tasks: [task.id], previous: true }} name={name} />
          </Suspense>
        </PageFill>
      ) : null}
      {tab === 'metrics' ? (
        <div className="px-4 py-4 sm:px-6">
          <Suspense fallback={<Loading />}>
            <UsageCharts of={{ task: task.id }} />
          </Suspense>
        </div>
      ) : null}
      {tab === 'shell' ? <ShellTab task={task} name={shellName(task, node)} /> : null}
      {tab === 'access' ? (
        <Suspense fallback={<Loading />}>
          <TaskAccess task={task} />
        </Suspense>
      ) : null}
      {tab === 'overview' ? <TaskOverview task={task} /> : null}
    </Page>
  );
}

/** Shows a shell in a running task, or a link to the task that replaced it. */
function ShellTab({ task, name }: { readonly task: TaskRow; readonly name: string }) {
  const t = useTranslations('terminal');
  const blocked = useBlocked('task.exec');
  const replacement = useTasksOf('service', task.serviceId).find(
    (each) => each.slot === task.slot && each.id !== task.id && each.status.state === 'running',
  );
  // The terminal stays visible after the task ends, so that its last output can be read.
  const [wasRunning, setWasRunning] = useState(false);
  if (task.status.state === 'running' && !wasRunning) {
    setWasRunning(true);
  }
  if (task.status.state !== 'running' && !wasRunning) {
    return (
      <Empty
        title={t('needsRunning')}
        action={
          replacement === undefined ? null : (
            <LinkButton href={routes.task({ id: replacement.id, tab: 'shell' })}>{t('otherTask')}</LinkButton>
          )
        }
      >
        {t('needsRunningText')}
      </Empty>
    );
  }
  return (
    <PageFill>
      <Suspense fallback={<Loading />}>
        <TaskShell target={{ taskId: task.id }} name={name} blocked={blocked} />
      </Suspense>
    </PageFill>
  );
}
