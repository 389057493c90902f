'use client';

import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../../api/call.ts';
import { routeLabelsOf } from '../../../api/use-domains.ts';
import { useMutation } from '../../../api/use-request.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { Clock } from '../../../ui/format/quantity.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';

/** Shows since when a service sleeps, with a button that wakes it. */
export function SleepBanner({ service }: { readonly service: ServiceRow }) {
  const t = useTranslations('traffic');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('service.operate');
  const wake = useMutation(() => syncedCall('wakeService', { params: { service: service.id } }));
  return (
    <Banner
      tone="off"
      role="status"
      actions={
        <Button blocked={blocked} busy={wake.isBusy} onClick={() => void wake.run()}>
          {t('wake')}
        </Button>
      }
    >
      {t.rich('sleepingSince', { time: () => <Clock atMs={service.sleeping?.sinceMs ?? 0} /> })}{' '}
      {t(routeLabelsOf(service).length === 0 ? 'wakesWithStack' : 'wakesOnRequest')}
      <InlineProblem error={wake.error} padding="pt-2" />
    </Banner>
  );
}
