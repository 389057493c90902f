'use client';

import { useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { ClusterView } from '@skep/contract';
import { NO_SYSTEM_RESERVED } from '@skep/model/system-reserved';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Bytes, Cpus } from '../../ui/format/quantity.tsx';
import { Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { useBlocked } from '../session/blocked.ts';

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
  const blocked = useBlocked('cluster.write');
  const [isChanging, setChanging] = useState(false);
  const { systemReserved: reserved = NO_SYSTEM_RESERVED } = cluster;
  return (
    <Panel
      title={t('title')}
      actions={
        <Button blocked={blocked} onClick={() => setChanging(true)}>
          {t('edit')}
        </Button>
      }
    >
      <Facts>
        <Fact name={t('nanoCpus')}>
          <Cpus nanos={reserved.nanoCpus} />
        </Fact>
        <Fact name={t('memoryBytes')}>
          <Bytes value={reserved.memoryBytes} />
        </Fact>
      </Facts>
      {isChanging ? <ReservationDialog reserved={reserved} onClose={() => setChanging(false)} /> : null}
    </Panel>
  );
}
