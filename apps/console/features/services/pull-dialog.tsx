'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import type { ServiceRow } from '../../live/rows.ts';
import { Button } from '../../ui/controls/button.tsx';
import { CliEquivalent } from '../../ui/controls/cli-equivalent.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';

interface PullDialogProps {
  readonly service: ServiceRow;
  readonly onClose: () => void;
}

/** Dialog that updates a service to the registry's current image for its tag, or reports that it is up to date. */
export function PullDialog({ service, onClose }: PullDialogProps) {
  const t = useTranslations('services');
  const c = useTranslations('common');
  const syncedCall = useSyncedCall();
  const [current, setCurrent] = useState<string>();
  const { name, task } = service.spec;
  const action = useMutation(async () => {
    const { isNewer, image } = await syncedCall('pullService', { params: { service: service.id } });
    if (isNewer) {
      onClose();
    } else {
      setCurrent(image);
    }
  });
  return (
    <Dialog
      onClose={onClose}
      title={t('pullTitle', { name })}
      description={t('pullText')}
      footer={
        current === undefined ? (
          <>
            <Button onClick={onClose}>{c('cancel')}</Button>
            <Button tone="primary" busy={action.isBusy} onClick={() => void action.run()}>
              {t('pull')}
            </Button>
          </>
        ) : (
          <Button onClick={onClose}>{c('close')}</Button>
        )
      }
    >
      <div className="space-y-4">
        <p className="mono break-all">{current ?? task.container.image}</p>
        <p role="status" className={current === undefined ? 'sr-only' : 'flex items-center gap-2'}>
          {current === undefined ? null : (
            <>
              <StateGlyph glyph="complete" family="ok" />
              {t('pullUpToDate')}
            </>
          )}
        </p>
        <InlineProblem error={action.error} />
        <CliEquivalent command={`swarm service pull ${name}`} />
      </div>
    </Dialog>
  );
}
