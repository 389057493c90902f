'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ClusterView } from '@skep/contract';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useDuration } from '../../ui/format/quantity.tsx';
import { Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { useBlocked } from '../session/blocked.ts';

const PortsDialog = lazyDialog(async () => (await import('./ports-dialog.tsx')).PortsDialog);

/** Shows the settings that keep published ports away from the hosts' own. */
export function PortsPanel({
  cluster,
}: {
  readonly cluster: Pick<ClusterView, 'reservedPorts' | 'portTakeoverDelayMs'>;
}) {
  const t = useTranslations('cluster.reservedPorts');
  const duration = useDuration();
  const blocked = useBlocked('cluster.write');
  const [isChanging, setChanging] = useState(false);
  const { reservedPorts = [], portTakeoverDelayMs: delayMs = 0 } = cluster;
  return (
    <Panel
      title={t('title')}
      isSpaced
      actions={
        <Button blocked={blocked} onClick={() => setChanging(true)}>
          {t('edit')}
        </Button>
      }
    >
      <p className="text-muted">{t('text')}</p>
      <Facts>
        <Fact name={t('ports')}>{reservedPorts.join(', ') || t('none')}</Fact>
        <Fact name={t('delay')}>{delayMs === 0 ? t('none') : duration(delayMs)}</Fact>
      </Facts>
      {isChanging ? (
        <PortsDialog ports={reservedPorts} delayMs={delayMs} onClose={() => setChanging(false)} />
      ) : null}
    </Panel>
  );
}
