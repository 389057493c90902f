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

interface StackTilesProps {
  readonly summary: StackSummary;
  readonly domains: Domains;
  readonly drift: StackDriftState;
  readonly git: GitStatus;
}

/** Shows a stack's addresses, its last deployment, its source and its tasks. */
export function StackTiles({
  summary: { name, stack, services, deployment },
  domains,
  drift,
  git,
}: StackTilesProps) {
  const t = useTranslations('stacks');
  const all = useTranslations();
  const source = stack?.git;
  return (
    <Tiles>
      <AddressTile
        services={services}
        domains={domains}
        domainsHref={routes.stack({ name, tab: 'domains' })}
      />
      <Tile name={deployment?.state === 'live' ? all('service.summary.live') : t('lastDeployment')}>
        <p className="flex items-baseline gap-2">
          {stack === undefined ? (
            t('noRevision')
          ) : (
            <EntityLink
              href={routes.stack({ name, tab: 'revisions' })}
              className="min-w-6 text-md font-semibold figures"
            >
              #{stack.revision}
            </EntityLink>
          )}
          {source === undefined ? (
            <span className="truncate">{deployment?.message}</span>
          ) : (
            <code title={source.commit.id}>{source.commit.id.slice(0, SHORT_COMMIT)}</code>
          )}
        </p>
        {deployment === undefined ? null : <DeploymentLine deployment={deployment} />}
      </Tile>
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
