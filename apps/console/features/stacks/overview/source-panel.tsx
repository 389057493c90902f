'use client';

import { useTranslations } from 'use-intl';

import type { StackRow } from '../../../live/rows.ts';
import { routes } from '../../../navigation/routes.ts';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { Fact, FactsPanel } from '../../../ui/layout/panel.tsx';
import { toProblem, useProblemText } from '../../../ui/status/problem.tsx';
import { FailureText } from '../../deployments/failure-text.tsx';
import { OutcomeLink } from '../../deployments/outcome.tsx';
import { DriftBadge } from '../drift-badge.tsx';
import { SHORT_COMMIT } from '../git/sync-banner.tsx';
import type { GitStatus } from '../git/use-git-status.ts';
import type { StackSummary } from '../stacks-screen.tsx';
import type { StackDriftState } from '../use-stack-drift.ts';

interface SourcePanelProps {
  readonly summary: StackSummary;
  readonly drift: StackDriftState;
  readonly git: GitStatus;
}

/** Panel that shows what a stack was deployed from, and whether it still matches. */
export function SourcePanel({ summary: { name, stack, deployment }, drift, git }: SourcePanelProps) {
  const t = useTranslations('stacks');
  return (
    <FactsPanel title={t('overview.deployment')}>
      <Fact name={t('revision')}>
        {stack === undefined ? (
          <span className="text-muted">{t('noRevision')}</span>
        ) : (
          <EntityLink href={routes.stack({ name, tab: 'revisions' })} className="mono">
            #{stack.revision}
          </EntityLink>
        )}
      </Fact>
      {deployment === undefined ? null : (
        <Fact name={t('lastDeployment')}>
          <OutcomeLink deployment={deployment} />
          <FailureText failure={deployment.failure} />
        </Fact>
      )}
      <Fact name={t('overview.drift')}>
        {drift.status === 'drifted' ? <DriftBadge /> : t(`overview.driftStatus.${drift.status}`)}
        {drift.status === 'unavailable' ? <p className="text-xs text-muted">{drift.reason}</p> : null}
      </Fact>
      <Fact name={t('overview.gitSync')}>
        {stack?.git === undefined ? (
          <EntityLink href={routes.stack({ name, tab: 'git' })} className="font-normal!">
            {t('overview.sync.off')}
          </EntityLink>
        ) : (
          <SyncState name={name} status={git} />
        )}
      </Fact>
      {stack?.git === undefined ? null : <Repository git={stack.git} />}
    </FactsPanel>
  );
}

function SyncState({ name, status: { data, error } }: { readonly name: string; readonly status: GitStatus }) {
  const t = useTranslations('stacks.overview');
  const problemText = useProblemText();
  const view = data?.git ?? undefined;
  if (error !== undefined || view === undefined) {
    return error === undefined ? t('driftStatus.checking') : problemText(toProblem(error));
  }
  const settled = view.error === undefined ? (view.isReplaced ? 'replaced' : 'synced') : 'failed';
  return (
    <>
      <EntityLink href={routes.stack({ name, tab: 'git' })}>
        {t(`sync.${view.runningSync === undefined ? settled : 'building'}`)}
      </EntityLink>
      {view.lastPollAtMs === undefined ? null : (
        <span className="text-muted">
          {' · '}
          {t('checked')} <RelTime atMs={view.lastPollAtMs} />
        </span>
      )}
    </>
  );
}

function Repository({ git: { address, ref, commit } }: { readonly git: NonNullable<StackRow['git']> }) {
  const t = useTranslations('stackGit');
  return (
    <>
      <Fact name={t('repository')}>
        <code className="break-all">{address}</code>
      </Fact>
      <Fact name={t('reference')}>{ref === undefined ? t('defaultBranch') : <code>{ref}</code>}</Fact>
      <Fact name={t('commit')}>
        <code title={commit.id}>{commit.id.slice(0, SHORT_COMMIT)}</code> {commit.subject}
      </Fact>
    </>
  );
}
