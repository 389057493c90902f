import { isDeepEqual } from '@skep/kernel';
import type { AutoscaleDecision, Service, ServiceSpec } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { changedFromOf, invalidField } from '../../core/commands/env.ts';
import { replicasIn, withReplicas } from '../../core/tasks/replicas.ts';
import {
  autoscalePolicyOf,
  autoscaleSettingOf,
  clampReplicas,
  withAutoscaledReplicas,
} from './autoscale-policy.ts';

/**
 * Validates the autoscaling labels. A problem that `before` already has passes; see `assertRules`.
 * @throws SwarmError `invalid_argument`.
 */
export function assertAutoscale(spec: ServiceSpec, before: ServiceSpec | undefined): void {
  const setting = autoscaleSettingOf(spec);
  if (
    setting.type === 'invalid' &&
    (before === undefined || !isDeepEqual(setting, autoscaleSettingOf(before)))
  ) {
    throw invalidField(`labels.${setting.label}`, `label ${setting.label}: ${setting.reason}`);
  }
}

/**
 * Like `withAutoscaledReplicas`, for a request in which a different count is a manual scale.
 * @throws SwarmError `invalid_argument` for a count that is neither 0 nor within the range.
 */
export function withManualReplicas(spec: ServiceSpec, current: ServiceSpec): ServiceSpec {
  const policy = autoscalePolicyOf(spec);
  const replicas = replicasIn(spec);
  if (policy === undefined || replicas === 0 || replicas === replicasIn(current)) {
    return withAutoscaledReplicas(spec, current);
  }
  if (clampReplicas(replicas, policy) !== replicas) {
    throw invalidField(
      'mode.replicas',
      `service ${spec.name} is autoscaled from ${String(policy.min)} to ${String(policy.max)} replicas, so it cannot have ${String(replicas)}; change the range with "swarm service autoscale set", or scale to 0 to pause autoscaling`,
    );
  }
  return spec;
}

/** Returns a warning if autoscaling overrode the replica count of a request. */
export function ignoredReplicasWarnings(
  requested: ServiceSpec,
  before: ServiceSpec,
  after: ServiceSpec,
): string[] {
  const replicas = replicasIn(requested);
  return replicas === replicasIn(before) || replicas === replicasIn(after)
    ? []
    : [
        `${after.name} is autoscaled, so its replica count is ${String(replicasIn(after))}, not ${String(replicas)}; to set the count, use "swarm service scale"`,
      ];
}

/**
 * Applies a decision of the autoscaler. It is not a user's change: `previousSpec`, the update status and the revisions
 * stay as they are, and the version that a client has read remains valid.
 */
export function applyAutoscale(
  tx: WriteTx,
  service: Service,
  decision: Omit<AutoscaleDecision, 'atMs'>,
): Service {
  return tx.update('service', {
    ...service,
    changedFrom: changedFromOf(service),
    spec: withReplicas(service.spec, decision.to),
    lastAutoscale: { ...decision, atMs: tx.nowMs },
  });
}
