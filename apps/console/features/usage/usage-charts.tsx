'use client';

import clsx from 'clsx';
import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import type { QueryOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { useRouteUsage } from '../../api/use-usage.ts';
import { useQueryState } from '../../ui/browser/query-state.ts';
import { Chart } from '../../ui/charts/chart.tsx';
import { ViewSwitch } from '../../ui/controls/view-switch.tsx';
import { ScrollStrip } from '../../ui/layout/scroll-strip.tsx';
import { Empty, Pending } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { POINTS, POLL_INTERVALS_MS, chartsOf, type Range } from './chart-data.ts';
import { Recommendation } from './recommendation.tsx';
import { TaskTrends } from './task-trends.tsx';
import { TrafficCharts } from './traffic-charts.tsx';
import { useMarks } from './use-marks.ts';

const RANGES = ['1h', '6h', '24h', '7d', '30d'] as const;
/** The retention of task history is one day. */
const TASK_RANGES = RANGES.slice(0, 3);

interface UsageChartsProps {
  /** Object ids. Empty means the entire cluster. */
  readonly of: Pick<QueryOf<'getUsageHistory'>, 'node' | 'service' | 'task' | 'route'>;
  /** Shows only the CPU and memory usage of the last hour. */
  readonly isCompact?: boolean;
  /** Starts with the traffic of the service. */
  readonly hasTraffic?: boolean;
}

/** Shows charts of usage history. The time range is a URL parameter. */
export function UsageCharts({ of, isCompact = false, hasTraffic = false }: UsageChartsProps) {
  const t = useTranslations('usage');
  const [rangeParam, setRange] = useQueryState('range', '1h');
  const ranges = of.task === undefined ? RANGES : TASK_RANGES;
  const range = ranges.find((each) => !isCompact && each === rangeParam) ?? '1h';
  const charts = <History of={of} range={range} isCompact={isCompact} />;
  if (isCompact) {
    return <div className="flex h-full flex-col gap-2">{charts}</div>;
  }
  return (
    <div className="space-y-4">
      <ScrollStrip>
        <div>
          <ViewSwitch
            label={t('range')}
            value={range}
            options={ranges.map((value) => ({ value, label: t(`ranges.${value}`) }))}
            onChange={setRange}
          />
        </div>
      </ScrollStrip>
      {hasTraffic ? <TrafficCharts serviceIds={[of.service ?? '']} range={range} /> : null}
      {charts}
      {of.service === undefined ? null : <RouteCharts service={of.service} range={range} />}
      {of.service === undefined ? null : <TaskTrends service={of.service} />}
    </div>
  );
}

/** Shows the requests and the latency of each route of a service. */
function RouteCharts({ service, range }: { readonly service: string; readonly range: Range }) {
  return useRouteUsage(service).all.map(({ id }) => <History key={id} of={{ route: id }} range={range} />);
}

function History({ of, range, isCompact = false }: UsageChartsProps & { readonly range: Range }) {
  const t = useTranslations('usage');
  const { data, error, reload } = usePolling(
    `${JSON.stringify(of)} ${range}`,
    (signal) => call('getUsageHistory', { query: { ...of, range, points: POINTS }, signal }),
    POLL_INTERVALS_MS[range],
  );
  const charts = useMemo(() => (data ? chartsOf(data, (key) => t(`lines.${key}`)) : []), [data, t]);
  const marks = useMarks(data?.annotations);
  if (data === undefined) {
    return <Pending query={{ error, reload }} errorTitle={t('historyFailed')} rows={6} />;
  }
  const { target, recommendation } = data;
  const available =
    charts.length === 0 && target.kind === 'route'
      ? (['routeRequests'] as const)
      : charts.map(({ name }) => name);
  const names = isCompact ? (['cpu', 'memory'] as const) : available;
  return (
    <>
      <InlineProblem error={error} />
      {isCompact || recommendation === undefined ? null : (
        <Recommendation name={target.name} proposal={recommendation} />
      )}
      {names.length === 0 ? <Empty title={t('noHistory')}>{t('noHistoryText')}</Empty> : null}
      <div className={clsx('grid gap-4', isCompact ? 'flex-1 md:grid-cols-2' : 'lg:grid-cols-2')}>
        {names.map((name) => (
          <Chart
            key={name}
            title={t(`titles.${name}`, { domain: target.name })}
            data={charts.find((each) => each.name === name)?.data}
            empty={t(target.kind === 'route' ? 'noRequests' : 'noHistoryText')}
            marks={marks}
            file={`${target.name || 'cluster'}-${name}-${range}`}
          />
        ))}
      </div>
    </>
  );
}
