'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { Silence } from '@skep/model';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button, RemoveButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { DateTime } from '../../ui/format/quantity.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';

const SilenceDialog = lazyDialog(async () => (await import('./silence-dialog.tsx')).SilenceDialog);

const POLL_INTERVAL_MS = 5_000;

/** Lists the active silences. */
export function SilencesPanel() {
  const t = useTranslations('silences');
  const { data, error, reload } = usePolling(
    'silences',
    (signal) => call('listSilences', { signal }),
    POLL_INTERVAL_MS,
  );
  const blocked = useBlocked('cluster.write');
  const [isAdding, setAdding] = useState(false);
  const removal = useConfirmation(({ id, reason }: Silence) => ({
    title: t('removeOf', { reason }),
    text: t('removeText'),
    command: `swarm silence rm ${id}`,
    act: async () => {
      await call('removeSilence', { params: { silence: id } });
      reload();
    },
  }));
  return (
    <Panel
      title={t('title')}
      isSpaced
      actions={
        <Button blocked={blocked} onClick={() => setAdding(true)}>
          {t('create')}
        </Button>
      }
    >
      <p className="text-muted">{t('text')}</p>
      <InlineProblem error={error} />
      {data?.items.length === 0 ? (
        <p>{t('empty')}</p>
      ) : (
        <ul className="space-y-3">
          {data?.items.map((silence) => (
            <li key={silence.id} className="flex items-center gap-2">
              <Summary silence={silence} />
              <RemoveButton
                label={t('removeOf', { reason: silence.reason })}
                blocked={blocked}
                onClick={() => removal.open(silence)}
              />
            </li>
          ))}
        </ul>
      )}
      {isAdding ? <SilenceDialog onClose={() => setAdding(false)} onSaved={reload} /> : null}
      {removal.dialog}
    </Panel>
  );
}

function Summary({ silence: { match, reason, createdBy, expiresAtMs } }: { readonly silence: Silence }) {
  const t = useTranslations('silences');
  const parts = (['kind', 'subject', 'stack', 'code'] as const).flatMap((key) =>
    match[key] === undefined ? [] : t('field', { name: t(`fields.${key}`), value: match[key] }),
  );
  return (
    <div className="min-w-0 flex-1 break-words">
      <p className="font-medium">{reason}</p>
      <p>{parts.length === 0 ? t('all') : parts.join(' · ')}</p>
      <p className="text-xs text-muted">
        {t.rich('until', { user: createdBy, time: () => <DateTime atMs={expiresAtMs} /> })}
      </p>
    </div>
  );
}
