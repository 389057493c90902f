import { quotaStatuses } from '@skep/orchestrator/admin/projects/quota';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { serviceSubject } from '../subjects.ts';
import { MINUTE_MS } from '../time.ts';

/** An update counts with its old and its new revision until it completes. */
const ALERT = { holdMs: 15 * MINUTE_MS };

/** The subject of an exceeded sum is the service that uses the most, so that the members of the project see it. */
export function checkQuotas({ tx }: ClusterState): CheckResult {
  const statuses = quotaStatuses(tx);
  const finding = (name: string, code: string, params: Record<string, string>): Finding | [] => {
    const service = tx.byName('service', name);
    return service === undefined
      ? []
      : { subject: serviceSubject(service), severity: 'warning', reason: { code, params }, alert: ALERT };
  };
  const findings = [...statuses].flatMap(([project, { exceeded, held, violations }]) => [
    ...held.flatMap(({ service, title, nodes }) =>
      finding(service, 'quota.global', { project, service, res: title, nodes }),
    ),
    ...exceeded
      .slice(0, 1)
      .flatMap(({ title, used, limit, largest }) =>
        finding(largest, 'quota.exceeded', { project, res: title, used, limit }),
      ),
    ...[...Map.groupBy(violations, ({ service = '' }) => service)].flatMap(([service, own]) => {
      const rules = [...new Set(own.map(({ rule }) => rule))].join(', ');
      return finding(service, 'quota.violated', { project, service, rules });
    }),
  ]);
  return { checked: statuses.size, findings };
}
