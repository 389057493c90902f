import { autoscaleReason, isAutoscaleProblem, pausedBy } from '@skep/reasons';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { serviceSubject } from '../subjects.ts';
import { MINUTE_MS } from '../time.ts';

export function checkAutoscaling({ tx, isLeader, autoscalers = [] }: ClusterState): CheckResult {
  const findings = autoscalers.flatMap((status): Finding | [] => {
    const service = tx.get('service', status.id);
    const isProblem = isAutoscaleProblem(status);
    if (service === undefined || !(isProblem || status.state === 'paused')) {
      return [];
    }
    return {
      key: `autoscale:${status.id}`,
      subject: serviceSubject(service),
      severity: isProblem ? 'warning' : 'info',
      reason: autoscaleReason(status),
      // A user who paused an update needs no alert.
      alert: pausedBy(service) === undefined && { holdMs: 15 * MINUTE_MS },
    };
  });
  const unsettled = autoscalers
    .filter(({ state }) => state === 'measuring' || state === 'updating')
    .map(({ id }) => `autoscale:${id}`);
  return { checked: autoscalers.length, findings, unsettled, isIncomplete: !isLeader };
}
