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

/** The setting that hides environment values, command lines and config contents from viewers and operators. */
export function ValueMasking({ cluster }: { readonly cluster: Pick<ClusterView, 'maskSensitiveValues'> }) {
  const t = useTranslations('settings.masking');
  const blocked = useBlocked('cluster.write');
  const settled = useWaitForRevision();
  const isEnabled = cluster.maskSensitiveValues === true;

  const toggle = useConfirmation((enable: boolean) => ({
    title: enable ? t('enable') : t('disable'),
    text: enable ? t('enabledText') : t('disabledText'),
    confirm: enable ? t('enable') : t('disable'),
    command: `swarm update --mask-sensitive-values=${String(enable)}`,
    act: async () => {
      await settled((await call('patchCluster', { body: { maskSensitiveValues: enable } })).rev);
    },
  }));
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
        <Button blocked={blocked} onClick={() => toggle.open(!isEnabled)}>
          {isEnabled ? t('disable') : t('enable')}
        </Button>
      </div>
      {toggle.dialog}
    </Panel>
  );
}
