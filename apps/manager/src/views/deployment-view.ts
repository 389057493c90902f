import type { DeploymentSummary, DeploymentView } from '@skep/contract';
import { defined } from '@skep/kernel';
import type { Deployment, ServiceProgress } from '@skep/model';

export function toDeploymentView({ pending, ...view }: Deployment): DeploymentView {
  const progress = pending?.map(({ id, hasFailed, waitsFor, deadlineAtMs }) =>
    defined<ServiceProgress>({
      id,
      state: hasFailed === true ? 'failed' : 'inProgress',
      waitsFor,
      deadlineAtMs,
    }),
  );
  return progress === undefined ? view : { ...view, progress };
}

export function toDeploymentSummary(deployment: Deployment): DeploymentSummary {
  const { changes, omittedChanges: _omitted, log: _log, pending, ...summary } = deployment;
  return {
    ...summary,
    serviceIds: changes.flatMap(({ serviceId }) => serviceId ?? []),
    isTracked: pending !== undefined,
  };
}
