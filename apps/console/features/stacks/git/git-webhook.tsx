'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { useSyncedCall } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { CopyField } from '../../../ui/controls/copy.tsx';
import { Banner, Panel } from '../../../ui/layout/panel.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';

interface GitWebhookProps {
  readonly name: string;
  /** URL path of the webhook, if there is one. */
  readonly path: string | undefined;
  readonly onChanged: () => void;
}

/** Panel that manages the webhook for new commits. Its secret is shown only once, after creation. */
export function GitWebhook({ name, path, onChanged }: GitWebhookProps) {
  const t = useTranslations('stackGit');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('stack.write');
  const [created, setCreated] = useState<ResponseOf<'updateStackGit'>['webhook']>();
  const action = useMutation(async (webhook: boolean) => {
    const { webhook: newWebhook } = await syncedCall('updateStackGit', {
      params: { stack: name },
      body: { webhook },
    });
    setCreated(newWebhook);
    onChanged();
  });
  const address = created?.path ?? path;
  return (
    <Panel title={t('webhook')} isSpaced>
      <p className="text-muted">{t('webhookText')}</p>
      {address === undefined ? null : (
        <CopyField hasVisibleLabel label={t('webhookAddress')} text={`${window.location.origin}${address}`} />
      )}
      {created === undefined ? null : (
        <>
          <Banner tone="warn" role="status">
            {t('once')}
          </Banner>
          <CopyField hasVisibleLabel label={t('webhookSecret')} text={created.secret} />
        </>
      )}
      <InlineProblem error={action.error} />
      <div className="flex flex-wrap gap-2">
        <Button busy={action.isBusy} blocked={blocked} onClick={() => void action.run(true)}>
          {address === undefined ? t('createWebhook') : t('newSecret')}
        </Button>
        {address === undefined ? null : (
          <Button tone="danger" busy={action.isBusy} blocked={blocked} onClick={() => void action.run(false)}>
            {t('removeWebhook')}
          </Button>
        )}
      </div>
    </Panel>
  );
}
