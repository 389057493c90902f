'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { ClusterRow } from '@skep/contract';
import { DEFAULT_ALERT_THRESHOLDS } from '@skep/model/defaults';

import { useDuration, Bytes, Cpus } from '../../ui/format/quantity.tsx';
import { Fact, Facts } from '../../ui/layout/panel.tsx';
import type { SettingGroup } from './setting-inputs.ts';
import { DELAY_FIELDS, PERCENT_FIELDS } from './setting-names.ts';
import { SettingsPanel } from './settings-panel.tsx';

interface GroupPanelProps {
  readonly group: Exclude<SettingGroup, 'general'>;
  readonly cluster: ClusterRow;
}

/** Shows the values of one group of settings. */
export function GroupPanel({ group, cluster }: GroupPanelProps) {
  const t = useTranslations('cluster');
  const duration = useDuration();
  const { failover, alertThresholds = DEFAULT_ALERT_THRESHOLDS, systemReserved } = cluster;
  const { reservedPorts = [], portTakeoverDelayMs } = cluster;
  const facts: Record<typeof group, Record<string, ReactNode>> = {
    failover: {
      ...Object.fromEntries(
        DELAY_FIELDS.map((key) => [
          t(`failover.${key}`),
          failover[key] === 0 ? t('failover.off') : duration(failover[key]),
        ]),
      ),
      [t('failover.networkVolumes')]: t(
        failover.networkVolumes ? 'failover.writerReplaced' : 'failover.writerWaits',
      ),
    },
    reservedPorts: {
      [t('reservedPorts.ports')]: reservedPorts.join(', ') || t('reservedPorts.none'),
      [t('reservedPorts.delay')]:
        portTakeoverDelayMs === 0 ? t('reservedPorts.none') : duration(portTakeoverDelayMs),
    },
    alerts: {
      ...Object.fromEntries(
        PERCENT_FIELDS.map((key) => [
          t(`alerts.${key}`),
          t(alertThresholds[key] === 0 ? 'alerts.off' : 'alerts.percent', { value: alertThresholds[key] }),
        ]),
      ),
      [t('alerts.durationMs')]: duration(alertThresholds.durationMs),
    },
    reservation: {
      [t('reservation.nanoCpus')]: <Cpus nanos={systemReserved.nanoCpus} />,
      [t('reservation.memoryBytes')]: <Bytes value={systemReserved.memoryBytes} />,
    },
    addressPools: {
      [t('addressPools.pools')]: cluster.addressPools.join(', '),
      [t('addressPools.length')]: cluster.subnetPrefixLength,
    },
  };
  return (
    <SettingsPanel group={group}>
      {group === 'reservedPorts' || group === 'addressPools' ? (
        <p className="text-muted">{t(`${group}.text`)}</p>
      ) : null}
      <Facts>
        {Object.entries(facts[group]).map(([name, value]) => (
          <Fact key={name} name={name}>
            {value}
          </Fact>
        ))}
      </Facts>
    </SettingsPanel>
  );
}
