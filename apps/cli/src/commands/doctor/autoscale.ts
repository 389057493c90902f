import type { AutoscaleStatus } from '@skep/model';
import { autoscaleReason, isAutoscaleProblem, type Reader } from '@skep/reasons';

import { failedCheck } from './conditions.ts';
import type { Finding } from './finding.ts';

/** One result per autoscaler that has a problem or is paused. A cluster without autoscaling has no results. */
export function checkAutoscalers(autoscalers: readonly AutoscaleStatus[], reader: Reader): Finding[] {
  const findings = autoscalers
    .filter((status) => isAutoscaleProblem(status) || status.state === 'paused')
    .map((status) => {
      const failed = failedCheck('autoscaling', autoscaleReason(status), reader);
      // An operator chose the maximum and the pause.
      return ['atMaximum', 'paused'].includes(status.state)
        ? { ...failed, isOk: true, isHint: true }
        : failed;
    });
  return autoscalers.length > 0 && findings.length === 0
    ? [{ isOk: true, text: `autoscaling: ${String(autoscalers.length)} configured, no problems found` }]
    : findings;
}
