import type { Deployment } from '@skep/model';

import type { Condition } from './condition-types.ts';

/**
 * Links the conditions about rollouts to their deployments. A completed update is reported only once its deployment
 * is live.
 */
export function withDeployments(
  conditions: readonly Condition[],
  deployments: readonly Deployment[],
): Condition[] {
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
    const { kind, name, finding } = condition;
    const deployment = kind === 'rollout' ? latest.get(name) : undefined;
    if (deployment === undefined) {
      return condition;
    }
    return finding.code === 'service.updated' && deployment.liveAtMs === undefined
      ? []
      : { ...condition, finding: { ...finding, params: { ...finding.params, deployment: deployment.id } } };
  });
}

/**
 * Returns the failed deployments that no condition reports: a failed build, an invalid commit, a service that never
 * started, or a stack that rolled back as a whole.
 */
export function unreportedFailures(
  conditions: readonly Condition[],
  deployments: readonly Deployment[],
): Condition[] {
  const reported = new Set(
    conditions
      .filter(({ severity }) => severity === 'error')
      .map(({ finding }) => finding.params['deployment']),
  );
  const undone = new Set(
    deployments
      .filter(({ trigger, by }) => trigger === 'rollback' && by === 'system')
      .map(({ name, revision = 0 }) => `${name}/${String(revision - 1)}`),
  );
  return deployments.flatMap(({ id, name, stack, revision, failure, pending, endedAtMs }) => {
    const isUndone = undone.has(`${name}/${String(revision)}`);
    const isCurrent = revision === undefined || pending !== undefined;
    if (failure === undefined || reported.has(id) || !(isCurrent || isUndone)) {
      return [];
    }
    const code = isUndone ? 'deployment.undone' : 'deployment.failure';
    const finding = {
      code,
      params: { self: name, deployment: id, why: failure.message },
      sinceMs: endedAtMs,
    };
    return { key: `${code}:${id}`, kind: 'rollout', name, stack, severity: 'error', finding, holdMs: 0 };
  });
}
