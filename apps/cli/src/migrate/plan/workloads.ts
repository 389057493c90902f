import {
  DockerNetworkCreate,
  DockerServiceSpec,
  convertComposeProject,
  networkSpecFromDocker,
  parseBody,
  serviceSpecFromDocker,
  type DockerNetwork,
  type DockerService,
} from '@skep/docker-api';
import { defined, errorMessage, overlapsPrefix, parsePrefix } from '@skep/kernel';
import {
  STACK_LABEL,
  VXLAN_OPTION,
  isPredefinedNetwork,
  type NetworkSpec,
  type ServiceSpec,
} from '@skep/model';

import {
  PROJECT_LABEL,
  hasEnded,
  isActive,
  type ComposeProject,
  type EngineContainer,
  type SourceState,
  type SwarmTask,
} from '../docker/objects.ts';
import { blocker, difference, type Finding } from './findings.ts';
import {
  isStoppedSpec,
  markerIn,
  markerVolumeOf,
  originalSpec,
  serviceMarkerOf,
  type Instance,
  type Marker,
  type ProjectMarker,
} from './markers.ts';

const COMPOSE_SERVICE_LABEL = 'com.docker.compose.service';

export interface SourceService {
  /** As it was before the migration stopped it, with networks by name. */
  readonly spec: ServiceSpec;
  /** The architectures that Docker found in the registry for its image. Empty: unknown. */
  readonly architectures: readonly string[];
  readonly instances: readonly Instance[];
  /** The containers that exist now, where their nodes can be reached. */
  readonly containers: readonly EngineContainer[];
}

/** What moves in one step: a stack, a service without a stack, or a Compose project. */
export interface Workload {
  readonly name: string;
  readonly kind: 'stack' | 'service' | 'project';
  readonly services: readonly SourceService[];
  /** They are not deployed, because that would run them again. */
  readonly jobs: readonly ServiceSpec[];
  readonly networks: readonly NetworkSpec[];
  /** The Docker services to stop and to start again. */
  readonly dockerServices: readonly DockerService[];
  /** Not empty once a migration has started to stop it. */
  readonly markers: readonly Marker[];
  /** A migration has stopped all of it, and nobody has started it again. */
  readonly isStopped: boolean;
  readonly findings: readonly Finding[];
}

/** Groups what runs in Docker, sorted by name. */
export function workloadsOf(source: SourceState): Workload[] {
  const groups = Map.groupBy(source.services, ({ Spec }) => {
    const stack = Spec.Labels?.[STACK_LABEL];
    return stack === undefined ? `service ${Spec.Name ?? ''}` : `stack ${stack}`;
  });
  return [
    ...[...groups.values()].map((services) => swarmWorkload(source, services)),
    ...source.projects.map((project) => projectWorkload(source, project)),
  ].sort((a, b) => (a.name < b.name ? -1 : 1));
}

const isJob = ({ Spec: { Mode } }: DockerService): boolean =>
  (Mode?.ReplicatedJob ?? Mode?.GlobalJob) !== undefined;

function swarmWorkload(source: SourceState, members: readonly DockerService[]): Workload {
  const { Name = '', Labels } = members[0]?.Spec ?? {};
  const findings: Finding[] = [];
  /** What cannot be converted blocks this workload only. */
  const attempt = <T>(subject: string, convert: () => T): T[] => {
    try {
      return [convert()];
    } catch (error) {
      findings.push(blocker(`${subject}: ${errorMessage(error)}`));
      return [];
    }
  };
  const specOf = (service: DockerService): ServiceSpec[] =>
    attempt(`service ${service.Spec.Name ?? ''}`, () => convertService(service, source.networks));
  const dockerServices = members.filter((service) => !isJob(service));
  const services = dockerServices.flatMap((service) =>
    specOf(service).map((spec) => ({
      spec,
      architectures: architecturesOf(service),
      instances: instancesOf(source, service),
      containers: containersOf(source, tasksOf(source, service)),
    })),
  );
  const jobs = members.filter(isJob).flatMap(specOf);
  const used = new Set([...services.map(({ spec }) => spec), ...jobs].flatMap(networkNamesOf));
  const networks = source.networks
    .filter((network) => used.has(network.Name) && !isPredefinedNetwork(network.Name))
    .flatMap((network) => attempt(`network ${network.Name}`, () => convertNetwork(network, source)));
  const isRunning = ({ ID }: DockerService): boolean =>
    source.tasks.some((task) => task.ServiceID === ID && !hasEnded(task));
  const updating = dockerServices.filter(
    ({ Spec, UpdateStatus }) =>
      !isStoppedSpec(Spec) && /^(updating|paused|rollback_(started|paused))$/.test(UpdateStatus?.State ?? ''),
  );
  return {
    ...{ services, jobs, networks, dockerServices },
    name: Labels?.[STACK_LABEL] ?? Name,
    kind: Labels?.[STACK_LABEL] === undefined ? 'service' : 'stack',
    markers: dockerServices.flatMap(({ Spec }) => serviceMarkerOf(Spec) ?? []),
    isStopped: dockerServices.length > 0 && dockerServices.every(({ Spec }) => isStoppedSpec(Spec)),
    findings: [
      ...findings,
      ...members
        .filter((service) => isJob(service) && isRunning(service))
        .map(({ Spec }) => blocker(`job ${Spec.Name ?? ''} is running; wait until it has ended`)),
      ...updating.map(({ Spec }) =>
        difference(
          `the update of ${Spec.Name ?? ''} is unfinished; all its tasks start with the new version`,
        ),
      ),
    ],
  };
}

/** An index lists its attestations as `unknown`, and Docker omits the architecture of 32-bit ARM. */
function architecturesOf({ Spec }: DockerService): string[] {
  return (Spec.TaskTemplate?.Placement?.Platforms ?? [])
    .map(({ Architecture = '' }) => Architecture)
    .filter((name) => !['', 'unknown'].includes(name));
}

export function networkNamesOf({ task }: ServiceSpec): string[] {
  return (task.networks ?? []).map(({ target }) => target);
}

function convertService(service: DockerService, networks: readonly DockerNetwork[]): ServiceSpec {
  const { hasNetworksBeside: _, ...spec } = serviceSpecFromDocker(
    parseBody(DockerServiceSpec, originalSpec(service)),
  );
  const {
    forceUpdate: _counter,
    placement: { platforms: _platforms, ...placement } = {},
    ...task
  } = spec.task;
  const named = task.networks?.map((attachment) => {
    const network = networks.find(({ Id, Name }) => [Id, Name].includes(attachment.target));
    if (network === undefined || network.Name === 'bridge') {
      throw new Error(
        `network ${network?.Name ?? attachment.target} is not an overlay network; attach the service to one`,
      );
    }
    return { ...attachment, target: network.Name };
  });
  return { ...spec, task: defined({ ...task, placement, networks: named }) };
}

/** Keeps only a subnet that the user has chosen. @throws SwarmError for a network that Skep cannot create. */
export function convertNetwork(network: DockerNetwork, { info }: SourceState): NetworkSpec {
  const {
    driverOpts: { [VXLAN_OPTION]: _vni, ...driverOpts } = {},
    ipam,
    ...spec
  } = networkSpecFromDocker(parseBody(DockerNetworkCreate, network));
  const { DefaultAddrPool, SubnetSize = 24 } = info.Swarm?.Cluster ?? {};
  const pools = (DefaultAddrPool ?? ['10.0.0.0/8']).flatMap((pool) => parsePrefix(pool) ?? []);
  const configs = (ipam?.configs ?? []).filter(({ subnet = '', range }) => {
    const prefix = parsePrefix(subnet);
    return (
      range !== undefined ||
      prefix?.prefixLength !== SubnetSize ||
      !pools.some((pool) => overlapsPrefix(pool, prefix))
    );
  });
  return {
    ...spec,
    ...(Object.keys(driverOpts).length > 0 && { driverOpts }),
    ...(configs.length > 0 && { ipam: { configs } }),
  };
}

/** Returns the latest task of each slot that the service still has. */
function tasksOf({ tasks, nodes }: SourceState, { ID, Spec }: DockerService): SwarmTask[] {
  const replicas = Spec.Mode?.Replicated?.Replicas;
  const isWanted = ({ DesiredState }: SwarmTask): boolean => ['running', 'ready'].includes(DesiredState);
  const assigned = tasks
    .filter(
      (task) =>
        task.ServiceID === ID && task.DesiredState !== 'remove' && nodes.some(({ id }) => id === task.NodeID),
    )
    .sort((a, b) => Date.parse(a.CreatedAt) - Date.parse(b.CreatedAt));
  const slots = [...Map.groupBy(assigned, ({ Slot, NodeID }) => Slot ?? NodeID).values()];
  const latest = slots.flatMap(
    (history) => history.findLast(({ Status }) => Status.State === 'running') ?? history.slice(-1),
  );
  const ordered = latest.sort(
    (a, b) => Number(isWanted(b)) - Number(isWanted(a)) || (a.Slot ?? 0) - (b.Slot ?? 0),
  );
  return replicas === undefined
    ? ordered.filter((task) => isWanted(task) || !hasEnded(task))
    : ordered.slice(0, replicas);
}

function containersOf({ nodes }: SourceState, tasks: readonly SwarmTask[]): EngineContainer[] {
  return tasks.flatMap(({ NodeID, Status }) => {
    const containers = nodes.find(({ id }) => id === NodeID)?.engine?.containers;
    return containers?.find(({ Id }) => Id === Status.ContainerStatus?.ContainerID) ?? [];
  });
}

export function instancesOf(source: SourceState, service: DockerService): readonly Instance[] {
  if (isStoppedSpec(service.Spec)) {
    return serviceMarkerOf(service.Spec)?.instances ?? [];
  }
  return tasksOf(source, service).map((task) =>
    defined({
      nodeId: task.NodeID ?? '',
      slot: task.Slot ?? 0,
      imageId: containersOf(source, [task])[0]?.ImageID,
    }),
  );
}

export function projectContainersOf({ nodes }: SourceState, project: string): EngineContainer[] {
  return nodes[0]?.engine?.containers.filter(({ Labels }) => Labels?.[PROJECT_LABEL] === project) ?? [];
}

export function projectMarkerOf({ nodes }: SourceState, project: string): ProjectMarker | undefined {
  const name = markerVolumeOf(project);
  const volume = nodes[0]?.engine?.volumes.find(({ Name }) => Name === name);
  return markerIn(volume?.Labels, `Docker volume ${name}`) as ProjectMarker | undefined;
}

/** The fields of `GET /containers/{id}/json` that a stop changes. */
export interface InspectedContainer {
  readonly Id: string;
  readonly State: object;
  readonly HostConfig: { readonly RestartPolicy: unknown };
  readonly NetworkSettings: { readonly Ports: unknown };
}

function projectWorkload(source: SourceState, project: ComposeProject): Workload {
  const { name } = project;
  const marker = projectMarkerOf(source, name);
  const members = projectContainersOf(source, name);
  const containers = (project.containers as readonly InspectedContainer[]).map((container) => {
    const before = marker?.containers.find(({ id }) => id === container.Id);
    return before === undefined
      ? container
      : {
          ...container,
          State: before.state,
          HostConfig: { ...container.HostConfig, RestartPolicy: before.restartPolicy },
          NetworkSettings: { ...container.NetworkSettings, Ports: before.ports },
        };
  });
  const { services, networks, differences, blockers } = convertComposeProject({ ...project, containers });
  return {
    ...{ name, kind: 'project', jobs: [], networks, dockerServices: [] },
    services: services.map((spec) => {
      const own = members.find(
        ({ Labels }) => `${name}_${Labels?.[COMPOSE_SERVICE_LABEL] ?? ''}` === spec.name,
      );
      // No containers: the conversion has turned their anonymous volumes into named ones.
      return {
        spec,
        architectures: [],
        instances: [{ nodeId: source.localNodeId, slot: 1, imageId: own?.ImageID }],
        containers: [],
      };
    }),
    markers: marker === undefined ? [] : [marker],
    isStopped: marker !== undefined && !members.some(isActive),
    findings: [...blockers.map(blocker), ...differences.map(difference)],
  };
}
