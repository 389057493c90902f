import { activeStageOf } from '@skep/model/staged-update';
import { sleepGroupsOf, sleepObstacles } from '@skep/orchestrator';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { serviceSubject } from '../subjects.ts';
import { MINUTE_MS } from '../time.ts';

/** Too little traffic never counts as success, so such a canary needs a user. */
export function checkCanaries({ services }: ClusterState): CheckResult {
  const staged = services.filter(({ service }) => activeStageOf(service) !== undefined);
  const findings = staged.flatMap(({ service }): Finding | [] => {
    const { waitsFor, weight, sinceMs } = service.stagedUpdate ?? {};
    const params = { self: service.spec.name, weight: String(weight) };
    return waitsFor === 'traffic'
      ? {
          subject: serviceSubject(service),
          severity: 'warning',
          reason: { code: 'service.canaryUnproven', params, sinceMs },
          alert: { holdMs: 15 * MINUTE_MS },
        }
      : [];
  });
  return { checked: staged.length, findings };
}

export function checkSleep({ tx }: ClusterState): CheckResult {
  const groups = sleepGroupsOf(tx);
  const findings = groups
    .flatMap((group) => sleepObstacles(tx, group))
    .map(({ service, cause }): Finding => ({
      subject: serviceSubject(service),
      severity: 'info',
      reason: { code: `service.sleep.${cause}`, params: { self: service.spec.name } },
    }));
  return { checked: groups.length, findings };
}
