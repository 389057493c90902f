'use client';

import { useTranslations } from 'use-intl';

import type { ServiceSummary } from '@skep/reasons';

import {
  useServiceExplanation,
  useTaskExplanation,
  useTaskHeadline,
} from '../../../components/cluster/use-explanations.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { routes } from '../../../navigation/routes.ts';
import { LinkButton } from '../../../ui/controls/button.tsx';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';
import { LastLines } from '../../task/last-lines.tsx';
import { FailureBanner } from '../failure-banner.tsx';
import { coversCulprit, type RolloutReport } from './rollout-report.ts';

interface RolloutFailureProps {
  readonly report: RolloutReport;
  readonly summary: ServiceSummary;
}

/** Explains why the new tasks fail, and what the update does about it. */
export function RolloutFailureBanner({ report, summary }: RolloutFailureProps) {
  const t = useTranslations('service');
  const explainService = useServiceExplanation();
  const explainTask = useTaskExplanation();
  const { failure, onFailure, allowed } = report;
  if (failure === undefined) {
    return null;
  }
  const culprit = coversCulprit(report, summary.culprit) ? summary.culprit : undefined;
  const why = (culprit === undefined ? undefined : explainService(summary)) ?? explainTask(failure.first);
  return (
    <FailureBanner task={culprit ?? failure.first} why={why} tone="bad">
      {t('rolloutFailed', { count: failure.count })} {t(`failurePolicy.${onFailure}`, { allowed })}
    </FailureBanner>
  );
}

interface AutoRollbackProps {
  readonly service: ServiceRow;
  readonly report: RolloutReport;
}

export function AutoRollbackBanner({
  service,
  report: { isAutomatic, isFinished, cause },
}: AutoRollbackProps) {
  const t = useTranslations('service');
  const reasonOf = useTaskHeadline();
  return !isAutomatic ? null : (
    <Banner
      tone="warn"
      actions={
        <LinkButton href={routes.service({ name: service.spec.name, tab: 'revisions' })}>
          {t('tabs.revisions')}
        </LinkButton>
      }
    >
      <p className="font-semibold">{isFinished ? t('autoRolledBack') : t('autoRollingBack')}</p>
      {cause === undefined ? null : (
        <>
          <p className="break-words">{reasonOf(cause.first)}</p>
          <p className="text-muted">
            {t('culprit', { slot: cause.first.slot })} <RelTime atMs={cause.first.status.atMs} />
          </p>
          <LastLines task={cause.first} />
        </>
      )}
    </Banner>
  );
}
