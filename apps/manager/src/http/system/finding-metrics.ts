import type { HealthReport } from '@skep/health';
import { FindingSeverity } from '@skep/model';

import type { UsageMetrics } from './usage-metrics.ts';

/** Only the most severe findings get a series. The totals include all of them. */
const SERIES_MAX = 200;

/** Without a leader, only the findings about the managers are current, so the totals are absent. */
export function findingMetrics({ findings, isFrozen }: HealthReport): UsageMetrics[] {
  const current = findings.filter(
    ({ check, severity }) => severity !== 'info' && (!isFrozen || check === 'managers'),
  );
  return [
    ...(isFrozen ? [] : FindingSeverity.options).map((severity) => ({
      labels: { severity },
      values: { skep_findings: findings.filter((each) => each.severity === severity).length },
    })),
    ...current
      .slice(0, SERIES_MAX)
      .map(({ check, severity, reason, subject: { kind, name, stack = '' } }) => ({
        labels: { check, code: reason.code, severity, kind, name, stack },
        values: { skep_finding: 1 },
      })),
  ];
}
