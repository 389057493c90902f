'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { call } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';
import type { PreviewSettings } from './preview-form.ts';

interface PreviewPasswordProps {
  readonly stack: string;
  readonly settings: PreviewSettings;
}

/** Shows who can open the previews, and on request their generated password. */
export function PreviewPassword({ stack, settings: { isPublic, basicAuth } }: PreviewPasswordProps) {
  const t = useTranslations('previews');
  const blocked = useBlocked('stack.write');
  const [credentials, setCredentials] = useState<ResponseOf<'getPreviewPassword'>>();
  const load = useMutation(async () =>
    setCredentials(await call('getPreviewPassword', { params: { stack } })),
  );
  if (isPublic === true || basicAuth !== undefined) {
    return (
      <p className="text-muted">
        {basicAuth === undefined ? t('isPublic') : t('hasUsers', { name: basicAuth })}
      </p>
    );
  }
  return (
    <div className="flex flex-wrap items-center gap-2">
      <p role="status" className="wrap-anywhere text-muted">
        {credentials === undefined
          ? t('hasPassword')
          : t.rich('credentials', {
              ...credentials,
              code: (chunks) => <code className="text-text select-all">{chunks}</code>,
            })}
      </p>
      {credentials === undefined ? (
        <Button blocked={blocked} busy={load.isBusy} onClick={() => void load.run()}>
          {t('showPassword')}
        </Button>
      ) : null}
      <InlineProblem error={load.error} padding="basis-full" />
    </div>
  );
}
