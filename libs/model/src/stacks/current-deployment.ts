import type { Deployment } from './deployment.ts';

type Outcome = Pick<
  Deployment,
  'id' | 'name' | 'sequence' | 'revision' | 'trigger' | 'by' | 'state' | 'failure'
>;

export function byNewestDeployment(a: Outcome, b: Outcome): number {
  return b.sequence - a.sequence || (a.id < b.id ? -1 : 1);
}

/** A commit that was never stored matters only while it is built, or while Git sync reports an error. */
export function isRelevantDeployment({ revision, state }: Outcome, hasGitError: boolean): boolean {
  return revision !== undefined || state === 'inProgress' || (state === 'failed' && hasGitError);
}

/** Whether a deployment has its result, and its automatic rollback has settled. */
export function hasDeploymentEnded({ state, rollback }: Pick<Deployment, 'state' | 'rollback'>): boolean {
  return state !== 'inProgress' && rollback?.state !== 'running';
}

/** Whether the managers started a deployment to roll back a stack whose previous one had failed. */
export function isAutomaticStackRollback({ trigger, by }: Pick<Deployment, 'trigger' | 'by'>): boolean {
  return trigger === 'rollback' && by === 'system';
}

interface StackDeployments<T> {
  /** The deployments of the stack, newest first. */
  readonly ofStack: readonly T[];
  /** The latest separate deployment of each of its services. */
  readonly ofServices: readonly T[];
  readonly hasGitError: boolean;
  /** Whether the result of one of the deployment's services can still change. */
  readonly isTracked: (deployment: T) => boolean;
}

/**
 * Selects the deployment that describes a stack now: its latest one, or a later one of a service. The docker CLI
 * deploys each service separately, so among those a failure comes first, and then one that is in progress.
 */
export function selectCurrentDeployment<T extends Outcome>(stack: StackDeployments<T>): T | undefined {
  const [latest, previous] = stack.ofStack.filter((each) => isRelevantDeployment(each, stack.hasGitError));
  // The success of an automatic rollback must not hide the failure that caused it.
  const isUndo = latest !== undefined && isAutomaticStackRollback(latest) && latest.state !== 'failed';
  const own = isUndo ? (previous ?? latest) : latest;
  const later = stack.ofServices
    .filter(({ sequence }) => sequence > (own?.sequence ?? 0))
    .sort(byNewestDeployment);
  const isRepaired = (deployment: T): boolean =>
    !stack.isTracked(deployment) && later.some(({ name }) => name === deployment.failure?.service);
  const all = own === undefined || isRepaired(own) ? later : [...later, own];
  return (
    all.find(({ state }) => state === 'failed' || state === 'rolledBack') ??
    all.find(({ state }) => state === 'inProgress') ??
    all[0]
  );
}
