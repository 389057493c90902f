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

/** The setting that hides environment values, command lines and config contents from viewers and operators. */
export function ValueMasking({ cluster }: { readonly cluster: Pick<ClusterView, 'maskSensitiveValues'> }) {
  const t = useTranslations('settings.masking');
  const c = useTranslations('common');
  const blocked = useBlocked('cluster.write');
  const settled = useSettled();
  const [wanted, setWanted] = useState<boolean>();
  const isEnabled = cluster.maskSensitiveValues === true;
  const title = wanted === true ? t('enable') : t('disable');
  return (
    <Panel title={t('title')}>
      <div className="space-y-3">
        <StateBadge
          state={
            isEnabled
              ? { family: 'ok', glyph: 'complete', label: 'masking.enabled' }
              : { family: 'warn', glyph: 'attention', label: 'masking.disabled' }
          }
        />
        <p className="text-muted">{isEnabled ? t('enabledText') : t('disabledText')}</p>
        <Button blocked={blocked} onClick={() => setWanted(!isEnabled)}>
          {isEnabled ? t('disable') : t('enable')}
        </Button>
      </div>
      {wanted === undefined ? null : (
        <Suspense>
          <ConfirmRemoval
            title={title}
            text={wanted ? t('enabledText') : t('disabledText')}
            verbs={{ act: title, keep: c('cancel') }}
            command={`swarm update --mask-sensitive-values=${String(wanted)}`}
            onClose={() => setWanted(undefined)}
            act={async () => {
              await settled((await call('patchCluster', { body: { maskSensitiveValues: wanted } })).rev);
            }}
          />
        </Suspense>
      )}
    </Panel>
  );
}
