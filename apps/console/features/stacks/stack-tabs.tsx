'use client';

import { useSearchParams } from 'next/navigation';
import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import type { Tab } from '../../ui/layout/page.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import type { StackDriftState } from './use-stack-drift.ts';
import type { StackSummary } from './use-stacks.ts';

export const StackBackups = lazyNamed(
  async () => (await import('../backups/stack-backups.tsx')).StackBackups,
);
const StackDeployments = lazyNamed(async () => (await import('./stack-deployments.tsx')).StackDeployments);
const StackGit = lazyNamed(async () => (await import('./git/stack-git.tsx')).StackGit);
const StackRevisions = lazyNamed(async () => (await import('./stack-revisions.tsx')).StackRevisions);
const StackSource = lazyNamed(async () => (await import('./stack-source.tsx')).StackSource);

const TABS = ['overview', 'deployments', 'source', 'revisions', 'git', 'backups'] as const;
type TabKey = (typeof TABS)[number];

/** Returns the tabs of a stack, and the one that the URL selects. */
export function useStackTabs({ name }: StackSummary): { tab: TabKey; tabs: readonly Tab[] } {
  const t = useTranslations('stacks');
  const requested = useSearchParams().get('tab');
  return {
    tab: TABS.find((key) => key === requested) ?? 'overview',
    tabs: TABS.map((key) => ({
      key,
      label: t(`tabs.${key}`),
      href: routes.stack(key === 'overview' ? { name } : { name, tab: key }),
    })),
  };
}

interface StackTabBodyProps {
  readonly tab: TabKey;
  readonly summary: StackSummary;
  readonly drift: StackDriftState;
  readonly overview: ReactNode;
}

export function StackTabBody({ tab, summary, drift, overview }: StackTabBodyProps) {
  const { name, stack } = summary;
  return (
    <LazyBoundary fallback={<Loading />}>
      {tab === 'overview' ? overview : null}
      {tab === 'source' ? (
        <StackSource
          key={name}
          name={name}
          revision={stack?.revision}
          services={summary.services}
          drift={drift}
        />
      ) : null}
      {tab === 'deployments' ? <StackDeployments key={name} name={name} stack={stack} /> : null}
      {tab === 'revisions' ? <StackRevisions key={name} name={name} current={stack?.revision} /> : null}
      {tab === 'git' ? <StackGit key={name} name={name} stack={stack} /> : null}
      {tab === 'backups' ? <StackBackups key={name} stack={name} exists /> : null}
    </LazyBoundary>
  );
}
