'use client';

import { useRouter, useSearchParams } from 'next/navigation';
import { useCallback, useMemo, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { VolumePlacementView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { usePlacements, useTransfers, useVolumeSets } from '../../api/use-volumes.ts';
import { RemovedBanner } from '../../components/cluster/absent.tsx';
import { HealthBadge, FindingBanners } from '../../components/cluster/findings.tsx';
import { isProblem } from '../../live/health.ts';
import { useHealthOf } from '../../live/use-health.ts';
import { routes } from '../../navigation/routes.ts';
import { useLastKnown } from '../../ui/browser/use-last-known.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { PageActions } from '../../ui/layout/page-actions.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { Empty, Pending } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { MissingNodes, POLL_INTERVAL_MS } from '../hosts/host-list.tsx';
import { copyKey, copyState, isNodeLost, mergeCopies, type VolumeCopy } from './copies.ts';
import { useCopyActions } from './copy-actions.tsx';
import { CopyCards } from './copy-cards.tsx';
import { CopyNode, CopyUsers, CopyWarning, DataFacts } from './copy-cells.tsx';
import { VolumeFiles } from './files/volume-files.tsx';
import { ReplicationPanel } from './replication/replication-panel.tsx';
import { TransferList } from './transfer-list.tsx';
import { VolumeBackupPanel } from './volume-backup-panel.tsx';
import { volumeLocation } from './volume-location.ts';
import { VolumeSize } from './volume-size.tsx';

/** Polls the copies of one name. `node` is queried even if the store has no record there, as for an anonymous volume. */
function useCopies(name: string, node: string) {
  const placements = usePlacements({ volume: name });
  const records = useMemo(
    () => placements.data?.items.filter((each) => each.name === name),
    [placements.data, name],
  );
  const isRecorded = records?.some((each) => each.nodeId === node || each.node === node) === true;
  const nodes = [
    ...(records ?? [])
      .filter((each) => each.type === 'volume' && !isNodeLost(each))
      .map(({ nodeId }) => nodeId),
    ...(node === '' || isRecorded ? [] : [node]),
  ];
  const hosts = usePolling(
    name === '' || (records === undefined && placements.error === undefined)
      ? undefined
      : `${nodes.join()}/${name}`,
    async (signal) =>
      nodes.length === 0
        ? { items: [], missing: [] }
        : call('listVolumes', { query: { node: nodes, name: `=${name}` }, signal }),
    POLL_INTERVAL_MS,
  );
  const copies = useMemo(() => mergeCopies(hosts.data?.items ?? [], records ?? []), [hosts.data, records]);
  const { reload: reloadPlacements } = placements;
  const { reload: reloadHosts } = hosts;
  const reload = useCallback(() => {
    reloadPlacements();
    reloadHosts();
  }, [reloadPlacements, reloadHosts]);
  return {
    copies,
    records: records ?? [],
    missing: hosts.data?.missing,
    error: placements.error ?? hosts.error,
    reload,
  };
}

/** Detail page of one copy of a volume with its files, or of all copies if the URL names no node. */
export function VolumeScreen() {
  const c = useTranslations('common');
  const t = useTranslations('volumes');
  const s = useTranslations('storage');
  const router = useRouter();
  const search = useSearchParams();
  const name = search.get('name') ?? '';
  const node = search.get('node') ?? '';
  const { copies, records, missing, error, reload } = useCopies(name, node);
  const transfers = useTransfers(reload);
  const reloadAll = () => {
    reload();
    transfers.reload();
  };
  const found = copies.find(({ nodeId }) => nodeId === node) ?? copies.find((each) => each.node === node);
  const copy = useLastKnown(found, `${node}/${name}`);
  const { actionsOf, dialog } = useCopyActions(records, (verb, target) => {
    const isPageGone = copies.length === 1 || target.nodeId === copy?.nodeId;
    if ((verb === 'remove' || verb === 'forget') && isPageGone) {
      router.push(routes.volumes());
    }
    reloadAll();
  });
  // Diverged copies appear side by side, including the one of this page.
  const others = copies.filter(
    (each) => copy === undefined || each.placement?.problem === 'diverged' || copyKey(each) !== copyKey(copy),
  );
  // An unreachable node can still have the volume.
  const isComplete = name === '' || (missing?.length === 0 && error === undefined);
  const below = (
    <>
      <VolumeReplication name={name} placements={records} shown={found?.placement} onChange={reloadAll} />
      <TransferList transfers={transfers} filter={({ volumes }) => volumes.includes(name)} />
      {copy === undefined && others.length > 1 ? <p className="text-muted">{s('severalCopies')}</p> : null}
      {others.length === 0 ? null : <CopyCards copies={others} actionsOf={actionsOf} />}
    </>
  );
  return (
    <Page
      title={name}
      crumbs={[{ label: t('title'), href: routes.volumes() }]}
      aside={
        copy === undefined ? null : (
          <span className="flex items-center gap-4">
            <HealthBadge kind="volume" id={copyKey(copy)} observed={copyState(copy)} />
            <CopyNode copy={copy} />
          </span>
        )
      }
      actions={
        found && <PageActions label={c('actions')} primary={actionsOf(found)[0]} entries={actionsOf(found)} />
      }
    >
      <MissingNodes missing={missing ?? []} />
      <div className="space-y-4 px-4 pb-4 sm:px-6">
        {copy === undefined && copies.length === 0 ? (
          <NoCopy isComplete={isComplete} isLoading={missing === undefined} error={error} onRetry={reload} />
        ) : (
          <InlineProblem error={error} />
        )}
        {copy === undefined ? (
          below
        ) : (
          <CopyDetails copy={copy} onBackedUp={reload} isGone={found === undefined && isComplete}>
            {below}
          </CopyDetails>
        )}
      </div>
      {dialog}
    </Page>
  );
}

interface VolumeReplicationProps {
  readonly name: string;
  readonly placements: readonly VolumePlacementView[];
  /** The copy whose findings the page shows. */
  readonly shown: VolumePlacementView | undefined;
  readonly onChange: () => void;
}

function VolumeReplication({ name, placements, shown, onChange }: VolumeReplicationProps) {
  const t = useTranslations('replication');
  const router = useRouter();
  const { data, error, reload } = useVolumeSets(onChange, name);
  if (data === undefined) {
    return placements.some(({ setId }) => setId !== undefined) ? <InlineProblem error={error} /> : null;
  }
  const onPromoted = () => {
    reload();
    // The copy in the URL is about to become a standby.
    router.replace(routes.volume({ name }));
  };
  return data.items
    .filter(({ volumes }) => volumes.includes(name))
    .map((set) => (
      <ReplicationPanel
        key={set.id}
        set={set}
        placements={placements}
        title={t('title')}
        error={error}
        showsProblems={shown?.setId !== set.id}
        onPromoted={onPromoted}
      />
    ));
}

interface NoCopyProps {
  readonly isComplete: boolean;
  readonly isLoading: boolean;
  readonly error: unknown;
  readonly onRetry: () => void;
}

function NoCopy({ isComplete, isLoading, error, onRetry }: NoCopyProps) {
  const t = useTranslations('volumes');
  if (isComplete) {
    return (
      <Empty title={t('unknown')} action={<LinkButton href={routes.volumes()}>{t('toList')}</LinkButton>}>
        {t('unknownText')}
      </Empty>
    );
  }
  return isLoading || error !== undefined ? (
    <Pending query={{ error, reload: onRetry }} errorTitle={t('failed')} />
  ) : null;
}

interface CopyDetailsProps {
  readonly copy: VolumeCopy;
  readonly isGone: boolean;
  readonly onBackedUp: () => void;
  readonly children: ReactNode;
}

function CopyDetails({ copy, isGone, onBackedUp, children }: CopyDetailsProps) {
  const t = useTranslations('volumes');
  const s = useTranslations('storage');
  const { name, nodeId, host, placement } = copy;
  const { findings } = useHealthOf('volume', copyKey(copy));
  return (
    <>
      {isGone ? <RemovedBanner name={name} /> : null}
      <FindingBanners
        findings={findings}
        actions={() =>
          isNodeLost(placement) ? (
            <LinkButton href={routes.recovery({ node: nodeId })}>{s('recover')}</LinkButton>
          ) : undefined
        }
      />
      {findings.some(isProblem) ? null : <CopyWarning copy={copy} />}
      <div className="grid items-start gap-4 lg:grid-cols-2">
        <Panel title={t('overview')}>
          <CopyFacts copy={copy} />
        </Panel>
        <VolumeBackupPanel key={copyKey(copy)} copy={copy} onBackedUp={onBackedUp} />
      </div>
      {children}
      {isGone || host === undefined ? null : <VolumeFiles volume={host} />}
    </>
  );
}

function CopyFacts({ copy }: { readonly copy: VolumeCopy }) {
  const t = useTranslations('volumes');
  const { host } = copy;
  const labels = Object.entries(host?.labels ?? {}).map(([key, value]) => `${key}=${value}`);
  return (
    <Facts>
      <Fact name={t('usedBy')}>
        <CopyUsers copy={copy} isExpanded />
      </Fact>
      <DataFacts copy={copy} />
      {host === undefined ? null : (
        <>
          <Fact name={t('size')}>
            <VolumeSize volume={host} isExpanded />
          </Fact>
          <Fact name={t('storedOn')}>{volumeLocation(host, t('localDisk'))}</Fact>
          <Fact name={t('created')}>
            <RelTime atMs={host.createdAtMs} />
          </Fact>
        </>
      )}
      {labels.length === 0 ? null : (
        <Fact name={t('labels')}>
          <code className="break-all">{labels.join(', ')}</code>
        </Fact>
      )}
    </Facts>
  );
}
