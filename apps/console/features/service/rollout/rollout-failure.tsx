'use client';

import { useTranslations } from 'use-intl';

import type { ServiceSummary } from '@skep/reasons';

import { useTaskHeadline } from '../../../components/cluster/use-explanations.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { routes } from '../../../navigation/routes.ts';
import { LinkButton } from '../../../ui/controls/button.tsx';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';
import { LastLines } from '../../task/last-lines.tsx';
import type { RolloutFailure, RolloutReport } from './rollout-report.ts';

interface FirstFailureProps {
  readonly failure: RolloutFailure;
  /** The task whose failure the page already explains. */
  readonly culprit: ServiceSummary['culprit'];
}

/** Shows the error and the last log lines of the first failed task. */
function FirstFailure({ failure: { first }, culprit }: FirstFailureProps) {
  const t = useTranslations('service');
  const reasonOf = useTaskHeadline();
  return (
    <>
      <p className="break-words">{reasonOf(first)}</p>
      <p className="text-muted">
        {t('culprit', { slot: first.slot })} <RelTime atMs={first.status.atMs} />
      </p>
      {/* The page already shows the logs of another task of this version. */}
      {culprit?.specVersion === first.specVersion ? null : <LastLines task={first} />}
    </>
  );
}

interface RolloutNoteProps {
  readonly report: RolloutReport;
  readonly culprit: ServiceSummary['culprit'];
}

export function RolloutFailureBanner({ report, culprit }: RolloutNoteProps) {
  const t = useTranslations('service');
  const { failure, onFailure, allowed } = report;
  return failure === undefined ? null : (
    <Banner tone="bad">
      <p className="font-semibold">
        {t('rolloutFailed', { count: failure.count })} {t(`failurePolicy.${onFailure}`, { allowed })}
      </p>
      <FirstFailure failure={failure} culprit={culprit} />
    </Banner>
  );
}

export function AutoRollbackBanner({
  service,
  report: { isAutomatic, isFinished, cause },
  culprit,
}: RolloutNoteProps & { readonly service: ServiceRow }) {
  const t = useTranslations('service');
  return !isAutomatic ? null : (
    <Banner
      tone="warn"
      actions={
        <LinkButton href={routes.service({ name: service.spec.name, tab: 'versions' })}>
          {t('tabs.versions')}
        </LinkButton>
      }
    >
      <p className="font-semibold">{isFinished ? t('autoRolledBack') : t('autoRollingBack')}</p>
      {cause === undefined ? null : <FirstFailure failure={cause} culprit={culprit} />}
    </Banner>
  );
}
