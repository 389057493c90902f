import type { ServiceSpec } from '@skep/model';
import { restrictionsOf } from '@skep/model/restrictions';

/**
 * A label that exists only in the Docker API, on services with restrictions. `docker service update` edits a spec that it
 * has read, so it returns the label. `docker stack deploy` builds the spec from a file, which lacks it.
 */
const READ_LABEL = 'skep.restricted';

const isRestricted = ({ labels }: ServiceSpec): boolean => restrictionsOf(labels).length > 0;

export const withReadMarker = (spec: ServiceSpec): ServiceSpec =>
  isRestricted(spec) ? { ...spec, labels: { ...spec.labels, [READ_LABEL]: 'true' } } : spec;

export function withoutReadMarker(labels: ServiceSpec['labels']): ServiceSpec['labels'] {
  const { [READ_LABEL]: marker, ...rest } = labels ?? {};
  return marker === undefined ? labels : rest;
}

/** Whether a client is known to have built its update without reading the restrictions of the stored spec. */
export const isDeclarativeUpdate = (sentLabels: ServiceSpec['labels'], stored: ServiceSpec): boolean =>
  isRestricted(stored) && sentLabels?.[READ_LABEL] === undefined;
