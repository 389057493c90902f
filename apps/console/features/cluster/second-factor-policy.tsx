'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ClusterRow } from '@skep/contract';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { useBlocked } from '../session/blocked.ts';

const PolicyDialog = lazyDialog(async () => (await import('./second-factor-dialog.tsx')).PolicyDialog);

/** The setting that requires a second factor from local users. */
export function SecondFactorPolicy({
  cluster,
}: {
  readonly cluster: Pick<ClusterRow, 'requireSecondFactor'>;
}) {
  const t = useTranslations('secondFactor');
  const blocked = useBlocked('cluster.write');
  const [isOpen, setOpen] = useState(false);
  const policy = cluster.requireSecondFactor ?? 'off';
  return (
    <Panel title={t('title')} isSpaced>
      <p className="font-medium">{t(`policies.${policy}`)}</p>
      <p className="text-muted">{t('policyText')}</p>
      <Button blocked={blocked} onClick={() => setOpen(true)}>
        {t('changePolicy')}
      </Button>
      {isOpen ? <PolicyDialog current={policy} onClose={() => setOpen(false)} /> : null}
    </Panel>
  );
}
