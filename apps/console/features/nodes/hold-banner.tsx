'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { FindingBanners } from '../../components/cluster/findings.tsx';
import { useHealthOf } from '../../live/use-health.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useBlocked } from '../session/blocked.ts';

const FailoverDialog = lazyDialog(async () => (await import('./failover-dialog.tsx')).FailoverDialog);

/** Explains that failover is on hold, and offers to end the hold. */
export function HoldBanner() {
  const t = useTranslations('nodes');
  const blocked = useBlocked('node.operate');
  const [isOpen, setOpen] = useState(false);
  const findings = useHealthOf('cluster', 'cluster').findings.filter(
    ({ code }) => code === 'cluster.failoverHeld',
  );
  return findings.length === 0 ? null : (
    <div className="px-4 pb-3 sm:px-6">
      <FindingBanners
        findings={findings}
        actions={() => (
          <Button blocked={blocked} onClick={() => setOpen(true)}>
            {t('failOverAll')}
          </Button>
        )}
      />
      {isOpen ? <FailoverDialog verb="failover" onClose={() => setOpen(false)} /> : null}
    </div>
  );
}
