'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ResponseOf, VolumePlacementView } from '@skep/contract';

import { call } from '../../../api/call.ts';
import { currentData, useQuery } from '../../../api/use-request.ts';
import { Passphrase, TargetNode, withFlags } from '../../../components/cluster/transfer-fields.tsx';
import { useRows } from '../../../live/live.tsx';
import { routes } from '../../../navigation/routes.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { Checkbox } from '../../../ui/controls/field.tsx';
import { ServerText } from '../../../ui/controls/problem-scope.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { Panel, Warnings } from '../../../ui/layout/panel.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { copyKey } from '../copies.ts';
import { CopyNode, CopyUsers } from '../copy-cells.tsx';

type Plan = ResponseOf<'recoverVolumes'>;

interface RecoveryPlanProps {
  readonly lost: readonly VolumePlacementView[];
  /** Limits the recovery to one lost node. Empty: all. */
  readonly node: string;
  readonly onStarted: () => void;
}

/** Panel that lists the lost volumes with the result of a dry run, and starts the restores. */
export function RecoveryPlan({ lost, node, onStarted }: RecoveryPlanProps) {
  const t = useTranslations('storage');
  const blocked = useBlocked('cluster.backup');
  const [to, setTo] = useState('');
  const [passphrase, setPassphrase] = useState('');
  const [replace, setReplace] = useState(false);
  const body = {
    ...(replace ? { replace } : {}),
    ...(node === '' ? {} : { node }),
    ...(to === '' ? {} : { to }),
  };
  const waiting = lost.filter(({ transferId }) => transferId === undefined);
  // The plan depends on the nodes that can take a volume.
  const nodes = useRows('nodes').map(({ status, spec }) => status.state + spec.availability);
  const dryRun = useQuery(
    blocked === undefined && waiting.length > 0
      ? JSON.stringify([body, waiting.map(copyKey), nodes])
      : undefined,
    (signal) => call('recoverVolumes', { body: { ...body, dryRun: true }, signal }),
  );
  const plan = currentData(dryRun);
  const restorable = waiting.filter((copy) => restoreOf(plan, copy) !== undefined);
  const count = restorable.length;
  const confirmation = useConfirmation((names: readonly string[]) => ({
    title: t('restoreCount', { count: names.length }),
    text: t('restoreConfirm', { list: names.join(', ') }),
    confirm: t('verbs.restore'),
    command: withFlags(`swarm recover ${node === '' ? '' : (lost[0]?.node ?? node)}`.trim(), { to, replace }),
    children: (
      <Warnings warnings={[...(replace ? [t('replaceStaleHint')] : []), ...(plan?.warnings ?? [])]} />
    ),
    act: async () => {
      await call('recoverVolumes', { body: { ...body, ...(passphrase === '' ? {} : { passphrase }) } });
      onStarted();
    },
  }));
  return (
    <Panel title={t('lostVolumes')} isFlush>
      <ul className="divide-y divide-line/60">
        {lost.map((placement) => (
          <LostVolume key={copyKey(placement)} placement={placement} plan={plan} />
        ))}
      </ul>
      {waiting.length === 0 ? null : (
        <div className="space-y-4 border-t border-line px-4 py-3">
          <p className="text-muted">{t('recoveryText')}</p>
          <div className="grid gap-4 sm:grid-cols-2">
            <TargetNode value={to} onChange={setTo} />
            <Passphrase value={passphrase} onChange={setPassphrase} />
          </div>
          <Checkbox
            label={t('replaceStale')}
            hint={t('replaceStaleHint')}
            checked={replace}
            onChange={setReplace}
          />
          <Warnings warnings={plan?.warnings} />
          <InlineProblem error={dryRun.error} />
          <Button
            tone="primary"
            busy={dryRun.isLoading}
            blocked={blocked ?? (count === 0 && !dryRun.isLoading ? t('nothingToRestore') : undefined)}
            onClick={() => confirmation.open(restorable.map(({ name }) => name))}
          >
            {t('restoreCount', { count })}
          </Button>
        </div>
      )}
      {confirmation.dialog}
    </Panel>
  );
}

function restoreOf(
  plan: Plan | undefined,
  { name, nodeId }: VolumePlacementView,
): Plan['items'][number] | undefined {
  return plan?.items.find(({ volumes, from }) => from?.nodeId === nodeId && volumes.includes(name));
}

interface LostVolumeProps {
  readonly placement: VolumePlacementView;
  readonly plan: Plan | undefined;
}

function LostVolume({ placement, plan }: LostVolumeProps) {
  const t = useTranslations('storage');
  const { name, node, nodeId, lastBackup, transferId } = placement;
  const copy = { name, node, nodeId, placement, host: undefined };
  const restore = restoreOf(plan, placement);
  const skipped = plan?.skipped.find((each) => each.volume === name && each.nodeId === nodeId);
  const backup = restore?.backup ?? lastBackup?.name;
  return (
    <li className="grid gap-x-4 gap-y-1 px-4 py-2.5 md:grid-cols-[2fr_3fr_2fr]">
      <div className="min-w-0">
        <EntityLink href={routes.volume({ name, node: nodeId })} className="inline-block pb-1 break-all">
          {name}
        </EntityLink>
        <div className="flex flex-wrap gap-x-3 text-xs leading-6">
          <CopyNode copy={copy} />
          <CopyUsers copy={copy} isExpanded />
        </div>
      </div>
      <div className="min-w-0">
        {backup === undefined ? <span className="text-muted">{t('noBackup')}</span> : null}
        {lastBackup !== undefined && lastBackup.name === backup ? (
          <p>
            {t('backedUp')} <RelTime atMs={lastBackup.atMs} />
          </p>
        ) : null}
        {backup === undefined ? null : <code className="text-xs break-all text-muted">{backup}</code>}
      </div>
      <p className="min-w-0 break-words">
        {transferId !== undefined ? (
          t('restoring')
        ) : restore !== undefined ? (
          t('willRestore', { node: restore.to.node })
        ) : skipped === undefined ? null : (
          <span className="text-bad">
            <ServerText text={t('cannotRestore', { reason: skipped.reason })} />
          </span>
        )}
      </p>
    </li>
  );
}
