'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { HeartbeatView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { useMutation } from '../../api/use-request.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button, RemoveButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { RelTime, useDuration } from '../../ui/format/quantity.tsx';
import { Banner, Panel } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';

const HeartbeatDialog = lazyDialog(async () => (await import('./heartbeat-dialog.tsx')).HeartbeatDialog);

const POLL_INTERVAL_MS = 3_000;

/** Shows the heartbeat URL's host and the result of the last call. */
export function HeartbeatPanel() {
  const t = useTranslations('heartbeat');
  const { data, error, reload } = usePolling(
    'heartbeat',
    (signal) => call('getHeartbeat', { signal }),
    POLL_INTERVAL_MS,
  );
  const heartbeat = data?.item ?? undefined;
  const blocked = useBlocked('cluster.write');
  const [isEditing, setEditing] = useState(false);
  const test = useMutation(async () => {
    await call('testHeartbeat').finally(reload);
  });
  const removal = useConfirmation(({ host }: HeartbeatView) => ({
    title: t('remove'),
    text: t('removeText', { host }),
    command: 'swarm heartbeat rm',
    act: async () => {
      await call('removeHeartbeat');
      reload();
    },
  }));
  const edit = (
    <Button blocked={blocked} onClick={() => setEditing(true)}>
      {t(heartbeat === undefined ? 'set' : 'edit')}
    </Button>
  );
  return (
    <Panel title={t('title')} actions={data === undefined ? null : edit} isSpaced>
      <p className="text-muted">{t('text')}</p>
      <InlineProblem error={error} />
      {heartbeat === undefined ? null : (
        <>
          <div className="flex items-center gap-2">
            <Summary heartbeat={heartbeat} />
            <Button blocked={blocked} busy={test.isBusy} onClick={() => void test.run()}>
              {t('test')}
            </Button>
            <RemoveButton label={t('remove')} blocked={blocked} onClick={() => removal.open(heartbeat)} />
          </div>
          {heartbeat.error === undefined ? (
            <InlineProblem error={test.error} />
          ) : (
            <Banner tone="bad">{t('failed', { error: heartbeat.error })}</Banner>
          )}
        </>
      )}
      {isEditing ? (
        <HeartbeatDialog heartbeat={heartbeat} onClose={() => setEditing(false)} onSaved={reload} />
      ) : null}
      {removal.dialog}
    </Panel>
  );
}

function Summary({ heartbeat: { host, intervalMs, sentAtMs } }: { readonly heartbeat: HeartbeatView }) {
  const t = useTranslations('heartbeat');
  const duration = useDuration();
  return (
    <div className="min-w-0 flex-1">
      <p className="font-medium break-words">{t('summary', { host, interval: duration(intervalMs) })}</p>
      <p className="text-xs text-muted">
        {sentAtMs === undefined
          ? t('neverSent')
          : t.rich('lastSent', { age: () => <RelTime atMs={sentAtMs} /> })}
      </p>
    </div>
  );
}
