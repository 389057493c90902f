import type { DeploymentSummary, DeploymentView } from '@skep/contract';
import type { Deployment } from '@skep/model';

export function toDeploymentView({ pending: _pending, ...view }: Deployment): DeploymentView {
  return view;
}

export function toDeploymentSummary(deployment: Deployment): DeploymentSummary {
  const { changes, omittedChanges: _omitted, log: _log, ...summary } = toDeploymentView(deployment);
  return {
    ...summary,
    serviceIds: changes.flatMap(({ serviceId }) => serviceId ?? []),
    isTracked: deployment.pending !== undefined,
  };
}
