'use client';

import { Suspense, lazy, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ClusterView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useSettled } from '../../live/live.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Panel } from '../../ui/layout/screens.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { useBlocked } from '../session/blocked.ts';

const ConfirmRemoval = lazy(() =>
  import('../../ui/dialogs/confirm-removal.tsx').then((module) => ({ default: module.ConfirmRemoval })),
);

/** The setting that lets a task start without its data while the node of its volume is unavailable. */
export function VolumeFailover({
  cluster,
}: {
  readonly cluster: Pick<ClusterView, 'volumeFailover' | 'recovery'>;
}) {
  const t = useTranslations('storage.failover');
  const c = useTranslations('common');
  const blocked = useBlocked('cluster.write');
  const settled = useSettled();
  const [wanted, setWanted] = useState<boolean>();
  // Clusters created by 0.1.0 and 0.2.0 have no value, which means enabled.
  const isEnabled = cluster.volumeFailover ?? true;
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
        <Button blocked={blocked} onClick={() => setWanted(!isEnabled)}>
          {isEnabled ? t('disable') : t('enable')}
        </Button>
      </div>
      {wanted === undefined ? null : (
        <Suspense>
          <ConfirmRemoval
            title={wanted ? t('enable') : t('disable')}
            text={wanted ? t('enabledText') : t('disabledText')}
            verbs={{ act: wanted ? t('enable') : t('disable'), keep: c('cancel') }}
            command={`swarm update --volume-failover=${String(wanted)}`}
            onClose={() => setWanted(undefined)}
            act={async () => {
              await settled((await call('patchCluster', { body: { volumeFailover: wanted } })).rev);
            }}
          />
        </Suspense>
      )}
    </Panel>
  );
}
