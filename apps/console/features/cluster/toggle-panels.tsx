'use client';

import type { ComponentProps, ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { ClusterRow } from '@skep/contract';

import { useSyncedCall } from '../../api/call.ts';
import { Button } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { useBlocked } from '../session/blocked.ts';

const FLAGS = {
  encryptNetworks: '--encrypt-networks',
  maskSensitiveValues: '--mask-sensitive-values',
  pinDigests: '--pin-digests',
  portReadiness: '--port-readiness',
  publishIpv6: '--publish-ipv6',
  startFirst: '--start-first',
  strictNodeAddresses: '--strict-node-addresses',
  volumeFailover: '--volume-failover',
};

interface TogglePanelProps {
  readonly setting: keyof typeof FLAGS;
  readonly t: (key: 'title' | 'enable' | 'disable' | 'enabledText' | 'disabledText') => string;
  readonly isEnabled: boolean;
  readonly state: ComponentProps<typeof StateBadge>['state'];
  /** Further buttons. */
  readonly actions?: ReactNode;
  readonly children?: ReactNode;
}

/** Shows a boolean cluster setting, with a button that changes it after a confirmation. */
export function TogglePanel({ setting, t, isEnabled, state, actions, children }: TogglePanelProps) {
  const blocked = useBlocked('cluster.write');
  const syncedCall = useSyncedCall();
  const toggle = useConfirmation((enable: boolean) => ({
    title: enable ? t('enable') : t('disable'),
    text: enable ? t('enabledText') : t('disabledText'),
    confirm: enable ? t('enable') : t('disable'),
    command: `swarm update ${FLAGS[setting]}=${String(enable)}`,
    act: () => syncedCall('patchCluster', { body: { [setting]: enable } }),
  }));
  return (
    <Panel title={t('title')} isSpaced>
      <StateBadge state={state} />
      <p className="text-muted">{isEnabled ? t('enabledText') : t('disabledText')}</p>
      {children}
      <div className="flex flex-wrap gap-2">
        <Button blocked={blocked} onClick={() => toggle.open(!isEnabled)}>
          {isEnabled ? t('disable') : t('enable')}
        </Button>
        {actions}
      </div>
      {toggle.dialog}
    </Panel>
  );
}

const OK = { family: 'ok', glyph: 'complete' } as const;
const RISKY = { family: 'warn', glyph: 'attention' } as const;

/** The sections of the messages and the states of the settings that need nothing else. */
const TOGGLES = {
  maskSensitiveValues: ['masking', 'masking', RISKY],
  publishIpv6: ['ipv6Ports', 'ipv6Ports', OK],
  portReadiness: ['portReadiness', 'releaseDefault', RISKY],
  startFirst: ['startFirst', 'releaseDefault', RISKY],
  pinDigests: ['pinDigests', 'releaseDefault', RISKY],
  strictNodeAddresses: ['strictNodeAddresses', 'releaseDefault', RISKY],
} as const;

interface TogglesProps {
  readonly settings: readonly (keyof typeof TOGGLES)[];
  readonly cluster: ClusterRow;
}

export function Toggles({ settings, cluster }: TogglesProps) {
  const t = useTranslations('settings');
  return settings.map((setting) => {
    const [section, label, off] = TOGGLES[setting];
    const isEnabled = cluster[setting];
    const state = isEnabled
      ? ({ ...OK, label: `${label}.enabled` } as const)
      : ({ ...off, label: `${label}.disabled` } as const);
    return (
      <TogglePanel key={setting} t={(key) => t(`${section}.${key}`)} {...{ setting, isEnabled, state }} />
    );
  });
}

/** The setting that lets a task start without its data while the node of its volume is unavailable. */
export function VolumeFailover({ cluster }: Pick<TogglesProps, 'cluster'>) {
  const t = useTranslations('storage.failover');
  const isEnabled = cluster.volumeFailover;
  const state: TogglePanelProps['state'] = isEnabled
    ? { family: 'warn', glyph: 'attention', label: 'failover.enabled' }
    : { family: 'off', glyph: 'stopped', label: 'failover.disabled' };
  return (
    <TogglePanel setting="volumeFailover" t={t} isEnabled={isEnabled} state={state}>
      {isEnabled && cluster.recovery !== undefined ? <p>{t('suspended')}</p> : null}
    </TogglePanel>
  );
}
