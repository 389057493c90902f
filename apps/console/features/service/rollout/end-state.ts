import { byNewestDeployment } from '@skep/model/current-deployment';
import { isRollbackRollout } from '@skep/model/service-revisions';
import { failedSlots, isAutomaticRollback, type ViewState } from '@skep/reasons';

import type { DeploymentRow, ServiceRow } from '../../../live/rows.ts';

/** Returns the result of an update that has finished, as its deployment and its stored status have it. */
export function endState(service: ServiceRow, deployments: readonly DeploymentRow[]): ViewState {
  if (isRollbackRollout(service)) {
    const label = isAutomaticRollback(service) ? 'rollout.autoRolledBack' : 'rollout.rolledBack';
    return { family: 'warn', glyph: 'rolled-back', label };
  }
  const [deployment] = deployments
    .filter(({ serviceIds }) => serviceIds.includes(service.id))
    .sort(byNewestDeployment);
  if (deployment?.failure?.service === service.spec.name) {
    return { family: 'bad', glyph: 'failed', label: 'deployment.failed' };
  }
  if (failedSlots(service) > 0) {
    return { family: 'warn', glyph: 'attention', label: 'rollout.completedWithFailures' };
  }
  // The deployment of a stack also waits for its other services.
  return deployment?.kind === 'service' && deployment.state === 'inProgress'
    ? { family: 'go', glyph: 'updating', label: 'deployment.inProgress' }
    : { family: 'ok', glyph: 'complete', label: 'rollout.completed' };
}
