import type { Deployment } from '@skep/model';
import { isAutomaticRollback, recordedCause, rolloutState, stackOf, type ServiceFacts } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import type { Condition } from './condition-types.ts';
import { EVENT_MAX_AGE_MS, EVENT_PREFIX } from './one-time-events.ts';

/** Adds the one-time events of rollouts and deployments. */
export function withRollouts(tx: ReadTx, current: readonly Condition[], nowMs: number): Condition[] {
  const deployments = tx
    .list('deployment')
    .filter(({ pending, updatedAtMs }) => pending !== undefined || nowMs - updatedAtMs <= EVENT_MAX_AGE_MS);
  const events = tx.list('service').flatMap((service) => rolloutEvent(service, nowMs) ?? []);
  const linked = withDeployments([...current, ...events], deployments);
  const failures = unreportedFailures(linked, deployments)
    .filter(({ reason }) => Math.abs(nowMs - (reason.sinceMs ?? 0)) <= EVENT_MAX_AGE_MS)
    .map((failure) => ({ ...failure, key: EVENT_PREFIX + failure.key }));
  return [...linked, ...failures];
}

/** Returns the one-time event for a rollout that completed or was rolled back. */
function rolloutEvent(service: ServiceFacts, nowMs: number): Condition | undefined {
  const { startedAtMs, completedAtMs } = service.updateStatus ?? {};
  const state = rolloutState(service);
  const atMs = completedAtMs ?? startedAtMs ?? 0;
  if (startedAtMs === undefined || nowMs - atMs > EVENT_MAX_AGE_MS) {
    return undefined;
  }
  const common = {
    kind: 'rollout',
    name: service.spec.name,
    stack: stackOf(service.spec.labels),
    holdMs: 0,
  } as const;
  const params = { self: service.spec.name };
  // A manual rollback is reported when it completes, and an automatic one at once.
  const isAutomatic = isAutomaticRollback(service) && state !== 'rollback_paused';
  if (isAutomatic || state === 'rollback_completed') {
    const key = `${EVENT_PREFIX}back:${service.id}:${String(startedAtMs)}`;
    const reason = {
      code: 'service.rolledBack',
      params,
      sinceMs: startedAtMs,
      cause: recordedCause(service),
    };
    return { ...common, key, severity: isAutomatic ? 'error' : 'info', reason };
  }
  return state === 'completed'
    ? {
        ...common,
        key: `${EVENT_PREFIX}done:${service.id}:${String(startedAtMs)}`,
        severity: 'info',
        reason: { code: 'service.updated', params, sinceMs: atMs },
      }
    : undefined;
}

/**
 * Links the conditions about rollouts to their deployments. A completed update is reported only once its deployment
 * is live.
 */
function withDeployments(conditions: readonly Condition[], deployments: readonly Deployment[]): Condition[] {
  const latest = new Map(
    deployments
      .toSorted((a, b) => a.sequence - b.sequence)
      .flatMap((deployment) =>
        deployment.changes
          .filter(({ kind }) => kind === 'service')
          .map(({ name }) => [name, deployment] as const),
      ),
  );
  return conditions.flatMap((condition) => {
    const { kind, name, reason } = condition;
    const deployment =
      kind === 'rollout' && reason.code.startsWith('service.') ? latest.get(name) : undefined;
    if (deployment === undefined) {
      return condition;
    }
    return reason.code === 'service.updated' && deployment.liveAtMs === undefined
      ? []
      : { ...condition, reason: { ...reason, params: { ...reason.params, deployment: deployment.id } } };
  });
}

/**
 * Returns the failed deployments that no condition reports: a failed build, an invalid commit, a service that never
 * started, or a stack that rolled back as a whole.
 */
function unreportedFailures(
  conditions: readonly Condition[],
  deployments: readonly Deployment[],
): Condition[] {
  const reported = new Set(
    conditions
      .filter(({ severity }) => severity === 'error')
      .map(({ reason }) => reason.params['deployment']),
  );
  return deployments.flatMap(({ id, name, stack, revision, failure, rollback, pending, endedAtMs }) => {
    const isUndone = rollback?.deploymentId !== undefined;
    const isCurrent = revision === undefined || pending !== undefined;
    if (failure === undefined || reported.has(id) || !(isCurrent || isUndone)) {
      return [];
    }
    const code = isUndone ? 'deployment.undone' : 'deployment.failure';
    const reason = {
      code,
      params: { self: name, deployment: id, why: failure.message },
      sinceMs: endedAtMs,
    };
    return { key: `${code}:${id}`, kind: 'rollout', name, stack, severity: 'error', reason, holdMs: 0 };
  });
}
