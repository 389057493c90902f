import {
  CONCURRENT_WRITES_LABEL,
  isLabelSet,
  isNodeLocal,
  volumeClaimsOf,
  type ServiceSpec,
} from '@skep/model';
import {
  autoscaleLabelOf,
  parseAutoscale,
  type AutoscalePolicy,
  type ParsedAutoscale,
} from '@skep/model/autoscale-labels';

import { replicasIn, withReplicas } from '../../core/tasks/replicas.ts';

const settings = new WeakMap<ServiceSpec, ParsedAutoscale>();

/** Returns the autoscaling setting of a spec. It is invalid for a service whose replicas are bound to data. */
export function autoscaleSettingOf(spec: ServiceSpec): ParsedAutoscale {
  let setting = settings.get(spec);
  if (setting === undefined) {
    setting = parseAutoscale(spec);
    const reason = setting.type === 'on' ? dataProblem(spec) : undefined;
    setting = reason === undefined ? setting : { type: 'invalid', label: autoscaleLabelOf('max'), reason };
    settings.set(spec, setting);
  }
  return setting;
}

/** A new replica would start on an empty copy or become a second writer, and a removed one would leave its data behind. */
function dataProblem({ name, labels, task }: ServiceSpec): string | undefined {
  const claimant = { serviceId: '', serviceName: name, serviceLabels: labels, slot: 1 };
  const claim = volumeClaimsOf({ ...claimant, mounts: task.container.mounts }).find(
    (each) => each.isWritable && isNodeLocal(each),
  );
  return claim === undefined || isLabelSet(labels, CONCURRENT_WRITES_LABEL)
    ? undefined
    : `the replicas write to ${claim.mount.source ?? claim.name}, which is stored on one node; mount it read-only, mark it as disposable, use a network volume, or remove the autoscaling labels`;
}

export function autoscalePolicyOf(spec: ServiceSpec): AutoscalePolicy | undefined {
  const setting = autoscaleSettingOf(spec);
  return setting.type === 'on' ? setting.policy : undefined;
}

export const clampReplicas = (replicas: number, { min, max }: AutoscalePolicy): number =>
  Math.min(max, Math.max(min, replicas));

/**
 * Returns `spec` with the replica count that applies when it replaces `current`. An autoscaled service keeps its count,
 * within the new range. The spec's own count applies only to a new service, to pause with 0, and to resume from 0.
 */
export function withAutoscaledReplicas(spec: ServiceSpec, current: ServiceSpec | undefined): ServiceSpec {
  const policy = autoscalePolicyOf(spec);
  if (policy === undefined || replicasIn(spec) === 0) {
    return spec;
  }
  return withReplicas(spec, clampReplicas(replicasIn(current ?? spec) || replicasIn(spec), policy));
}
