'use client';

import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { FILTER_MAX, routeLabelsOf } from '../../api/use-domains.ts';
import { usePolling } from '../../api/use-polling.ts';
import { useRows } from '../../live/live.tsx';
import { Chart } from '../../ui/charts/chart.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { POINTS, POLL_INTERVALS_MS, TRAFFIC_CHARTS, chartsOf, type Range } from './chart-data.ts';
import { useMarks } from './use-marks.ts';

interface TrafficChartsProps {
  /** One service, or all services of a stack. Those without a domain are ignored. */
  readonly serviceIds: readonly string[];
  readonly range?: Range;
}

/** Shows the request rate, the error rate and the latency of all domains of some services. Its height is fixed. */
export function TrafficCharts({ serviceIds, range = '1h' }: TrafficChartsProps) {
  const t = useTranslations('usage');
  const service = useRows('services').flatMap((row) =>
    serviceIds.includes(row.id) && routeLabelsOf(row).length > 0 ? row.id : [],
  );
  const obstacle = service.length === 0 ? 'noDomain' : service.length > FILTER_MAX ? 'tooMany' : undefined;
  const { data, error } = usePolling(
    obstacle === undefined ? `${service.join()} ${range}` : undefined,
    (signal) => call('getTrafficHistory', { query: { service, range, points: POINTS }, signal }),
    POLL_INTERVALS_MS['1h'],
  );
  const charts = useMemo(() => data && chartsOf(data, (key) => t(`lines.${key}`), TRAFFIC_CHARTS), [data, t]);
  const marks = useMarks(data?.annotations);
  const pending = error === undefined ? 'loading' : 'historyFailed';
  const empty = data === undefined ? pending : data.routeCount === 0 ? 'noHttpRoute' : 'noRequests';
  return (
    <div className="@container space-y-2">
      <div className="grid gap-4 @2xl:grid-cols-3">
        {TRAFFIC_CHARTS.map(({ name, figures: [figure] }) => (
          <Chart
            key={name}
            isCompact
            title={t(`titles.${name}`)}
            current={error === undefined ? data?.current[figure] : undefined}
            data={charts?.find((chart) => chart.name === name)?.data}
            empty={t(obstacle ?? empty)}
            marks={marks}
            file={`${name}-${range}`}
          />
        ))}
      </div>
      <InlineProblem error={error} />
    </div>
  );
}
