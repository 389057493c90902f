import { SwarmError } from '@skep/kernel';
import { STACK_LABEL, type Deployment, type Service, type Stack } from '@skep/model';
import {
  byNewestDeployment,
  isRelevantDeployment,
  selectCurrentDeployment,
} from '@skep/model/current-deployment';
import type { ReadTx } from '@skep/store';

import { resolveById } from './resolve.ts';

/** Returns the deployments of one stack or service, newest first. */
export function deploymentsOf(tx: ReadTx, { kind, name }: Pick<Deployment, 'kind' | 'name'>): Deployment[] {
  return tx.deploymentsByTarget(kind, name).sort(byNewestDeployment);
}

/** Returns the deployments of a service, and those of its stack that changed it, newest first. */
export function deploymentsOfService(tx: ReadTx, { id, spec }: Service): Deployment[] {
  return [
    ...tx.deploymentsByTarget('service', spec.name),
    ...tx.deploymentsByTarget('stack', spec.labels?.[STACK_LABEL] ?? ''),
  ]
    .filter(
      ({ changes, pending = [] }) =>
        changes.some(({ serviceId }) => serviceId === id) || pending.some((each) => each.id === id),
    )
    .sort(byNewestDeployment);
}

const hasGitError = (tx: ReadTx, stack: string): boolean =>
  tx.byName('stack', stack)?.git?.error !== undefined;

export function currentGitDeployment(tx: ReadTx, stack: string): Deployment | undefined {
  return deploymentsOf(tx, { kind: 'stack', name: stack }).find(
    (each) => each.trigger === 'git' && isRelevantDeployment(each, hasGitError(tx, stack)),
  );
}

/** Returns the deployment that describes a stack now. */
export function currentDeployment(
  tx: ReadTx,
  stack: string,
  services: readonly Service[],
): Deployment | undefined {
  return selectCurrentDeployment({
    ofStack: deploymentsOf(tx, { kind: 'stack', name: stack }),
    ofServices: services.flatMap(
      ({ spec }) => deploymentsOf(tx, { kind: 'service', name: spec.name })[0] ?? [],
    ),
    hasGitError: hasGitError(tx, stack),
    isTracked: ({ pending }) => pending !== undefined,
  });
}

/**
 * Resolves an ID, an ID prefix, or the name of a stack or service, which selects its latest deployment.
 * @throws SwarmError `not_found`, or `invalid_argument` for an ambiguous prefix.
 */
export function resolveDeployment(tx: ReadTx, ref: string): Deployment {
  const exact = tx.get('deployment', ref);
  if (exact !== undefined) {
    return exact;
  }
  const service = tx.byName('service', ref);
  const members = tx.find('service', 'stack', ref);
  const [latest] = deploymentsOf(tx, { kind: 'stack', name: ref });
  const ofStack =
    latest !== undefined && latest.revision === undefined ? latest : currentDeployment(tx, ref, members);
  const named = ofStack ?? (service && deploymentsOfService(tx, service)[0]);
  if (named === undefined && (service !== undefined || members.length > 0)) {
    throw new SwarmError('not_found', `${ref} has no recorded deployment; its next change will create one`);
  }
  return named ?? resolveById(tx, 'deployment', ref);
}

/** Returns the deployment of the current revision of a stack. */
export function deploymentOfRevision(tx: ReadTx, { id, name, revision }: Stack): Deployment | undefined {
  return deploymentsOf(tx, { kind: 'stack', name }).find(
    (each) => each.targetId === id && each.revision === revision,
  );
}

/** Returns the deployment of the current revision of a stack, if it has failed without having been live. */
export function failedDeploymentOf(tx: ReadTx, stack: Stack): Deployment | undefined {
  const deployment = deploymentOfRevision(tx, stack);
  const hasFailed = deployment?.state === 'failed' || deployment?.state === 'rolledBack';
  return hasFailed && deployment.liveAtMs === undefined ? deployment : undefined;
}
