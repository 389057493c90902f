'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { Why } from '@skep/reasons';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { useBlocked } from '../session/blocked.ts';

const FailoverDialog = lazyDialog(async () => (await import('./failover-dialog.tsx')).FailoverDialog);

/** Explains that failover is on hold, and offers to end the hold. */
export function HoldBanner({ why }: { readonly why: Why }) {
  const t = useTranslations('nodes');
  const blocked = useBlocked('node.operate');
  const [isOpen, setOpen] = useState(false);
  return (
    <div className="px-4 pb-3 sm:px-6">
      <Banner tone="bad">
        <p className="font-semibold">{why.headline}</p>
        <p className="mb-2 text-muted">{why.next}</p>
        <Button blocked={blocked} onClick={() => setOpen(true)}>
          {t('failOverAll')}
        </Button>
      </Banner>
      {isOpen ? <FailoverDialog verb="failover" onClose={() => setOpen(false)} /> : null}
    </div>
  );
}
