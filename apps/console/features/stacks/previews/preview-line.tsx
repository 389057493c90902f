'use client';

import { ExternalLink } from 'lucide-react';
import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { PreviewView } from '@skep/contract';
import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import type { ViewState } from '@skep/reasons';

import { useSyncedCall } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import { routes } from '../../../navigation/routes.ts';
import { Button, RemoveButton } from '../../../ui/controls/button.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { DateTime } from '../../../ui/format/quantity.tsx';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { Banner, Fact, Facts } from '../../../ui/layout/panel.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { StateBadge } from '../../../ui/status/state-badge.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { useProjects } from '../../session/session.tsx';
import { SHORT_COMMIT } from '../git/sync-banner.tsx';
import { webUrlOf, type PreviewSettings } from './preview-form.ts';

const STYLES: Readonly<Record<PreviewView['state'] | 'sleeping' | 'degraded', Omit<ViewState, 'label'>>> = {
  awaitingApproval: { family: 'warn', glyph: 'attention' },
  queued: { family: 'wait', glyph: 'pending' },
  seeding: { family: 'go', glyph: 'starting' },
  deploying: { family: 'go', glyph: 'starting' },
  live: { family: 'ok', glyph: 'running' },
  sleeping: { family: 'off', glyph: 'paused' },
  degraded: { family: 'warn', glyph: 'attention' },
  failed: { family: 'bad', glyph: 'failed' },
  removing: { family: 'off', glyph: 'stopped' },
  removed: { family: 'off', glyph: 'stopped' },
};

interface PreviewProps {
  readonly stack: string;
  readonly item: PreviewView;
  /** Null while the previews are removed after they were turned off. */
  readonly settings: PreviewSettings | null;
  readonly onChanged: () => void;
}

/** Shows a link in a new tab, or only its text if the URL is not a web address. */
function WebLink({ url, children }: { readonly url: string | undefined; readonly children: ReactNode }) {
  const d = useTranslations('domains');
  const href = webUrlOf(url);
  return href === undefined ? (
    <span>{children}</span>
  ) : (
    <a href={href} target="_blank" rel="noreferrer" className="inline-flex min-h-6 items-center gap-1 link">
      {children}
      <ExternalLink size={12} aria-hidden="true" className="shrink-0" />
      <span className="sr-only">{d('newTab')}</span>
    </a>
  );
}

/** Shows one preview. Its title, author and branch are untrusted text, which `bdi` keeps from reordering the line. */
export function PreviewLine(props: PreviewProps) {
  const { item, settings } = props;
  const { pullRequest, branch, state, isSleeping = false, error } = item;
  const t = useTranslations('previews');
  const healthy = state === 'live' && isSleeping ? 'sleeping' : state;
  const shown = item.isDegraded === true ? 'degraded' : healthy;
  return (
    <li className="flex flex-wrap items-start gap-x-4 gap-y-1 border-t border-line/60 py-2 last:pb-0">
      <StateBadge state={{ ...STYLES[shown], label: `preview.${shown}` }} className="min-h-6 lg:w-48" />
      <div className="min-w-0 flex-1 basis-96 wrap-anywhere">
        <p className="flex min-h-6 items-baseline gap-2 font-medium">
          <span className="shrink-0">
            {pullRequest === undefined ? (
              t('branch')
            ) : (
              <WebLink url={pullRequest.url}>#{pullRequest.number}</WebLink>
            )}
          </span>
          <bdi className="line-clamp-2">{pullRequest?.title ?? branch}</bdi>
        </p>
        <Details item={item} settings={settings} />
        {error === undefined ? null : <p className="mt-1 text-xs whitespace-pre-wrap text-bad">{error}</p>}
      </div>
      {settings === null ? null : <Actions {...props} />}
    </li>
  );
}

function Details({ item, settings }: Pick<PreviewProps, 'item' | 'settings'>) {
  const { name, pullRequest, branch, commit, deployedCommit = commit, url, state, expiresAtMs } = item;
  const t = useTranslations('previews');
  const isMember = useProjects().some((project) => project.name === settings?.project);
  const hasStack = state !== 'removed' && (item.deployedCommit ?? item.deploymentId) !== undefined;
  return (
    <>
      <p className="flex flex-wrap items-center gap-x-3 text-xs text-muted">
        {pullRequest === undefined ? null : (
          <span>
            {t.rich(pullRequest.isFork ? 'fromFork' : 'fromBranch', {
              author: () => <bdi>{pullRequest.author}</bdi>,
              branch: () => <bdi className="mono">{branch}</bdi>,
            })}
          </span>
        )}
        <code title={commit}>{commit.slice(0, SHORT_COMMIT)}</code>
        {deployedCommit === commit ? null : (
          <span>{t('runs', { commit: deployedCommit.slice(0, SHORT_COMMIT) })}</span>
        )}
        {expiresAtMs === undefined ? null : (
          <span>{t.rich('expires', { time: () => <DateTime atMs={expiresAtMs} /> })}</span>
        )}
      </p>
      {hasStack ? (
        <p className="flex flex-wrap items-center gap-x-3 text-xs text-muted">
          {url === undefined ? null : <WebLink url={url}>{url.replace(/^https:\/\//, '')}</WebLink>}
          {isMember ? (
            <EntityLink href={routes.stack({ name })} className="leading-6">
              {t('stack', { name })}
            </EntityLink>
          ) : (
            t('stack', { name })
          )}
        </p>
      ) : null}
    </>
  );
}

function Actions({ stack, item, onChanged }: PreviewProps) {
  const { name, state, pullRequest, branch } = item;
  const t = useTranslations('previews');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('stack.write');
  const params = { stack, preview: name };
  const args = `${stack} ${shellQuoteIfNeeded(String(pullRequest?.number ?? name))}`;
  const redeploy = useMutation(() => syncedCall('redeployPreview', { params }).finally(onChanged));
  // The commit is that of the click, so a push cannot replace it while the dialog is open.
  const approval = useConfirmation((commit: string) => ({
    title:
      pullRequest === undefined
        ? t('approveBranchTitle', { branch })
        : t('approveTitle', { number: String(pullRequest.number) }),
    text: t('approveText'),
    confirm: t('confirmApprove'),
    tone: 'primary',
    command: `swarm preview approve --commit ${commit} ${args}`,
    act: () => syncedCall('approvePreview', { params, body: { commit } }).finally(onChanged),
    children: (
      <>
        <Banner tone="warn">{t(pullRequest?.isFork === true ? 'forkWarning' : 'botWarning')}</Banner>
        <Facts>
          {pullRequest === undefined ? null : <Fact name={t('author')}>{pullRequest.author}</Fact>}
          <Fact name={t('branch')}>
            <code>{branch}</code>
          </Fact>
          <Fact name={t('commit')}>
            <code className="break-all">{commit}</code>
          </Fact>
        </Facts>
      </>
    ),
  }));
  const removal = useConfirmation(() => ({
    title: t('remove', { name }),
    text: t('removeText'),
    command: `swarm preview rm ${args}`,
    act: async () => {
      await syncedCall('removePreview', { params });
      onChanged();
    },
  }));
  const isGone = state === 'removing' || state === 'removed';
  return (
    <>
      <span className="flex items-center gap-1">
        {state === 'awaitingApproval' ? (
          <Button blocked={blocked} onClick={() => approval.open(item.commit)}>
            {t('approve')}
          </Button>
        ) : (
          <Button blocked={blocked} busy={redeploy.isBusy} onClick={() => void redeploy.run()}>
            {t('redeploy')}
          </Button>
        )}
        <RemoveButton
          label={t('remove', { name })}
          blocked={isGone ? t('alreadyRemoved') : blocked}
          onClick={() => removal.open()}
        />
      </span>
      <InlineProblem error={redeploy.error} padding="basis-full" />
      {approval.dialog}
      {removal.dialog}
    </>
  );
}
