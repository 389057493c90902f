import type { DockerService, DockerServiceSpec } from '@skep/docker-api';
import { SwarmError, defined, tryParseJson } from '@skep/kernel';
import type { Labels } from '@skep/model';

/*
 * The progress of a migration is stored in Docker, in the same write that stops a service. So any machine can resume or
 * undo it, and no crash can separate the record from the change.
 */

/** On a stopped Docker service, or on the marker volume of a stopped Compose project. */
export const MARKER_LABEL = 'skep.migrate.stopped';
/** On a Skep secret, config or volume: the Docker object that it is a copy of. */
export const ORIGIN_LABEL = 'skep.migrate.origin';

/** On a Skep volume: the ID of the import that created it, and the digest of the Docker volume's file list at that time. */
export const IMPORT_LABEL = 'skep.migrate.import';

/** No node has this ID, so a global service runs nowhere. */
const NO_NODE = 'node.id==skep-migrated';

type SpecWithPorts = Pick<DockerService, 'Spec' | 'Endpoint'>;
type Ports = NonNullable<NonNullable<DockerServiceSpec['EndpointSpec']>['Ports']>;

/** Where a task ran. Docker forgets this when the service is scaled to zero. */
export interface Instance {
  readonly nodeId: string;
  /** 0 for a global service. */
  readonly slot: number;
  readonly imageId?: string | undefined;
}

export interface Marker {
  /** The Skep cluster. */
  readonly clusterId: string;
  /** Identifies this stop. A volume that was copied after it is final. */
  readonly stopId: string;
}

export interface ServiceMarker extends Marker {
  readonly replicas?: number | undefined;
  readonly ports?: Ports | undefined;
  readonly instances: readonly Instance[];
}

export interface ProjectMarker extends Marker {
  /** The containers before the stop. */
  readonly containers: readonly {
    readonly id: string;
    readonly state: unknown;
    readonly ports: unknown;
    readonly restartPolicy: unknown;
    readonly wasActive: boolean;
  }[];
}

/** Containers cannot get new labels, so an empty volume holds the marker of a project. */
export const markerVolumeOf = (project: string): string => `skep-migrate-${project}`;

/** @throws SwarmError if the label was edited. */
export function markerIn(labels: Labels | null | undefined, owner: string): Marker | undefined {
  const text = labels?.[MARKER_LABEL];
  const marker = tryParseJson(text ?? '') as Partial<Marker> | null | undefined;
  if (text !== undefined && (typeof marker?.stopId !== 'string' || typeof marker.clusterId !== 'string')) {
    throw new SwarmError(
      'data_loss',
      `the label ${MARKER_LABEL} of ${owner} is damaged; restore its settings by hand, and remove the label`,
    );
  }
  return marker as Marker | undefined;
}

export function serviceMarkerOf({ Name = '', Labels }: DockerServiceSpec): ServiceMarker | undefined {
  return markerIn(Labels, `Docker service ${Name}`) as ServiceMarker | undefined;
}

/** False for a service that a user has started again by hand. */
export function isStoppedSpec({ Labels, Mode, TaskTemplate }: DockerServiceSpec): boolean {
  const hasNoTasks =
    Mode?.Replicated?.Replicas === 0 || TaskTemplate?.Placement?.Constraints?.includes(NO_NODE) === true;
  return Labels?.[MARKER_LABEL] !== undefined && hasNoTasks;
}

/** Returns a spec that runs no task and publishes no port. Fields that Skep does not know are kept. */
export function stoppedSpec(
  service: SpecWithPorts,
  marker: Omit<ServiceMarker, 'replicas' | 'ports'>,
): DockerServiceSpec {
  const spec = originalSpec(service);
  const { Mode, EndpointSpec, TaskTemplate } = spec;
  const stored: ServiceMarker = {
    ...marker,
    replicas: Mode?.Replicated?.Replicas,
    ports: EndpointSpec?.Ports,
  };
  return {
    ...(Mode?.Replicated === undefined
      ? withConstraints(spec, [...(TaskTemplate?.Placement?.Constraints ?? []), NO_NODE])
      : { ...spec, Mode: { Replicated: { Replicas: 0 } } }),
    ...(EndpointSpec && { EndpointSpec: { ...EndpointSpec, Ports: [] } }),
    Labels: { ...spec.Labels, [MARKER_LABEL]: JSON.stringify(stored) },
  };
}

/**
 * The inverse of {@link stoppedSpec}. Replicas and ports that a user has set since are kept. A port keeps the number that
 * Docker assigned, because clients use it.
 */
export function originalSpec(service: SpecWithPorts): DockerServiceSpec {
  const spec = withAssignedPorts(service);
  const marker = serviceMarkerOf(spec);
  if (marker === undefined) {
    return spec;
  }
  const { Mode, EndpointSpec, TaskTemplate } = spec;
  const { [MARKER_LABEL]: _marker, ...Labels } = spec.Labels ?? {};
  const constraints = TaskTemplate?.Placement?.Constraints ?? [];
  const ports = (EndpointSpec?.Ports ?? []).length > 0 ? EndpointSpec?.Ports : marker.ports;
  return {
    ...(constraints.includes(NO_NODE)
      ? withConstraints(
          spec,
          constraints.filter((text) => text !== NO_NODE),
        )
      : spec),
    ...(Mode?.Replicated?.Replicas === 0 && { Mode: { Replicated: { Replicas: marker.replicas } } }),
    ...(EndpointSpec && { EndpointSpec: defined({ ...EndpointSpec, Ports: ports }) }),
    Labels,
  };
}

function withAssignedPorts({ Spec, Endpoint: { Ports = [] } }: SpecWithPorts): DockerServiceSpec {
  const isComplete = Ports.length > 0 && Ports.length === Spec.EndpointSpec?.Ports?.length;
  return isComplete ? { ...Spec, EndpointSpec: { ...Spec.EndpointSpec, Ports: [...Ports] } } : Spec;
}

function withConstraints(spec: DockerServiceSpec, Constraints: string[]): DockerServiceSpec {
  const { TaskTemplate = {} } = spec;
  return {
    ...spec,
    TaskTemplate: { ...TaskTemplate, Placement: { ...TaskTemplate.Placement, Constraints } },
  };
}
