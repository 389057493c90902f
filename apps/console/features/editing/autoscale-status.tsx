'use client';

import { useFormatter, useTranslations } from 'use-intl';

import type { AutoscaleStatus as Report } from '@skep/model';
import { AUTOSCALE_METRICS } from '@skep/model/autoscale-labels';
import { autoscaleReason } from '@skep/reasons';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { useExplainFinding } from '../../components/cluster/use-explanations.ts';
import type { ServiceRow } from '../../live/rows.ts';
import { RelTime, useBytesText, useDuration } from '../../ui/format/quantity.tsx';
import { Fact, Facts } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';

/** The autoscaler's own interval. */
const POLL_MS = 5000;

/** Shows the error instead of the last response, because an outdated status would be untrue. */
export function AutoscaleStatus({ service: { id, spec } }: { readonly service: ServiceRow }) {
  const t = useTranslations('autoscale');
  const { data, error } = usePolling(
    JSON.stringify([id, spec.labels, spec.mode]),
    (signal) => call('getAutoscaler', { params: { service: id }, signal }),
    POLL_MS,
  );
  if (error !== undefined) {
    return <InlineProblem error={error} />;
  }
  return data === undefined ? <p className="text-muted">{t('loading')}</p> : <Status status={data} />;
}

function useValueText(): (metric: string, value: number) => string {
  const t = useTranslations('autoscale');
  const format = useFormatter();
  const bytesText = useBytesText();
  return (metric, value) =>
    metric === 'memory'
      ? bytesText(value)
      : t(metric === 'cpu' ? 'cpus' : 'rate', { value: format.number(value, { maximumFractionDigits: 2 }) });
}

function Status({ status }: { readonly status: Report }) {
  const { replicas, min, max = 0, upWindowMs = 0, downWindowMs = 0, metrics, lastDecision: last } = status;
  const t = useTranslations('autoscale');
  const duration = useDuration();
  const valueText = useValueText();
  const { headline } = useExplainFinding()(autoscaleReason(status));
  const usageText = (metric: string, observed: number | undefined, target = 0): string =>
    t('usage', {
      observed: observed === undefined ? t('unknown') : valueText(metric, observed),
      target: valueText(metric, target),
    });
  return (
    <div className="space-y-3 rounded-sm border border-line bg-bg px-3 py-2">
      <p>{headline}</p>
      {min === undefined ? null : (
        <Facts>
          <Fact name={t('replicas')}>{t('range', { replicas, min, max })}</Fact>
          {metrics.map(({ metric, observed, target, isComplete }) => {
            const known = AUTOSCALE_METRICS.find((each) => each === metric);
            return (
              <Fact key={metric} name={known === undefined ? metric : t(`metrics.${known}`)}>
                {usageText(metric, observed, target)}
                {isComplete || observed === undefined ? null : (
                  <span className="text-muted"> {t('partial')}</span>
                )}
              </Fact>
            );
          })}
          <Fact name={t('windows')}>
            {t('windowValues', { up: duration(upWindowMs), down: duration(downWindowMs) })}
          </Fact>
          <Fact name={t('lastDecision')}>
            {last === undefined
              ? t('noDecision')
              : t.rich('decision', {
                  from: last.from,
                  to: last.to,
                  cause:
                    last.metric === undefined
                      ? t('outOfRange')
                      : usageText(last.metric, last.observed, last.target),
                  time: () => <RelTime atMs={last.atMs} />,
                })}
          </Fact>
        </Facts>
      )}
    </div>
  );
}
