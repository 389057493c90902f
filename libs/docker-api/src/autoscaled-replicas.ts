import type { ServiceSpec } from '@skep/model';
import { hasAutoscaleLabels } from '@skep/model/autoscale-labels';

/**
 * A label that exists only in the Docker API, on autoscaled services: the replica count at the time of the response.
 *
 * `docker service scale` and `docker stack deploy` both send a complete spec. The first edits a spec that it has read,
 * so it returns this label next to a different count. The second builds the spec from a file, which lacks the label.
 */
const READ_REPLICAS_LABEL = 'skep.autoscale.current';

export function withReadReplicas(spec: ServiceSpec): ServiceSpec {
  return spec.mode.type === 'replicated' && hasAutoscaleLabels(spec)
    ? { ...spec, labels: { ...spec.labels, [READ_REPLICAS_LABEL]: String(spec.mode.replicas) } }
    : spec;
}

export function withoutReadReplicas(labels: ServiceSpec['labels']): ServiceSpec['labels'] {
  const { [READ_REPLICAS_LABEL]: read, ...rest } = labels ?? {};
  return read === undefined ? labels : rest;
}

/** Whether a client has read an autoscaled service and changed its replica count. */
export function isManualScale(sentLabels: ServiceSpec['labels'], { mode }: ServiceSpec): boolean {
  const read = sentLabels?.[READ_REPLICAS_LABEL];
  return read !== undefined && mode.type === 'replicated' && read !== String(mode.replicas);
}
