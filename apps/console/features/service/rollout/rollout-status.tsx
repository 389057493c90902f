'use client';

import { useTranslations } from 'use-intl';

import type { ServiceRow } from '../../../live/rows.ts';
import { useDuration } from '../../../ui/format/quantity.tsx';
import type { RolloutReport, RolloutWait } from './rollout-report.ts';
import { UpdatePolicy } from './update-policy.tsx';

/** Rounds up, so that the last second is not shown in milliseconds. */
const ceilToSeconds = (milliseconds: number) => Math.ceil(milliseconds / 1_000) * 1_000;

function useWaitText(): (wait: RolloutWait) => string {
  const t = useTranslations('service.rolloutWait');
  const duration = useDuration();
  return (wait) => {
    switch (wait.kind) {
      case 'preparing':
      case 'starting':
      case 'stopping':
        return t(wait.kind, { count: wait.count });
      case 'watching':
      case 'delay':
        return t(wait.kind, { left: duration(ceilToSeconds(wait.leftMs)) });
      case 'dependency':
      case 'blocked':
        return t(wait.kind, { service: wait.service });
      case 'preStart':
      case 'next':
      case 'finishing':
        return t(wait.kind);
      case 'paused':
        return wait.by === undefined ? t('paused') : t('pausedBy', { by: wait.by });
    }
  };
}

/** Describes the current batch, what the update waits for, its minimum remaining time and its policy. */
export function RolloutStatus({
  report,
  service,
}: {
  readonly report: RolloutReport;
  readonly service: ServiceRow;
}) {
  const t = useTranslations('service');
  const duration = useDuration();
  const formatWait = useWaitText();
  const { batch, wait, minRemainingMs, failure } = report;
  if (failure !== undefined && wait?.kind === 'paused' && wait.by === undefined) {
    // The failure banner explains the pause.
    return null;
  }
  return (
    <div>
      {wait === undefined ? null : (
        <p className="figures">
          {batch === undefined ? null : `${t('rolloutBatch', batch)} `}
          {formatWait(wait)}
          {minRemainingMs === undefined
            ? null
            : ` ${t('rolloutMinRemaining', { left: duration(ceilToSeconds(minRemainingMs)) })}`}
        </p>
      )}
      <p className="text-xs text-muted">
        <UpdatePolicy
          service={service}
          phase={service.updateStatus?.state.startsWith('rollback') === true ? 'rollback' : 'update'}
        />
      </p>
    </div>
  );
}
