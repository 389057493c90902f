'use client';

import { useTranslations } from 'use-intl';

import type { ServiceRevisionView } from '@skep/contract';
import { liveTasksOf } from '@skep/model/staged-update';
import type { ServiceSummary } from '@skep/reasons';

import type { Domains } from '../../../api/use-domains.ts';
import { useNow } from '../../../live/clock.ts';
import { useNodeOf, useRows, useTasksOf } from '../../../live/live.tsx';
import type { ServiceRow } from '../../../live/rows.ts';
import { useTaskState } from '../../../live/task-state.ts';
import { taskHref } from '../../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../../ui/browser/lazy.tsx';
import { useDuration } from '../../../ui/format/quantity.tsx';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { LiveRegion } from '../../../ui/status/live-region.tsx';
import { SlotBar } from '../../../ui/status/slot-bar.tsx';
import { StateBadge } from '../../../ui/status/state-badge.tsx';
import { visibleStageOf } from '../traffic/stage.ts';
import { endState } from './end-state.ts';
import { RolloutControls } from './rollout-controls.tsx';
import { RolloutLanes } from './rollout-lanes.tsx';
import { rolloutReport, type RolloutReport } from './rollout-report.ts';
import { RolloutStatus } from './rollout-status.tsx';

const StageStrip = lazyNamed(async () => (await import('../traffic/stage-strip.tsx')).StageStrip);

/** How long a finished update stays visible. */
const LINGER_MS = 60_000;

interface RolloutStripProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
  readonly revisions: readonly ServiceRevisionView[];
}

/**
 * Shows an update that is running, paused or just finished: its progress, failures, tasks and controls.
 */
export function RolloutStrip({ domains, ...props }: RolloutStripProps & { readonly domains: Domains }) {
  const { service, summary } = props;
  const nowMs = useNow(1_000);
  const nodeOf = useNodeOf();
  const tasks = liveTasksOf(service, useTasksOf('service', service.id));
  const stage = visibleStageOf(service, nowMs);
  if (stage !== undefined) {
    return (
      <LazyBoundary>
        <StageStrip service={service} summary={summary} stage={stage} domains={domains} />
      </LazyBoundary>
    );
  }
  const { completedAtMs = nowMs } = service.updateStatus ?? {};
  const report =
    nowMs - completedAtMs > LINGER_MS
      ? undefined
      : rolloutReport({ service, tasks, desired: summary.desired, nodeOf, nowMs });
  return report === undefined ? null : <Rollout {...props} report={report} nowMs={nowMs} />;
}

interface RolloutProps extends RolloutStripProps {
  readonly report: RolloutReport;
  readonly nowMs: number;
}

function Rollout({ service, summary, revisions, report, nowMs }: RolloutProps) {
  const t = useTranslations('service');
  const duration = useDuration();
  const stateOf = useTaskState();
  const { isRollback, isAutomatic, isFinished, done, fresh, failure } = report;
  const { startedAtMs = 0, completedAtMs = nowMs } = service.updateStatus ?? {};
  const deployments = useRows('deployments');
  const result = isFinished ? endState(service, deployments) : undefined;
  // An update without failures needs only its header.
  const isSuccess = result?.family === 'ok' || result?.family === 'go';
  const counts = { done, total: summary.desired };
  const progress = t(isRollback ? 'rollbackProgress' : 'rolloutProgress', {
    ...counts,
    elapsed: duration((isFinished ? completedAtMs : nowMs) - startedAtMs),
  });
  const announcements = [
    t('rolloutAnnouncement', { kind: isRollback ? 'rollback' : 'update', ...counts }),
    ...(isAutomatic ? [isFinished ? t('autoRolledBack') : t('autoRollingBack')] : []),
    ...(failure === undefined ? [] : [t('rolloutFailed', { count: failure.count })]),
  ];
  return (
    <section aria-label={t('rollout')} className="rounded-md border border-line bg-surface">
      <header className="flex flex-wrap items-center gap-x-4 gap-y-2 px-4 py-2">
        <h2 className="font-semibold">{t('rollout')}</h2>
        <StateBadge state={result ?? summary.state} />
        <span className="text-muted figures">{progress}</span>
        <span className="flex-1" />
        {isFinished && isRollback ? null : <RolloutControls service={service} report={report} />}
      </header>
      {isSuccess ? null : (
        <div className="space-y-3 border-t border-line px-4 py-3">
          <SlotBar
            slots={[
              ...fresh.map((task) => stateOf(task, undefined).family),
              ...Array.from({ length: Math.max(0, summary.desired - fresh.length) }, () => 'wait' as const),
            ]}
            label={progress}
            size="large"
          />
          <RolloutStatus report={report} service={service} />
          {failure === undefined ? null : (
            <p>
              {t('rolloutFailed', { count: failure.count })}{' '}
              {t(`failurePolicy.${report.onFailure}`, { allowed: report.allowed })}{' '}
              <EntityLink href={taskHref(failure.first)} className="underline">
                {t('firstFailure')}
              </EntityLink>
            </p>
          )}
          <RolloutLanes report={report} specVersion={service.specVersion} revisions={revisions} />
        </div>
      )}
      <LiveRegion text={announcements.join(' ')} />
    </section>
  );
}
