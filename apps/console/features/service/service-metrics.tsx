'use client';

import type { ServiceSummary } from '@skep/reasons';

import { routeLabelsOf } from '../../api/use-domains.ts';
import { useServiceUsage } from '../../api/use-usage.ts';
import { ContainerGauges } from '../../components/cluster/usage-gauges.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import { UsageCharts } from '../usage/usage-charts.tsx';

interface ServiceMetricsProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
}

/** Tab that shows a service's current usage and its history. */
export function ServiceMetrics({ service, summary }: ServiceMetricsProps) {
  const usage = useServiceUsage(service.id);
  const measured = usage.of(service.id);
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      {summary.healthy === 0 || (usage.isSettled && measured?.usage === undefined) ? null : (
        <ContainerGauges
          usage={measured?.usage}
          resources={service.spec.task.resources}
          tasks={measured?.tasksMeasured ?? summary.healthy}
        />
      )}
      <UsageCharts of={{ service: service.id }} hasTraffic={routeLabelsOf(service).length > 0} />
    </div>
  );
}
