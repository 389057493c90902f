'use client';

import { useTranslations } from 'use-intl';

import type { ClusterView } from '@skep/contract';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useDuration } from '../../ui/format/quantity.tsx';
import { Fact, Facts } from '../../ui/layout/panel.tsx';
import { SettingsPanel } from './settings-panel.tsx';

const PortsDialog = lazyDialog(async () => (await import('./ports-dialog.tsx')).PortsDialog);

/** Shows the settings that keep published ports away from the hosts' own. */
export function PortsPanel({
  cluster,
}: {
  readonly cluster: Pick<ClusterView, 'reservedPorts' | 'portTakeoverDelayMs'>;
}) {
  const t = useTranslations('cluster.reservedPorts');
  const duration = useDuration();
  const { reservedPorts = [], portTakeoverDelayMs: delayMs = 0 } = cluster;
  return (
    <SettingsPanel
      title={t('title')}
      editLabel={t('edit')}
      dialog={(onClose) => <PortsDialog ports={reservedPorts} delayMs={delayMs} onClose={onClose} />}
    >
      <p className="text-muted">{t('text')}</p>
      <Facts>
        <Fact name={t('ports')}>{reservedPorts.join(', ') || t('none')}</Fact>
        <Fact name={t('delay')}>{delayMs === 0 ? t('none') : duration(delayMs)}</Fact>
      </Facts>
    </SettingsPanel>
  );
}
