'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { ClusterView } from '@skep/contract';
import type { FailoverSettings } from '@skep/model';
import type { PoolSettings } from '@skep/model/address-pools';
import { DEFAULT_ALERT_THRESHOLDS } from '@skep/model/defaults';
import { NO_SYSTEM_RESERVED } from '@skep/model/system-reserved';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useDuration, Bytes, Cpus } from '../../ui/format/quantity.tsx';
import { Fact, Facts } from '../../ui/layout/panel.tsx';
import { PERCENT_FIELDS } from './alert-form.ts';
import { DELAY_FIELDS } from './failover-form.ts';
import { SettingsPanel } from './settings-panel.tsx';

const FailoverSettingsDialog = lazyDialog(
  async () => (await import('./failover-settings-dialog.tsx')).FailoverSettingsDialog,
);

/** Shows how the cluster reacts to nodes that miss their heartbeats. */
export function FailoverPanel({ settings }: { readonly settings: FailoverSettings }) {
  const t = useTranslations('cluster.failover');
  const duration = useDuration();
  return (
    <SettingsPanel
      title={t('title')}
      editLabel={t('edit')}
      dialog={(onClose) => <FailoverSettingsDialog settings={settings} onClose={onClose} />}
    >
      <Facts>
        {DELAY_FIELDS.map((name) => (
          <Fact key={name} name={t(name)}>
            {settings[name] === 0 ? t('off') : duration(settings[name])}
          </Fact>
        ))}
        <Fact name={t('networkVolumes')}>
          {t(settings.networkVolumes ? 'writerReplaced' : 'writerWaits')}
        </Fact>
      </Facts>
    </SettingsPanel>
  );
}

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

const AlertDialog = lazyDialog(async () => (await import('./alert-dialog.tsx')).AlertDialog);

/** Shows the usage at which resource alerts fire. */
export function AlertPanel({ cluster }: { readonly cluster: Pick<ClusterView, 'alertThresholds'> }) {
  const t = useTranslations('cluster.alerts');
  const duration = useDuration();
  const { alertThresholds: thresholds = DEFAULT_ALERT_THRESHOLDS } = cluster;
  return (
    <SettingsPanel
      title={t('title')}
      editLabel={t('edit')}
      dialog={(onClose) => <AlertDialog thresholds={thresholds} onClose={onClose} />}
    >
      <Facts>
        {PERCENT_FIELDS.map((name) => (
          <Fact key={name} name={t(name)}>
            {thresholds[name] === 0 ? t('off') : t('percent', { value: thresholds[name] })}
          </Fact>
        ))}
        <Fact name={t('durationMs')}>{duration(thresholds.durationMs)}</Fact>
      </Facts>
    </SettingsPanel>
  );
}

const ReservationDialog = lazyDialog(
  async () => (await import('./reservation-dialog.tsx')).ReservationDialog,
);

/** Shows the CPU and memory that the scheduler keeps free for Skep. */
export function ReservationPanel({
  cluster,
}: {
  readonly cluster: Pick<ClusterView, 'systemReserved'>;
}): ReactNode {
  const t = useTranslations('cluster.reservation');
  const { systemReserved: reserved = NO_SYSTEM_RESERVED } = cluster;
  return (
    <SettingsPanel
      title={t('title')}
      editLabel={t('edit')}
      dialog={(onClose) => <ReservationDialog reserved={reserved} onClose={onClose} />}
    >
      <Facts>
        <Fact name={t('nanoCpus')}>
          <Cpus nanos={reserved.nanoCpus} />
        </Fact>
        <Fact name={t('memoryBytes')}>
          <Bytes value={reserved.memoryBytes} />
        </Fact>
      </Facts>
    </SettingsPanel>
  );
}

const PoolsDialog = lazyDialog(async () => (await import('./pools-dialog.tsx')).PoolsDialog);

/** Shows the ranges from which overlay networks get their subnets. */
export function PoolsPanel({ cluster }: { readonly cluster: PoolSettings }) {
  const t = useTranslations('cluster.addressPools');
  return (
    <SettingsPanel
      title={t('title')}
      editLabel={t('edit')}
      dialog={(onClose) => <PoolsDialog current={cluster} onClose={onClose} />}
    >
      <p className="text-muted">{t('text')}</p>
      <Facts>
        <Fact name={t('pools')}>{cluster.addressPools.join(', ')}</Fact>
        <Fact name={t('length')}>{cluster.subnetPrefixLength}</Fact>
      </Facts>
    </SettingsPanel>
  );
}
