'use client';

import { principalName } from '@skep/reasons';
import { FolderGit2, RefreshCw } from 'lucide-react';
import { useEffect, useRef, useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { StackGitDeployed, StackGitView } from '@skep/contract';

import { call, useSyncedCall } from '../../../api/call.ts';
import { useMutation, type Mutation } from '../../../api/use-request.ts';
import { useRow } from '../../../live/live.tsx';
import { nodeName, type StackRow } from '../../../live/rows.ts';
import { routes } from '../../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../../ui/browser/lazy.tsx';
import { useQueryState } from '../../../ui/browser/query-state.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { CopyButton } from '../../../ui/controls/copy.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { RelTime, useDuration } from '../../../ui/format/quantity.tsx';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { Banner, Fact, Facts, Panel } from '../../../ui/layout/panel.tsx';
import { Empty, Loading, Pending } from '../../../ui/layout/states.tsx';
import { InlineProblem, toProblem } from '../../../ui/status/problem.tsx';
import { StackBuilds } from '../../builds/stack-builds.tsx';
import { FailureText } from '../../deployments/failure-text.tsx';
import { DeploymentLine } from '../../deployments/outcome.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { GitWebhook } from './git-webhook.tsx';
import { SHORT_COMMIT, SyncBanner, SyncErrorBanner } from './sync-banner.tsx';
import { useGitStatus } from './use-git-status.ts';
import { useGitSync } from './use-git-sync.ts';

const GitSetup = lazyNamed(async () => (await import('./git-setup.tsx')).GitSetup);
const StackPreviews = lazyNamed(async () => (await import('../previews/stack-previews.tsx')).StackPreviews);

interface StackGitProps {
  readonly name: string;
  readonly stack: StackRow | undefined;
}

/** Tab that shows a stack's Git sync with its status and errors. */
export function StackGit({ name, stack }: StackGitProps) {
  const t = useTranslations('stackGit');
  const blocked = useBlocked('stack.write');
  const [isChanging, setChanging] = useState(false);
  const query = useGitStatus(name, stack);
  const response = query.data;
  const view = response?.git ?? undefined;
  if (isChanging) {
    const close = () => {
      setChanging(false);
      query.reload();
    };
    return (
      <LazyBoundary fallback={<Loading />}>
        <GitSetup name={name} onCancel={close} onDone={close} {...(view === undefined ? {} : { view })} />
      </LazyBoundary>
    );
  }
  if (stack !== undefined && response === undefined) {
    return <Pending query={query} errorTitle={t('failed')} />;
  }
  if (view === undefined) {
    return (
      <Empty
        title={t('none')}
        action={
          <Button
            icon={<FolderGit2 size={14} strokeWidth={1.75} />}
            blocked={blocked}
            onClick={() => setChanging(true)}
          >
            {t('setUp')}
          </Button>
        }
      >
        {t('noneText')}
      </Empty>
    );
  }
  return (
    <GitSyncDetails name={name} view={view} onChange={() => setChanging(true)} onReload={query.reload} />
  );
}

interface GitSyncDetailsProps {
  readonly name: string;
  readonly view: StackGitView;
  readonly onChange: () => void;
  readonly onReload: () => void;
}

function GitSyncDetails({ name, view, onChange, onReload }: GitSyncDetailsProps) {
  const t = useTranslations('stackGit');
  const blocked = useBlocked('stack.write');
  const [selected, setSelected] = useQueryState('build');
  const { status, follow } = useGitSync(name);
  const params = { stack: name };
  const sync = async (response: Promise<StackGitDeployed>) => {
    setSelected('');
    await follow(response).finally(onReload);
  };
  const syncMutation = useMutation((rebuild?: true) =>
    sync(call('syncStackGit', { params, ...(rebuild && { body: { rebuild } }) })),
  );
  const trustMutation = useMutation(() =>
    sync(call('updateStackGit', { params, body: { forgetHostKey: true } })),
  );
  const running = (syncMutation.isBusy || trustMutation.isBusy ? status : undefined) ?? view.runningSync;
  const hasBuilds = view.build !== undefined || running !== undefined;
  const builds = useRef<HTMLDivElement>(null);
  const showBuilds = () => {
    setSelected('');
    builds.current?.scrollIntoView();
    builds.current?.focus();
  };
  const isAboutBuilds = running !== undefined || view.error?.code === 'build_failed';
  const actions = isAboutBuilds ? <Button onClick={showBuilds}>{t('showBuilds')}</Button> : undefined;
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      {running === undefined ? (
        <SyncProblems view={view} request={syncMutation} actions={actions} />
      ) : (
        <SyncBanner commit={running.commit} actions={actions} />
      )}
      <div className="grid items-start gap-4 lg:grid-cols-2">
        <Panel
          title={t('repository')}
          actions={
            <Button
              icon={<RefreshCw size={14} strokeWidth={1.75} />}
              busy={syncMutation.isBusy}
              blocked={blocked}
              onClick={() => void syncMutation.run()}
            >
              {t('syncNow')}
            </Button>
          }
        >
          <Repository view={view} />
          <div className="mt-4 flex flex-wrap gap-2">
            <Button blocked={blocked} onClick={onChange}>
              {t('edit')}
            </Button>
            {view.build === undefined ? null : (
              <RebuildButton name={name} onConfirm={() => void syncMutation.run(true)} />
            )}
            <StopButton name={name} onStopped={onReload} />
          </div>
        </Panel>
        <div className="min-w-0 space-y-4">
          <GitWebhook name={name} path={view.webhook?.path} onChanged={onReload} />
          {view.hostKeys === undefined ? null : <HostKeys keys={view.hostKeys} trust={trustMutation} />}
        </div>
      </div>
      <LazyBoundary>
        <StackPreviews stack={name} />
      </LazyBoundary>
      {hasBuilds ? (
        <div ref={builds} tabIndex={-1} className="scroll-mt-4 outline-none">
          <StackBuilds
            stack={name}
            version={JSON.stringify([running?.builds, view.deployedAtMs, view.error])}
            selected={selected}
            onSelect={setSelected}
          />
        </div>
      ) : null}
    </div>
  );
}

function StopButton({ name, onStopped }: { readonly name: string; readonly onStopped: () => void }) {
  const t = useTranslations('stackGit');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('stack.write');
  const stopping = useConfirmation(() => ({
    title: t('stopTitle', { name }),
    text: t('stopText'),
    command: `swarm stack git --stop ${name}`,
    confirm: t('stop'),
    cancel: t('keepSyncing'),
    act: async () => {
      await syncedCall('removeStackGit', { params: { stack: name } });
      onStopped();
    },
  }));
  return (
    <>
      <Button tone="danger" blocked={blocked} onClick={() => stopping.open()}>
        {t('stop')}
      </Button>
      {stopping.dialog}
    </>
  );
}

function RebuildButton({ name, onConfirm }: { readonly name: string; readonly onConfirm: () => void }) {
  const t = useTranslations('stackGit');
  const blocked = useBlocked('stack.write');
  const rebuilding = useConfirmation(() => ({
    title: t('rebuildTitle', { name }),
    text: t('rebuildText'),
    command: `swarm stack git --rebuild ${name}`,
    confirm: t('rebuild'),
    // The tab shows the builds, so the dialog does not wait for them.
    act: () => Promise.resolve().then(onConfirm),
  }));
  return (
    <>
      <Button blocked={blocked} onClick={() => rebuilding.open()}>
        {t('rebuild')}
      </Button>
      {rebuilding.dialog}
    </>
  );
}

interface SyncProblemsProps {
  readonly view: StackGitView;
  /** The user's own sync request. */
  readonly request: Pick<Mutation<[], void>, 'error' | 'clear'>;
  readonly actions: ReactNode;
}

/** Shows why the stack differs from the repository. */
function SyncProblems({ view, request: { error, clear }, actions }: SyncProblemsProps) {
  const t = useTranslations('stackGit');
  const isRecorded =
    error !== undefined && view.error !== undefined && toProblem(error).detail === view.error.message;
  // The recorded error disappears with the next deploy, and its copy must not reappear then.
  useEffect(() => {
    if (isRecorded) {
      clear();
    }
  }, [isRecorded, clear]);
  return (
    <>
      {view.error === undefined ? null : <SyncErrorBanner error={view.error} actions={actions} />}
      {view.isReplaced ? <Banner tone="warn">{t('replaced')}</Banner> : null}
      {isRecorded ? null : <InlineProblem error={error} />}
    </>
  );
}

function HostKeys({ keys, trust }: { readonly keys: readonly string[]; readonly trust: Mutation<[], void> }) {
  const t = useTranslations('stackGit');
  const blocked = useBlocked('stack.write');
  return (
    <Panel title={t('hostKeys')}>
      <ul className="space-y-1">
        {keys.map((key) => (
          <li key={key}>
            <code className="break-all">{key}</code>
          </li>
        ))}
      </ul>
      <p className="my-2 text-xs text-muted">{t('hostKeysText')}</p>
      <Button busy={trust.isBusy} blocked={blocked} onClick={() => void trust.run()}>
        {t('trust')}
      </Button>
      <InlineProblem error={trust.error} padding="pt-2" />
    </Panel>
  );
}

function BuildSetting({ build }: Pick<StackGitView, 'build'>) {
  const t = useTranslations('stackGit');
  const duration = useDuration();
  const node = useRow('nodes', build?.node);
  if (build === undefined) {
    return <span className="text-muted">{t('buildsOff')}</span>;
  }
  return (
    <>
      {build.node === undefined
        ? t('onDefaultNode')
        : t('onNode', { node: node === undefined ? build.node : nodeName(node) })}
      {build.timeoutMs === undefined ? null : (
        <span className="text-muted">
          {' · '}
          {t('timeoutOf', { duration: duration(build.timeoutMs) })}
        </span>
      )}
    </>
  );
}

function Repository({ view }: { readonly view: StackGitView }) {
  const t = useTranslations('stackGit');
  const duration = useDuration();
  const { address, ref, paths, commit, secret, pollIntervalMs, variables, deployment } = view;
  return (
    <Facts>
      <Fact name={t('address')}>
        <span className="inline-flex max-w-full items-center gap-1">
          <code className="min-w-0 break-all">{address}</code>
          <CopyButton text={address} label={t('copyAddress')} className="-my-1" />
        </span>
      </Fact>
      <Fact name={t('reference')}>{ref === undefined ? t('defaultBranch') : <code>{ref}</code>}</Fact>
      <Fact name={t('paths')}>
        <code className="break-all">{paths.join(', ')}</code>
      </Fact>
      <Fact name={t('commit')}>
        <code title={commit.id}>{commit.id.slice(0, SHORT_COMMIT)}</code> {commit.subject}
      </Fact>
      {deployment === undefined ? (
        <Fact name={t('deployed')}>
          <RelTime atMs={view.deployedAtMs} />
        </Fact>
      ) : (
        <Fact name={t('lastDeployment')}>
          <span className="flex flex-wrap items-center gap-x-2">
            <DeploymentLine deployment={deployment} />
            <code>{deployment.commit?.id.slice(0, SHORT_COMMIT)}</code>
            <RelTime atMs={deployment.createdAtMs} />
          </span>
          {/* The banner already shows the error of a sync. */}
          {view.error === undefined ? <FailureText failure={deployment.failure} /> : null}
        </Fact>
      )}
      <Fact name={t('lastChecked')}>
        {view.lastPollAtMs === undefined ? t('neverChecked') : <RelTime atMs={view.lastPollAtMs} />}
        <span className="text-muted">
          {' · '}
          {pollIntervalMs === undefined
            ? t('manual')
            : t('everyPeriod', { period: duration(pollIntervalMs) })}
        </span>
      </Fact>
      {secret === undefined ? null : (
        <Fact name={t('secret')}>
          <EntityLink href={routes.secrets()}>{secret}</EntityLink>
        </Fact>
      )}
      {variables.length === 0 ? null : (
        <Fact name={t('variables')}>
          <code className="break-words">{variables.join(', ')}</code>
        </Fact>
      )}
      <Fact name={t('builds')}>
        <BuildSetting build={view.build} />
      </Fact>
      <Fact name={t('setBy')}>
        {principalName(view.setBy)} · <RelTime atMs={view.setAtMs} />
      </Fact>
    </Facts>
  );
}
