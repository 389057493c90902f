import { isDeepEqual } from '@skep/kernel';
import type { Deployment, PendingService, Stack } from '@skep/model';

import { advanceDeployment } from './advance.ts';
import { withRollback } from './automatic-rollback.ts';
import type { ServiceOutcome } from './outcome.ts';

const RETAINED = { stack: 20, service: 10 } as const;
/** The retention of a failed first deploy from Git, whose stack does not exist. */
const WITHOUT_TARGET_MS = 86_400_000;

export interface HistoryInput {
  /** The deployments with one stack or service name, newest first. */
  readonly deployments: readonly Deployment[];
  /** The object that has the name now. */
  readonly targetId: string | undefined;
  /** That object, if it is a stack. */
  readonly stack: Stack | undefined;
  /** The sequence of the last live deployment of the service's stack that changed the service. */
  readonly replacedAt?: number | undefined;
  /** The deployments whose builds or rollbacks ended with the term of an earlier leader. */
  readonly interrupted: ReadonlySet<string>;
  readonly outcomeOf: (deployment: Deployment, service: PendingService) => ServiceOutcome;
  readonly nowMs: number;
}

export interface HistoryPlan {
  readonly update: readonly Deployment[];
  readonly remove: readonly Deployment[];
}

/** Decides the results and the retention of the deployments of one stack or service. */
export function planHistory(input: HistoryInput): HistoryPlan {
  const { deployments, targetId, stack, replacedAt = 0 } = input;
  const ofRemoved = deployments.find((each) => each.targetId !== undefined && each.targetId !== targetId);
  const update: Deployment[] = [];
  const remove: Deployment[] = [];
  let successor: Deployment | undefined;
  let hasLive = false;
  for (const [index, stored] of deployments.entries()) {
    let next = withRollback(resultOf(stored, successor, input), {
      stack,
      successor,
      liveRevision:
        stack && deployments.find((each, at) => at > index && each.liveAtMs !== undefined)?.revision,
      isInterrupted: input.interrupted.has(stored.id),
    });
    if (next.state === 'live' && (hasLive || next.sequence < replacedAt)) {
      next = { ...next, state: 'superseded' };
    }
    if (stored.sequence <= (ofRemoved?.sequence ?? 0) || isExpired(next, index, input)) {
      remove.push(stored);
    } else if (!isDeepEqual(next, stored)) {
      update.push(next);
    }
    hasLive ||= next.liveAtMs !== undefined;
    successor = next.revision === undefined ? successor : next;
  }
  return { update, remove };
}

function isExpired(
  { kind, state, pending, updatedAtMs }: Deployment,
  index: number,
  { targetId, nowMs }: HistoryInput,
): boolean {
  const isCurrent = state === 'live' || state === 'inProgress' || pending !== undefined;
  const isAbandoned = targetId === undefined && Math.abs(nowMs - updatedAtMs) > WITHOUT_TARGET_MS;
  return !isCurrent && (index >= RETAINED[kind] || isAbandoned);
}

function resultOf(
  deployment: Deployment,
  successor: Deployment | undefined,
  { interrupted, outcomeOf, nowMs }: HistoryInput,
): Deployment {
  if (deployment.pending !== undefined) {
    const state = successor?.trigger === 'rollback' ? 'rolledBack' : 'superseded';
    // A service that only waits for its old tasks to stop has proved itself.
    const replaced = ({ waitsFor }: PendingService): ServiceOutcome => ({
      state: waitsFor === 'oldTasks' ? 'live' : state,
    });
    return advanceDeployment(
      deployment,
      (service) => (successor === undefined ? outcomeOf(deployment, service) : replaced(service)),
      nowMs,
    );
  }
  if (deployment.state !== 'inProgress' || !interrupted.has(deployment.id)) {
    return deployment;
  }
  const message = 'the leader changed during the build; the next sync or deploy builds the commit again';
  return {
    ...deployment,
    state: 'failed',
    endedAtMs: nowMs,
    failure: { phase: 'build', message },
    phases: deployment.phases.map((phase) => ({ ...phase, state: 'cancelled', endedAtMs: nowMs })),
  };
}
