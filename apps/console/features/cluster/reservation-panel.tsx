'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { ClusterView } from '@skep/contract';
import { NO_SYSTEM_RESERVED } from '@skep/model/system-reserved';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Bytes, Cpus } from '../../ui/format/quantity.tsx';
import { Fact, Facts } from '../../ui/layout/panel.tsx';
import { SettingsPanel } from './settings-panel.tsx';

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
