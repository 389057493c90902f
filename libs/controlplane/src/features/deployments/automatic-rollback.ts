import { defined } from '@skep/kernel';
import type { Deployment, DeploymentRollback, Stack } from '@skep/model';
import { isAutomaticStackRollback } from '@skep/model/current-deployment';
import { rollsBackOnFailure } from '@skep/orchestrator/features/releases/stack-releases';

import { failureMessage } from './outcome.ts';

export interface RollbackContext {
  /** Absent for the deployment of a service. */
  readonly stack: Stack | undefined;
  /** The next deployment that was stored. */
  readonly successor: Deployment | undefined;
  /** The last revision of the stack that was live before. */
  readonly liveRevision: number | undefined;
  /** The leader has changed since the deployment was last written. */
  readonly isInterrupted: boolean;
}

/**
 * Returns a deployment with the state of its automatic rollback. The write that records a failure also records that a
 * rollback follows, so that no reader takes the failure for the end.
 */
export function withRollback(deployment: Deployment, context: RollbackContext): Deployment {
  const { state, rollback: stored } = deployment;
  if (state !== 'failed' && state !== 'rolledBack') {
    return stored === undefined ? deployment : defined<Deployment>({ ...deployment, rollback: undefined });
  }
  const ofStack = deployment.kind === 'stack' ? stackRollback(deployment, context) : undefined;
  const rollback = ofStack ?? serviceRollback(deployment, context);
  const toRevision = stored?.toRevision ?? context.liveRevision;
  return defined<Deployment>({
    ...deployment,
    rollback: rollback && defined<DeploymentRollback>({ ...rollback, toRevision }),
    waitsFor: ofStack?.state === 'running' ? context.successor?.waitsFor : undefined,
  });
}

function stackRollback(
  { revision, rollback: stored }: Deployment,
  { stack, successor, isInterrupted }: RollbackContext,
): DeploymentRollback | undefined {
  const scope = 'stack';
  const known = stored?.scope === scope ? stored : undefined;
  if (revision === undefined || known?.state === 'complete') {
    return known;
  }
  if (successor !== undefined && isAutomaticStackRollback(successor)) {
    const { id: deploymentId, failure } = successor;
    return defined({ scope, state: stateOf(successor), deploymentId, message: failure?.message });
  }
  if (successor !== undefined || stack === undefined) {
    return known?.state === 'running' ? { scope, state: 'cancelled' } : known;
  }
  const isDue = stack.revision === revision && rollsBackOnFailure(stack);
  return isDue ? { scope, state: 'running' } : unrecordedRollback(stack, known, isInterrupted);
}

/** Returns the state of a rollback that has no deployment record. */
function unrecordedRollback(
  stack: Stack,
  known: DeploymentRollback | undefined,
  isInterrupted: boolean,
): DeploymentRollback | undefined {
  const scope = 'stack';
  if (stack.releases.rollbackError !== undefined) {
    return { scope, state: 'failed', message: failureMessage(stack.releases.rollbackError) };
  }
  // The rollback of a large stack takes several log entries, and gets its deployment with the last one.
  if (stack.incompleteDeploy !== undefined) {
    const isLost = known?.state === 'running' && isInterrupted;
    return isLost ? { scope, state: 'failed', message: 'the leader changed during the rollback' } : known;
  }
  return undefined;
}

function stateOf({ state, liveAtMs }: Deployment): DeploymentRollback['state'] {
  if (liveAtMs !== undefined) {
    return 'complete';
  }
  if (state === 'inProgress') {
    return 'running';
  }
  return state === 'superseded' ? 'cancelled' : 'failed';
}

/** Returns the rollback of the services whose own update policy requests one. */
function serviceRollback(
  { pending = [], counts, failure, rollback: stored }: Deployment,
  { successor }: RollbackContext,
): DeploymentRollback | undefined {
  const scope = 'services';
  const known = stored?.scope === scope ? stored : undefined;
  if (pending.some(({ waitsFor }) => waitsFor === 'rollback')) {
    return { scope, state: 'running' };
  }
  if (successor !== undefined) {
    return known?.state === 'running' ? { scope, state: 'cancelled' } : known;
  }
  if (counts.rolledBack !== undefined && failure !== undefined) {
    return { scope, state: 'complete' };
  }
  return known && { scope, state: 'failed' };
}
