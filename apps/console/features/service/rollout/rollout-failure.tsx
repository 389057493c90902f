'use client';

import { useTranslations } from 'use-intl';

import { preStartReason, recordedCause, rolloutNotes, type ServiceSummary } from '@skep/reasons';

import {
  useExplainFinding,
  useServiceExplanation,
  useTaskExplanation,
  useTaskHeadline,
} from '../../../components/cluster/use-explanations.ts';
import { useNodeOf } from '../../../live/live.tsx';
import type { ServiceRow } from '../../../live/rows.ts';
import { routes } from '../../../navigation/routes.ts';
import { LinkButton } from '../../../ui/controls/button.tsx';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';
import { LastLines } from '../../task/last-lines.tsx';
import { FailureBanner } from '../failure-banner.tsx';
import { coversCulprit, type RolloutReport } from './rollout-report.ts';

interface RolloutFailureProps {
  readonly service: ServiceRow;
  readonly report: RolloutReport;
  readonly summary: ServiceSummary;
}

/** Explains why the new tasks fail, and what the update does about it. */
export function RolloutFailureBanner({ service, report, summary }: RolloutFailureProps) {
  const t = useTranslations('service');
  const explainService = useServiceExplanation();
  const explainTask = useTaskExplanation();
  const { failure, onFailure, allowed } = report;
  const explain = useExplainFinding();
  const recorded = report.wait?.kind === 'paused' ? recordedCause(service, failure?.first) : undefined;
  if (recorded !== undefined && summary.state.label !== 'service.preStartFailed') {
    return (
      <Banner tone="bad">
        <p className="font-semibold break-words">{explain(recorded).headline}</p>
      </Banner>
    );
  }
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

/** Shows whether an update that does not proceed is retried, and whether the last good revision serves. */
export function RolloutNotes({ service, summary }: Omit<RolloutFailureProps, 'report'>) {
  const explain = useExplainFinding();
  const nodeOf = useNodeOf();
  const notes = summary.state.glyph === 'updating' ? [] : rolloutNotes(service, summary, nodeOf);
  return notes.map((note) => <p key={note.code}>{explain(note).headline}</p>);
}

/** Explains `pre_start` steps that failed or are delayed. A first deploy and a job have them too, without an update. */
export function PreStartBanner({ service }: { readonly service: ServiceRow }) {
  const t = useTranslations('service');
  const explain = useExplainFinding();
  const finding = preStartReason(service);
  const href = routes.service({ name: service.spec.name, tab: 'deployments' });
  return finding === undefined || finding.code === 'service.preStart' ? null : (
    <Banner tone="bad" actions={<LinkButton href={href}>{t('showDeployment')}</LinkButton>}>
      <p className="font-semibold break-words">{explain(finding).headline}</p>
    </Banner>
  );
}

interface AutoRollbackProps {
  readonly service: ServiceRow;
  readonly report: RolloutReport;
}

export function AutoRollbackBanner({
  service,
  report: { isAutomatic, isFinished, cause, wait },
}: AutoRollbackProps) {
  const t = useTranslations('service');
  const reasonOf = useTaskHeadline();
  const explain = useExplainFinding();
  // The failure of a paused rollback is its own, and has another banner.
  const recorded = wait?.kind === 'paused' ? undefined : recordedCause(service, cause?.first);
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
      {recorded === undefined ? null : <p className="break-words">{explain(recorded).headline}</p>}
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
