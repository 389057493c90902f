'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { StandbyView, VolumePlacementView, VolumeSetView } from '@skep/contract';
import { isPromotable, type ViewState } from '@skep/reasons';

import { NodeLink } from '../../../components/cluster/entity-links.tsx';
import { NextStep } from '../../../components/cluster/findings.tsx';
import { routes } from '../../../navigation/routes.ts';
import { lazyDialog } from '../../../ui/browser/lazy.tsx';
import { Button } from '../../../ui/controls/button.tsx';
import { DateTime, RelTime, useBytesText, useDuration } from '../../../ui/format/quantity.tsx';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { Banner, Fact, Facts, Panel } from '../../../ui/layout/panel.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { StateBadge } from '../../../ui/status/state-badge.tsx';
import { useBlocked } from '../../session/blocked.ts';

const PromoteDialog = lazyDialog(async () => (await import('./promote-dialog.tsx')).PromoteDialog);

const STATES: Readonly<Record<StandbyView['state'], Omit<ViewState, 'label'>>> = {
  current: { family: 'ok', glyph: 'running' },
  syncing: { family: 'go', glyph: 'updating' },
  lagging: { family: 'warn', glyph: 'attention' },
  unreachable: { family: 'bad', glyph: 'failed' },
  removing: { family: 'off', glyph: 'stopped' },
};

export const isPrimaryLost = ({ primary }: VolumeSetView): boolean =>
  primary === undefined || ['down', 'removed', 'disconnected'].includes(primary.state);

interface ReplicationPanelProps {
  readonly set: VolumeSetView;
  readonly placements: readonly VolumePlacementView[];
  readonly title: string;
  /** Why `set` may be out of date. */
  readonly error?: unknown;
  /** False if the page shows the findings of the set. */
  readonly showsProblems?: boolean;
  readonly onPromoted: () => void;
}

/** Shows the primary and the standbys of a volume set, and offers to promote one. */
export function ReplicationPanel(props: ReplicationPanelProps) {
  const { set, placements, title, error, showsProblems = true, onPromoted } = props;
  const t = useTranslations('replication');
  const s = useTranslations('storage');
  const forbidden = useBlocked('volume.write');
  // The dialog keeps the kind of promotion that the user chose, whatever happens to the primary meanwhile.
  const [open, setOpen] = useState<{ readonly acceptLoss: boolean }>();
  const acceptLoss =
    isPrimaryLost(set) || placements.some(({ setId, problem }) => setId === set.id && problem !== undefined);
  const isReplicated = set.standbysWanted > 0;
  const noStandby = set.standbys.some(isPromotable) ? undefined : t('noState');
  return (
    <Panel
      title={title}
      isSpaced
      actions={
        isReplicated ? (
          <Button
            tone={acceptLoss ? 'primary' : 'plain'}
            blocked={forbidden ?? (set.transfer === undefined ? noStandby : s('inTransfer'))}
            onClick={() => setOpen({ acceptLoss })}
          >
            {s(acceptLoss ? 'verbs.promote' : 'verbs.switchOver')}
          </Button>
        ) : null
      }
    >
      <InlineProblem error={error} />
      {(showsProblems ? set.problems : []).map(({ code, why }) => (
        <Banner key={code} tone="warn">
          <p className="font-semibold break-words">{why.headline}</p>
          <NextStep why={why} />
        </Banner>
      ))}
      <SetFacts set={set} />
      {isReplicated ? (
        <p className="text-muted">
          {t('notBackup')}{' '}
          <EntityLink href={routes.backups()} className="font-normal!">
            {t('toBackups')}
          </EntityLink>
        </p>
      ) : null}
      {open === undefined ? null : (
        <PromoteDialog {...open} set={set} onClose={() => setOpen(undefined)} onDone={onPromoted} />
      )}
    </Panel>
  );
}

function SetFacts({ set }: { readonly set: VolumeSetView }) {
  const t = useTranslations('replication');
  const duration = useDuration();
  const { volumes, primary, standbys, standbysWanted, failover, maxLagMs, lastFailover } = set;
  return (
    <Facts>
      <Fact name={t('primary')}>{primary === undefined ? t('none') : <Primary primary={primary} />}</Fact>
      <Fact name={t('standbys')}>
        {standbys.length === 0 ? t('none') : null}
        {standbys.map((standby) => (
          <StandbyLine key={standby.nodeId} standby={standby} />
        ))}
      </Fact>
      {standbysWanted === 0 ? null : (
        <Fact name={t('failover')}>
          {failover === 'automatic' ? t('automatic', { lag: duration(maxLagMs) }) : t('manual')}
        </Fact>
      )}
      {volumes.length < 2 ? null : (
        <Fact name={t('volumes')}>
          <span className="break-all">{volumes.join(', ')}</span>
        </Fact>
      )}
      <SizeFact set={set} />
      {lastFailover === undefined ? null : (
        <Fact name={t('lastFailover')}>
          {t.rich('lastFailoverText', {
            from: lastFailover.fromNode,
            to: lastFailover.toNode,
            age: () => <RelTime atMs={lastFailover.atMs} />,
            time: () => <DateTime atMs={lastFailover.stateAtMs} hasSeconds />,
          })}
        </Fact>
      )}
    </Facts>
  );
}

function Primary({
  primary: { node, nodeId, state },
}: {
  readonly primary: NonNullable<VolumeSetView['primary']>;
}) {
  const s = useTranslations('storage');
  return (
    <>
      {state === 'removed' ? node : <NodeLink name={node} id={nodeId} className="font-normal!" />}
      {state === 'ready' ? null : <span className="text-muted"> {s(`nodeStates.${state}`)}</span>}
    </>
  );
}

function StandbyLine({ standby }: { readonly standby: StandbyView }) {
  const t = useTranslations('replication');
  const duration = useDuration();
  const bytes = useBytesText();
  const { node, nodeId, state, lagMs, receivedBytes = 0, error } = standby;
  return (
    <div className="flex flex-wrap items-center gap-x-3">
      <NodeLink name={node} id={nodeId} className="font-normal!" />
      <StateBadge state={{ ...STATES[state], label: `standby.${state}` }} />
      {lagMs === undefined ? null : (
        <span className="text-muted figures">{t('lag', { lag: duration(lagMs) })}</span>
      )}
      {state === 'current' || receivedBytes === 0 ? null : (
        <span className="text-muted figures">{t('received', { size: bytes(receivedBytes) })}</span>
      )}
      {error === undefined ? null : <span className="basis-full break-words text-bad">{error}</span>}
    </div>
  );
}

function SizeFact({ set: { usedBytes, freeBytes, sizeLimitBytes } }: { readonly set: VolumeSetView }) {
  const t = useTranslations('replication');
  const bytes = useBytesText();
  const parts = [
    usedBytes === undefined ? [] : t('used', { size: bytes(usedBytes) }),
    freeBytes === undefined ? [] : t('free', { size: bytes(freeBytes) }),
    sizeLimitBytes === undefined ? [] : t('limit', { size: bytes(sizeLimitBytes) }),
  ].flat();
  return parts.length === 0 ? null : <Fact name={t('size')}>{parts.join(' · ')}</Fact>;
}
