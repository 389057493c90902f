'use client';

import { useTranslations } from 'use-intl';

import type { ClusterView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useWaitForRevision } from '../../live/live.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { useBlocked } from '../session/blocked.ts';

/** The setting that lets a task start without its data while the node of its volume is unavailable. */
export function VolumeFailover({
  cluster,
}: {
  readonly cluster: Pick<ClusterView, 'volumeFailover' | 'recovery'>;
}) {
  const t = useTranslations('storage.failover');
  const blocked = useBlocked('cluster.write');
  const settled = useWaitForRevision();
  // Clusters created by 0.1.0 and 0.2.0 have no value, which means enabled.
  const isEnabled = cluster.volumeFailover ?? true;
  const toggle = useConfirmation((enable: boolean) => ({
    title: enable ? t('enable') : t('disable'),
    text: enable ? t('enabledText') : t('disabledText'),
    confirm: enable ? t('enable') : t('disable'),
    command: `swarm update --volume-failover=${String(enable)}`,
    act: async () => {
      await settled((await call('patchCluster', { body: { volumeFailover: enable } })).rev);
    },
  }));
  return (
    <Panel title={t('title')}>
      <div className="space-y-3">
        <StateBadge
          state={
            isEnabled
              ? { family: 'warn', glyph: 'attention', label: 'failover.enabled' }
              : { family: 'ok', glyph: 'complete', label: 'failover.disabled' }
          }
        />
        <p className="text-muted">{isEnabled ? t('enabledText') : t('disabledText')}</p>
        {isEnabled && cluster.recovery !== undefined ? <p>{t('suspended')}</p> : null}
        <Button blocked={blocked} onClick={() => toggle.open(!isEnabled)}>
          {isEnabled ? t('disable') : t('enable')}
        </Button>
      </div>
      {toggle.dialog}
    </Panel>
  );
}
