'use client';

import type { ReactNode } from 'react';

import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { PageFill } from '../../ui/layout/page.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { editingTabOf, useApplicationTabs, type ApplicationTabs } from '../editing/application-tabs.tsx';
import type { StackDriftState } from './use-stack-drift.ts';
import type { StackSummary } from './use-stacks.ts';

export const StackBackups = lazyNamed(
  async () => (await import('../backups/stack-backups.tsx')).StackBackups,
);
const StackDeployments = lazyNamed(async () => (await import('./stack-deployments.tsx')).StackDeployments);
const StackGit = lazyNamed(async () => (await import('./git/stack-git.tsx')).StackGit);
const StackRevisions = lazyNamed(async () => (await import('./stack-revisions.tsx')).StackRevisions);
const StackSource = lazyNamed(async () => (await import('./stack-source.tsx')).StackSource);
const ApplicationEditor = lazyNamed(
  async () => (await import('../editing/application-editor.tsx')).ApplicationEditor,
);
const LogViewer = lazyNamed(async () => (await import('../../components/logs/log-viewer.tsx')).LogViewer);

/** Returns the tabs of a stack, and the one that the URL selects. */
export function useStackTabs({ name, stack }: StackSummary): ApplicationTabs {
  return useApplicationTabs(
    [
      ['overview'],
      ['deployments', 'revisions'],
      ['logs'],
      ['variables'],
      ['domains'],
      ['scaling'],
      ['backups'],
      stack?.git === undefined ? ['source', 'git'] : ['git', 'source'],
    ],
    (tab) => routes.stack({ name, tab }),
  );
}

interface StackTabBodyProps {
  readonly summary: StackSummary;
  readonly drift: StackDriftState;
  readonly overview: ReactNode;
}

export function StackTabBody({ summary, drift, overview }: StackTabBodyProps) {
  const { name, stack } = summary;
  const { tab, view, viewSwitch } = useStackTabs(summary);
  return (
    <>
      {viewSwitch}
      <LazyBoundary fallback={<Loading />}>
        {view === 'overview' ? overview : null}
        {view === 'source' ? (
          <StackSource
            key={name}
            name={name}
            revision={stack?.revision}
            services={summary.services}
            drift={drift}
          />
        ) : null}
        {view === 'deployments' ? <StackDeployments key={name} name={name} stack={stack} /> : null}
        {view === 'revisions' ? <StackRevisions key={name} name={name} current={stack?.revision} /> : null}
        {view === 'git' ? <StackGit key={name} name={name} stack={stack} /> : null}
        {view === 'backups' ? <StackBackups key={name} stack={name} exists /> : null}
        {view === 'logs' ? (
          <PageFill>
            <LogViewer
              select={{ stacks: [name], previous: true }}
              name={name}
              endedHref={routes.endedTasks({ stack: name })}
            />
          </PageFill>
        ) : null}
      </LazyBoundary>
      <LazyBoundary fallback={editingTabOf(tab) && <Loading />}>
        <ApplicationEditor key={name} stack={name} tab={editingTabOf(tab)} />
      </LazyBoundary>
    </>
  );
}
