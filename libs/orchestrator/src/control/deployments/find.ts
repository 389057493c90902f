import { SwarmError } from '@skep/kernel';
import { STACK_LABEL, type Deployment, type Service, type Stack } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { resolveById } from '../resolve.ts';

function newestFirst(a: Deployment, b: Deployment): number {
  return b.sequence - a.sequence || (a.id < b.id ? -1 : 1);
}

/** Returns the deployments of one stack or service, newest first. */
export function deploymentsOf(tx: ReadTx, { kind, name }: Pick<Deployment, 'kind' | 'name'>): Deployment[] {
  return tx.deploymentsByTarget(kind, name).sort(newestFirst);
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
    .sort(newestFirst);
}

/** A commit that was never stored matters only while it is built, or while Git sync reports an error. */
function relevantDeployments(tx: ReadTx, name: string): Deployment[] {
  const hasError = tx.byName('stack', name)?.git?.error !== undefined;
  return deploymentsOf(tx, { kind: 'stack', name }).filter(
    ({ revision, state }) =>
      revision !== undefined || state === 'inProgress' || (state === 'failed' && hasError),
  );
}

export function currentGitDeployment(tx: ReadTx, stack: string): Deployment | undefined {
  return relevantDeployments(tx, stack).find(({ trigger }) => trigger === 'git');
}

/**
 * Returns the deployment that describes a stack now: its latest one, or a later one of a service. The docker CLI
 * deploys each service separately, so among those a failure comes first, and then one that is in progress.
 */
export function currentDeployment(
  tx: ReadTx,
  stack: string,
  services: readonly Service[],
): Deployment | undefined {
  const [latest, previous] = relevantDeployments(tx, stack);
  // The success of an automatic rollback must not hide the failure that caused it.
  const isUndo = latest?.trigger === 'rollback' && latest.by === 'system' && latest.state !== 'failed';
  const own = isUndo ? (previous ?? latest) : latest;
  const later = services
    .flatMap(({ spec }) => deploymentsOf(tx, { kind: 'service', name: spec.name })[0] ?? [])
    .filter(({ sequence }) => sequence > (own?.sequence ?? 0))
    .sort(newestFirst);
  const isRepaired = own?.pending === undefined && later.some(({ name }) => name === own?.failure?.service);
  const all = own === undefined || isRepaired ? later : [...later, own];
  return (
    all.find(({ state }) => state === 'failed' || state === 'rolledBack') ??
    all.find(({ state }) => state === 'inProgress') ??
    all[0]
  );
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
  const members = tx.list('service').filter(({ spec }) => spec.labels?.[STACK_LABEL] === ref);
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
