'use client';

import { useTranslations } from 'use-intl';

import type { Domains } from '../../../api/use-domains.ts';
import { routes } from '../../../navigation/routes.ts';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { toProblem, useProblemText } from '../../../ui/status/problem.tsx';
import { DeploymentLine } from '../../deployments/outcome.tsx';
import { AddressTile, ApplicationTasks, Tile, Tiles } from '../../services/summary-tiles.tsx';
import { DriftBadge } from '../drift-badge.tsx';
import { SHORT_COMMIT } from '../git/sync-banner.tsx';
import type { GitStatus } from '../git/use-git-status.ts';
import type { StackDriftState } from '../use-stack-drift.ts';
import type { StackSummary } from '../use-stacks.ts';
import { shownRelease } from './shown-release.ts';

interface StackTilesProps {
  readonly summary: StackSummary;
  readonly domains: Domains;
  readonly drift: StackDriftState;
  readonly git: GitStatus;
}

/** Shows a stack's addresses, its live release, its source and its tasks. */
export function StackTiles({ summary, domains, drift, git }: StackTilesProps) {
  const t = useTranslations('stacks');
  const all = useTranslations();
  const { name, stack, services } = summary;
  const source = stack?.git;
  return (
    <Tiles>
      <AddressTile
        services={services}
        domains={domains}
        domainsHref={routes.stack({ name, tab: 'domains' })}
      />
      <Release summary={summary} isDrifted={drift.status === 'drifted'} />
      <Tile name={all('editing.tabs.source')}>
        {source === undefined ? (
          <p>{t(stack === undefined ? 'noSource' : 'overview.composeFile')}</p>
        ) : (
          <p title={source.address} className="mono truncate">
            {source.address.replace(/^https:\/\/|\.git$/g, '')} {source.ref}
          </p>
        )}
        <p className="text-xs text-muted">
          {source === undefined ? null : (
            <>
              <SyncState name={name} status={git} /> ·{' '}
            </>
          )}
          {t('overview.drift')}{' '}
          {drift.status === 'drifted' ? <DriftBadge /> : t(`overview.driftStatus.${drift.status}`)}
        </p>
        {drift.status === 'unavailable' ? <p className="text-xs text-muted">{drift.reason}</p> : null}
      </Tile>
      <Tile name={all('service.summary.healthy')}>
        <ApplicationTasks services={services} />
      </Tile>
    </Tiles>
  );
}

/** Shows the release that serves, and below it the current deployment, which may be that of another revision. */
function Release({
  summary: { name, stack, deployment },
  isDrifted,
}: {
  readonly summary: StackSummary;
  readonly isDrifted: boolean;
}) {
  const t = useTranslations('stacks');
  const all = useTranslations();
  const { revision, commit, status, isOwnDeployment } = shownRelease(stack, deployment, isDrifted);
  const titles = {
    live: all('service.summary.live'),
    partlyRolledBack: t('partlyRolledBack'),
    notLive: t('lastDeployment'),
  };
  const subject =
    deployment?.kind === 'service'
      ? deployment.name
      : deployment?.revision === undefined
        ? undefined
        : `#${String(deployment.revision)}`;
  return (
    <Tile name={titles[status]}>
      <p className="flex items-baseline gap-2">
        {revision === undefined ? (
          t('noRevision')
        ) : (
          <EntityLink
            href={routes.stack({ name, tab: 'revisions' })}
            className="min-w-6 text-md font-semibold figures"
          >
            #{revision}
          </EntityLink>
        )}
        {commit === undefined ? (
          <span className="truncate">{isOwnDeployment ? deployment?.message : null}</span>
        ) : (
          <code title={commit}>{commit.slice(0, SHORT_COMMIT)}</code>
        )}
      </p>
      {deployment === undefined ? null : (
        <div className="flex min-w-0 items-center gap-2">
          {isOwnDeployment ? null : (
            <span className="truncate text-xs text-muted">{subject ?? t('newCommit')}</span>
          )}
          <DeploymentLine deployment={deployment} />
        </div>
      )}
    </Tile>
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
