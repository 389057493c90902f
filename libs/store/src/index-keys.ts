import {
  DATA_DIRECTORIES_LABEL,
  IMAGE_WATCH_LABEL,
  STACK_LABEL,
  claimedDomainsOf,
  isActiveTask,
  isClientRun,
  isTerminalState,
  liveSpecs,
  originServiceIdOf,
  projectOfName,
  retainedSpecs,
  slotOrNodeOf,
  sidecarTargetOf,
  startAfterOf,
  volumeClaimsOf,
  type Attachment,
  type Config,
  type Deployment,
  type Network,
  type NetworkAttachment,
  type Route,
  type Secret,
  type Service,
  type Task,
  type TaskSpec,
  type Stack,
} from '@skep/model';
import { hasAutoscaleLabels } from '@skep/model/autoscale-labels';
import { STANDBYS_LABEL, VOLUME_SIZE_LABEL } from '@skep/model/replication';
import { hasAccessList, routesOf } from '@skep/model/route-labels';
import { SLEEP_LABEL } from '@skep/model/sleep';

import { isNamed, nameOf, type Kind, type ObjectOf } from './objects.ts';

export const slotKey = (serviceId: string, slot: number | string): string => `${serviceId}/${String(slot)}`;
export const targetKey = (kind: Deployment['kind'], name: string): string => `${kind}/${name.toLowerCase()}`;

/** The keys of an object in one index. A partial index has the empty key for the objects that it selects. */
export type Keys = string | readonly string[] | undefined;

const when = (isSelected: boolean): Keys => (isSelected ? '' : undefined);

/** Leaves out a service that is pending deletion. */
const ifLive =
  (keysOf: (service: Service) => Keys) =>
  (service: Service): Keys =>
    service.pendingDelete === true ? undefined : keysOf(service);

const stackOf = ({ spec }: Service | Network | Secret | Config): Keys => spec.labels?.[STACK_LABEL];

const hasLabel = ({ spec }: Service, label: string): boolean => spec.labels?.[label] !== undefined;

/** The prefix of a name, whether or not that project exists. */
const prefixOf = (name: string): string => projectOfName(name, () => true);

const liveRoutesOf = (service: Service): Route[] => [
  ...liveSpecs(service).flatMap(routesOf),
  ...(service.handover?.outgoing ?? []),
];

function payloadIdsOf({ container: { secrets, configs } }: TaskSpec): string[] | undefined {
  return secrets === undefined && configs === undefined
    ? undefined
    : [
        ...(secrets ?? []).map(({ secretId }) => secretId),
        ...(configs ?? []).map(({ configId }) => configId),
      ];
}

function hostPortsOf(service: Service): string[] {
  return liveSpecs(service)
    .flatMap(({ endpoint }) => endpoint?.ports ?? [])
    .flatMap(({ publishMode, protocol, publishedPort }) =>
      publishMode === 'host' && publishedPort !== undefined ? portClaim(protocol, publishedPort) : [],
    );
}

function firstSlotVolumesOf(service: Service): string[] {
  return liveSpecs(service)
    .flatMap(({ name, labels, mode, task }) =>
      volumeClaimsOf({
        serviceId: service.id,
        serviceName: name,
        serviceLabels: labels,
        mounts: task.container.mounts,
        slot: mode.type.startsWith('global') ? 0 : 1,
      }),
    )
    .map(({ name }) => name);
}

const PAYLOAD_INDEXES = {
  stack: stackOf,
  pendingDelete: ({ pendingDelete }: Secret | Config): Keys => when(pendingDelete === true),
};

/** The non-unique indexes of each kind. They are derived from the objects, and are never stored. */
const INDEXES = {
  task: {
    service: ({ serviceId }): Keys => serviceId,
    node: ({ nodeId = '' }): Keys => nodeId,
    slot: ({ serviceId, slot, nodeId = '' }): Keys =>
      slot > 0 ? slotKey(serviceId, slot) : [slotKey(serviceId, slot), slotKey(serviceId, nodeId)],
    oneOff: (task): Keys => (isClientRun(task) ? originServiceIdOf(task) : undefined),
    /** The IDs of its secrets and configs. */
    payload: ({ spec }): Keys => payloadIdsOf(spec),
  },
  service: {
    /** Unlike `byName`, it also finds the services that are pending deletion. */
    name: ({ spec }): Keys => spec.name,
    stack: stackOf,
    projectPrefix: ({ spec }): Keys => prefixOf(spec.name),
    /** The IDs of the networks, secrets and configs of all retained specs. */
    reference: (service): Keys =>
      retainedSpecs(service).flatMap(({ task }) => [
        ...(task.networks ?? []).map(({ target }) => target),
        ...(payloadIdsOf(task) ?? []),
      ]),
    /** The lower-case names of the services that it starts after, or whose sidecar it is. */
    dependency: ({ spec }): Keys =>
      [...startAfterOf(spec.labels).map(({ service }) => service), sidecarTargetOf(spec.task) ?? []]
        .flat()
        .map((name) => name.toLowerCase()),
    hostPort: ifLive(hostPortsOf),
    domain: ifLive((service) =>
      liveRoutesOf(service)
        .flatMap(claimedDomainsOf)
        .map(({ host }) => host),
    ),
    hasRoutes: ifLive((service) => when(liveRoutesOf(service).length > 0)),
    hasAccessLists: ifLive(({ spec }) => when(routesOf(spec).some(hasAccessList))),
    hasHandover: ifLive(({ handover }) => when(handover !== undefined)),
    stoppedStack: ifLive((service) => (service.stopped === undefined ? undefined : stackOf(service))),
    sidecarTarget: ifLive(({ spec }) => sidecarTargetOf(spec.task)),
    /** The volumes that its first slot mounts under the current or the last good spec. */
    volume: ifLive(firstSlotVolumesOf),
    // The services that a feature's controller must check: those with its label, valid or not, or with its state.
    usesAutoscaling: ifLive(({ spec }) => when(hasAutoscaleLabels(spec))),
    usesDataDirectories: ifLive((service) => when(hasLabel(service, DATA_DIRECTORIES_LABEL))),
    usesImageWatch: ifLive((service) =>
      when(hasLabel(service, IMAGE_WATCH_LABEL) || service.redeploy !== undefined),
    ),
    usesSleep: ifLive((service) => when(hasLabel(service, SLEEP_LABEL) || service.sleeping !== undefined)),
    usesStagedUpdate: ({ stagedUpdate }): Keys => when(stagedUpdate !== undefined),
    usesVolumeSets: (service): Keys =>
      when(hasLabel(service, STANDBYS_LABEL) || hasLabel(service, VOLUME_SIZE_LABEL)),
  },
  network: {
    stack: stackOf,
    pendingDelete: ({ pendingDelete }): Keys => when(pendingDelete === true),
    unallocated: ({ ipam }): Keys => when(ipam === undefined),
  },
  secret: PAYLOAD_INDEXES,
  config: PAYLOAD_INDEXES,
  stack: {
    projectPrefix: ({ name }): Keys => prefixOf(name),
    /** The IDs of the networks, secrets and configs of its good revisions. */
    // Objects are indexed as stored, also before their migration.
    reference: ({ releases }: Partial<Stack>): Keys => releases?.good.flatMap(({ objectIds }) => objectIds),
  },
  node: {
    /** Includes a node that is being promoted or demoted. */
    manager: ({ spec, manager }): Keys => when(spec.role === 'manager' || manager !== undefined),
  },
  volume: {
    name: ({ name }): Keys => name,
    node: ({ nodeId }): Keys => nodeId,
    /** The names of the services that are bound to it. */
    user: ({ users }): Keys => users?.map(({ service }) => service),
  },
  attachment: {
    node: ({ nodeId }): Keys => nodeId,
    network: ({ networks }): Keys => networks.map(({ networkId }) => networkId),
  },
  deployment: { target: ({ kind, name }): Keys => targetKey(kind, name) },
} satisfies { readonly [K in Kind]?: Readonly<Record<string, (object: ObjectOf[K]) => Keys>> };

export type IndexedKind = keyof typeof INDEXES;
export type IndexOf<K extends IndexedKind> = keyof (typeof INDEXES)[K] & string;

const INDEX_LISTS = new Map(
  Object.entries(INDEXES).map(([kind, indexes]) => [kind, Object.entries(indexes)]),
);

type IndexList = readonly (readonly [name: string, keysOf: (object: ObjectOf[Kind]) => Keys])[];

export const indexesOf = (kind: Kind): IndexList => (INDEX_LISTS.get(kind) ?? []) as IndexList;

const haveSameTaskClaims = (a: Task, b: Task): boolean =>
  a.networks === b.networks &&
  a.specVersion === b.specVersion &&
  a.attempt === b.attempt &&
  isActiveTask(a) === isActiveTask(b) &&
  (a.slot !== 0 || a.nodeId === b.nodeId) &&
  isTerminalState(a.status.state) === isTerminalState(b.status.state);

/** Whether two versions of an object are known to have the same index keys. This is the fast path for most updates. */
export function hasSameKeys(kind: Kind, a: ObjectOf[Kind], b: ObjectOf[Kind]): boolean {
  if (kind !== 'task') {
    return !INDEX_LISTS.has(kind);
  }
  const [taskA, taskB] = [a as Task, b as Task];
  return (
    taskA.nodeId === taskB.nodeId &&
    taskA.serviceId === taskB.serviceId &&
    taskA.slot === taskB.slot &&
    taskA.spec === taskB.spec
  );
}

// A claim is a unique index key of the form `<type>/<...>`. Only one object in the cluster may hold it.

export const nameClaim = (kind: Kind, name: string): string => `name/${kind}/${name.toLowerCase()}`;
export const sha256Claim = (kind: Kind, sha256: string): string => `sha/${kind}/${sha256}`;
export const portClaim = (protocol: string, port: number): string => `port/${protocol}/${String(port)}`;
export const vniClaim = (vni: number): string => `vni/${String(vni)}`;
export const addressClaim = (networkId: string, address: string): string => `ip/${networkId}/${address}`;

/** Strips the prefix length: `10.0.1.2/24` becomes `10.0.1.2`. */
export function addressOf(cidr: string): string {
  const slash = cidr.indexOf('/');
  return slash === -1 ? cidr : cidr.slice(0, slash);
}

/** Returns the network ID of an address claim, or undefined for other claims. */
export function networkOfClaim(claim: string): string | undefined {
  return claim.startsWith('ip/') ? claim.slice(3, claim.indexOf('/', 3)) : undefined;
}

const NO_CLAIMS: readonly string[] = [];

export function claimsOf(kind: Kind, object: ObjectOf[Kind]): readonly string[] {
  switch (kind) {
    case 'task':
      return taskClaims(object as Task);
    case 'service':
      return serviceClaims(object as Service);
    case 'network':
      return networkClaims(object as Network);
    case 'apiToken': {
      const token = object as ObjectOf['apiToken'];
      return [sha256Claim(kind, token.tokenSha256), nameClaim(kind, `${token.ownerId}/${token.name}`)];
    }
    case 'session':
      return [sha256Claim(kind, (object as ObjectOf['session']).cookieSha256)];
    case 'attachment':
      return attachmentClaims(object as Attachment);
    case 'cluster':
      return ['cluster'];
    default:
      return isNamed(kind) ? [nameClaim(kind, nameOf(object))] : NO_CLAIMS;
  }
}

/**
 * A slot has at most one active task per spec version and attempt, so two overlapping leaders cannot fill it twice.
 * A task holds its addresses until it terminates.
 */
function taskClaims(task: Task): readonly string[] {
  const claims: string[] = [];
  if (isActiveTask(task)) {
    const slot = task.targetTaskId ?? slotOrNodeOf(task);
    claims.push(`slot/${task.serviceId}/${slot}/${String(task.specVersion)}/${String(task.attempt ?? 0)}`);
  }
  if (!isTerminalState(task.status.state)) {
    claims.push(...addressClaims(task.networks));
  }
  return claims;
}

function addressClaims(networks: readonly NetworkAttachment[]): string[] {
  return networks.flatMap(({ networkId, addresses }) =>
    addresses.map((address) => addressClaim(networkId, addressOf(address))),
  );
}

/** The container claim ensures one attachment per container, even if its node reports it repeatedly. */
function attachmentClaims({ nodeId, containerId, networks }: Attachment): readonly string[] {
  return [`container/${nodeId}/${containerId}`, ...addressClaims(networks)];
}

/**
 * A service that is pending deletion releases its name and ports, but keeps its VIPs because its tasks may still serve.
 * A static VIP is claimed from the spec, so that it cannot be taken before the allocator runs.
 */
function serviceClaims(service: Service): readonly string[] {
  const claims = new Set<string>();
  for (const { networkId, address } of service.endpoint?.virtualIps ?? []) {
    claims.add(addressClaim(networkId, addressOf(address)));
  }
  if (service.pendingDelete === true) {
    return [...claims];
  }
  claims.add(nameClaim('service', service.spec.name));
  for (const { target, ipv4Address } of service.spec.task.networks ?? []) {
    if (ipv4Address !== undefined) {
      claims.add(addressClaim(target, ipv4Address));
    }
  }
  for (const port of [...(service.spec.endpoint?.ports ?? []), ...(service.endpoint?.ports ?? [])]) {
    if (port.publishMode === 'ingress' && port.publishedPort !== undefined && port.publishedPort !== 0) {
      claims.add(portClaim(port.protocol, port.publishedPort));
    }
  }
  return [...claims];
}

export const INGRESS_CLAIM = 'ingress-network';

function networkClaims(network: Network): readonly string[] {
  const claims = network.pendingDelete === true ? [] : [nameClaim('network', network.spec.name)];
  if (network.vni !== undefined) {
    claims.push(vniClaim(network.vni));
  }
  if (network.spec.ingress === true && network.pendingDelete !== true) {
    claims.push(INGRESS_CLAIM);
  }
  return claims;
}

/** Whether two versions of an object are known to hold the same claims. If false, the claims must be compared. */
export function hasSameClaims(kind: Kind, a: ObjectOf[Kind], b: ObjectOf[Kind]): boolean {
  switch (kind) {
    case 'task':
      return haveSameTaskClaims(a as Task, b as Task);
    case 'service': {
      const [serviceA, serviceB] = [a as Service, b as Service];
      return (
        serviceA.spec === serviceB.spec &&
        serviceA.endpoint === serviceB.endpoint &&
        serviceA.pendingDelete === serviceB.pendingDelete
      );
    }
    case 'node':
    case 'cluster':
    case 'login':
    case 'backupPlan':
    case 'backup':
    case 'upgrade':
      return true;
    default:
      return false;
  }
}
