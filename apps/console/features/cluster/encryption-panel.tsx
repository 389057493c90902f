'use client';

import { useTranslations } from 'use-intl';

import type { ClusterRow } from '@skep/contract';
import { encryptionProblemOf, isEncryptedNetwork, wireGuardIdentityOf } from '@skep/model/network-encryption';

import { useSyncedCall } from '../../api/call.ts';
import { useRows } from '../../live/live.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { useBlocked } from '../session/blocked.ts';
import { TogglePanel } from './toggle-panels.tsx';

const NAMES_MAX = 8;

/** The default for new networks, what is encrypted today, and key rotation. */
export function EncryptionPanel({
  cluster,
}: {
  readonly cluster: Pick<ClusterRow, 'encryptNetworks' | 'networkKeyGeneration'>;
}) {
  const t = useTranslations('settings.encryption');
  const blocked = useBlocked('cluster.write');
  const syncedCall = useSyncedCall();
  const networks = useRows('networks');
  const nodes = useRows('nodes');
  const rotation = useConfirmation(() => ({
    title: t('rotate'),
    text: t('rotateText'),
    confirm: t('rotate'),
    command: 'swarm network rotate-keys',
    act: () => syncedCall('rotateNetworkKeys', {}),
  }));
  const { encryptNetworks = false, networkKeyGeneration = 0 } = cluster;
  const encrypted = networks.filter(({ spec }) => isEncryptedNetwork(spec.driverOpts)).length;
  const current = nodes.filter((node) => wireGuardIdentityOf(node)?.generation === networkKeyGeneration);
  const problems = encryptNetworks || encrypted > 0 ? [...new Set(nodes.map(encryptionProblemOf))] : [];
  const namesWith = (problem: string): string => {
    const names = nodes
      .filter((node) => encryptionProblemOf(node) === problem)
      .map(({ id, description }) => description?.hostname ?? id);
    const rest = names.length - NAMES_MAX;
    return [...names.slice(0, NAMES_MAX), ...(rest > 0 ? [`+${String(rest)}`] : [])].join(', ');
  };
  return (
    <TogglePanel
      setting="encryptNetworks"
      t={t}
      isEnabled={encryptNetworks}
      state={
        encryptNetworks
          ? { family: 'ok', glyph: 'complete', label: 'encryption.enabled' }
          : { family: 'off', glyph: 'stopped', label: 'encryption.disabled' }
      }
      actions={
        <Button blocked={blocked} onClick={() => rotation.open()}>
          {t('rotate')}
        </Button>
      }
    >
      <p>
        {t('networks', { encrypted, total: networks.length })}{' '}
        {t('keys', { current: current.length, total: nodes.length })}
      </p>
      {problems.map((problem) =>
        problem === undefined ? null : (
          <p key={problem}>{t('problem', { nodes: namesWith(problem), problem })}</p>
        ),
      )}
      {rotation.dialog}
    </TogglePanel>
  );
}
