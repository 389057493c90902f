'use client';

import { useTranslations } from 'use-intl';

import { useReader } from '../../components/cluster/use-explanations.ts';
import type { DeploymentRow } from '../../live/rows.ts';

/** Shows why a deployment failed, and until when it is retried. The managers record the reason in English. */
export function FailureText({ failure }: Pick<DeploymentRow, 'failure'>) {
  const t = useTranslations('deployments');
  const { time } = useReader();
  if (failure === undefined) {
    return null;
  }
  const { message, retryUntilMs } = failure;
  return (
    <>
      <p lang="en" className="wrap-anywhere whitespace-pre-line">
        {message}
      </p>
      {retryUntilMs === undefined ? null : (
        <p className="text-muted">{t('retrying', { time: time(retryUntilMs) })}</p>
      )}
    </>
  );
}
