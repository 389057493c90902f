'use client';

import { CircleFadingArrowUp, Play } from 'lucide-react';
import { useMemo, useState } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { UpgradeView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { useUpgrade } from '../../api/use-upgrade.ts';
import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { useIsLoaded, useRows } from '../../live/live.tsx';
import { isReporting } from '../../live/rows.ts';
import { SectionPage } from '../../navigation/section-page.tsx';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { MutedTime, RelTime } from '../../ui/format/quantity.tsx';
import { ErrorState, Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { RoleName } from '../nodes/node-actions.tsx';
import { useBlocked } from '../session/blocked.ts';
import { UpgradeProgress } from './upgrade-progress.tsx';
import { isUpgradeActive, nodeUpgradeRows, versionsOf, type NodeUpgradeRow } from './upgrade-state.ts';

const UpgradeDialog = lazyDialog(async () => (await import('./upgrade-dialog.tsx')).UpgradeDialog);

/** Page that shows the version of every node and the running upgrade. */
export function UpgradeScreen() {
  const t = useTranslations('upgrade');
  const blocked = useBlocked('cluster.write');
  const isLoaded = useIsLoaded();
  const nodes = useRows('nodes');
  const { data, error, reload } = useUpgrade();
  const upgrade = data?.upgrade;
  const [isStarting, setStarting] = useState(false);
  const resumeMutation = useMutation(async () => {
    await call('resumeUpgrade');
    reload();
  });
  const rows = useMemo(() => nodeUpgradeRows(nodes, upgrade), [nodes, upgrade]);
  const columns = useColumns(isUpgradeActive(upgrade));
  const cancellation = useConfirmation(() => ({
    title: t('cancel'),
    text: t('cancelText'),
    confirm: t('cancel'),
    cancel: t('keepUpgrade'),
    command: 'swarm upgrade cancel',
    act: async () => {
      await call('cancelUpgrade');
      reload();
    },
  }));
  if (!isLoaded || (data === undefined && error === undefined)) {
    return (
      <SectionPage page="upgrade">
        <Loading />
      </SectionPage>
    );
  }
  const isPaused = upgrade?.state === 'paused';
  return (
    <SectionPage
      page="upgrade"
      actions={
        <>
          {isUpgradeActive(upgrade) ? (
            <Button tone="danger" blocked={blocked} onClick={() => cancellation.open()}>
              {t('cancel')}
            </Button>
          ) : null}
          {upgrade?.state === 'running' ? null : (
            <Button
              tone={isPaused ? 'plain' : 'primary'}
              icon={<CircleFadingArrowUp size={16} strokeWidth={1.75} />}
              blocked={blocked}
              onClick={() => setStarting(true)}
            >
              {isPaused ? t('changePackages') : t('upgradeCluster')}
            </Button>
          )}
          {isPaused ? (
            <Button
              tone="primary"
              icon={<Play size={14} strokeWidth={1.75} />}
              blocked={blocked}
              busy={resumeMutation.isBusy}
              onClick={() => void resumeMutation.run()}
            >
              {t('resume')}
            </Button>
          ) : null}
        </>
      }
    >
      {error !== undefined && data === undefined ? (
        <ErrorState title={t('failed')} error={error} onRetry={reload} />
      ) : null}
      <div className="space-y-4 py-4">
        <div className="space-y-4 px-4 sm:px-6">
          <InlineProblem error={resumeMutation.error} />
          {isUpgradeActive(upgrade) ? <UpgradeProgress upgrade={upgrade} /> : <Versions upgrade={upgrade} />}
        </div>
        <DataTable
          label={t('nodes')}
          columns={columns}
          rows={rows}
          rowKey={({ id }) => id}
          note={(row) =>
            row.reason === undefined ? null : (
              <span className="block truncate text-muted">└ {row.reason}</span>
            )
          }
          card={(row) => <NodeCard row={row} />}
        />
      </div>
      {isStarting ? <UpgradeDialog onClose={() => setStarting(false)} onStarted={reload} /> : null}
      {cancellation.dialog}
    </SectionPage>
  );
}

/** Shows the versions in use and the outcome of the last upgrade. */
function Versions({ upgrade }: { readonly upgrade: UpgradeView | undefined }) {
  const t = useTranslations('upgrade');
  const format = useFormatter();
  const nodes = useRows('nodes');
  const versions = versionsOf(nodes);
  const unreachable = nodes.filter((node) => !isReporting(node)).length;
  const [first] = versions;
  if (first === undefined) {
    return null;
  }
  const targetVersion = upgrade?.packages[0]?.version;
  return (
    <div>
      <h2 className="text-md font-semibold">
        {versions.length === 1
          ? t(first.count === nodes.length ? 'oneVersion' : 'partialVersion', {
              ...first,
              total: nodes.length,
            })
          : t('moreVersions', {
              list: format.list(versions.map(({ version, count }) => t('versionCount', { version, count }))),
            })}
      </h2>
      {unreachable === 0 ? null : <p>{t('unreachableNodes', { count: unreachable })}</p>}
      {upgrade === undefined || targetVersion === undefined ? (
        <p className="text-muted">{t('text')}</p>
      ) : (
        <p className="text-muted">
          {t(upgrade.state === 'cancelled' ? 'lastCancelled' : 'lastDone', { version: targetVersion })}{' '}
          <RelTime atMs={upgrade.updatedAtMs} />
        </p>
      )}
    </div>
  );
}

function VersionCell({ row: { version, targetVersion } }: { readonly row: NodeUpgradeRow }) {
  return (
    <code>
      <span className={targetVersion === undefined ? undefined : 'text-muted'}>{version}</span>
      {targetVersion === undefined ? null : ` → ${targetVersion}`}
    </code>
  );
}

function NodeTitle({ row: { node, name, id } }: { readonly row: NodeUpgradeRow }) {
  return node === undefined ? (
    <span className="font-medium">{name}</span>
  ) : (
    <NodeLink name={name} id={id} className="block truncate" />
  );
}

function NodeCard({ row }: { readonly row: NodeUpgradeRow }) {
  return (
    <div className="space-y-0.5">
      <p className="flex items-baseline justify-between gap-3">
        <NodeTitle row={row} />
        <StateBadge state={row.state} />
      </p>
      <p className="flex items-baseline justify-between gap-3 text-xs text-muted">
        {row.node === undefined ? <span /> : <RoleName node={row.node} />}
        <VersionCell row={row} />
      </p>
      {row.reason === undefined ? null : <p className="text-xs break-words">{row.reason}</p>}
    </div>
  );
}

function useColumns(isUpgrading: boolean): readonly Column<NodeUpgradeRow>[] {
  const t = useTranslations('upgrade');
  return useMemo(
    () => [
      {
        key: 'state',
        header: t(isUpgrading ? 'step' : 'state'),
        width: '220px',
        cell: ({ state }) => <StateBadge state={state} />,
      },
      {
        key: 'name',
        header: t('node'),
        cell: (row) => <NodeTitle row={row} />,
        sort: ({ name }) => name,
      },
      {
        key: 'role',
        header: t('role'),
        width: '160px',
        cell: ({ node }) => (node === undefined ? null : <RoleName node={node} />),
      },
      {
        key: 'version',
        header: t('version'),
        width: '260px',
        cell: (row) => <VersionCell row={row} />,
        sort: ({ version }) => version,
      },
      {
        key: 'since',
        header: t('since'),
        width: '130px',
        hideBelow: 'md',
        cell: ({ sinceMs, node }) => (
          <MutedTime atMs={sinceMs ?? node?.status.sinceMs ?? node?.createdAtMs ?? 0} />
        ),
      },
    ],
    [t, isUpgrading],
  );
}
