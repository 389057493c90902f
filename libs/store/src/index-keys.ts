import {
  STACK_LABEL,
  claimedDomainsOf,
  compareTaskStates,
  isClientRun,
  isTerminalState,
  liveSpecs,
  originServiceIdOf,
  routesOf,
  slotOrNodeOf,
  sidecarTargetOf,
  type Attachment,
  type Deployment,
  type Network,
  type NetworkAttachment,
  type Service,
  type Task,
} from '@skep/model';

import { isNamed, nameOf, type Kind, type ObjectOf } from './objects.ts';

/** The non-unique indexes of each kind. Other kinds are few enough to scan. */
export interface BucketsOf {
  readonly deployment: 'target';
  readonly task: 'service' | 'node' | 'slot' | 'oneOff';
  readonly service: 'hostPort' | 'domain' | 'stoppedStack' | 'sidecarTarget';
}

export type BucketName = BucketsOf[keyof BucketsOf];

export interface BucketKey {
  readonly bucket: BucketName;
  readonly key: string;
}

export const slotKey = (serviceId: string, slot: number): string => `${serviceId}/${String(slot)}`;
export const targetKey = (kind: Deployment['kind'], name: string): string => `${kind}/${name.toLowerCase()}`;

/** Returns an object's secondary index keys. */
export function bucketKeysOf(kind: Kind, object: ObjectOf[Kind]): readonly BucketKey[] {
  if (kind === 'service') {
    return serviceBucketKeys(object as Service);
  }
  if (kind === 'deployment') {
    const deployment = object as Deployment;
    return [{ bucket: 'target', key: targetKey(deployment.kind, deployment.name) }];
  }
  if (kind !== 'task') {
    return [];
  }
  const task = object as Task;
  const keys: BucketKey[] = [
    { bucket: 'service', key: task.serviceId },
    { bucket: 'node', key: task.nodeId ?? '' },
    { bucket: 'slot', key: slotKey(task.serviceId, task.slot) },
  ];
  return isClientRun(task) ? [...keys, { bucket: 'oneOff', key: originServiceIdOf(task) }] : keys;
}

/** A deploy looks these up for each service of a stack. A service that is pending deletion has none. */
function serviceBucketKeys(service: Service): readonly BucketKey[] {
  const { spec, stopped, pendingDelete, handover } = service;
  if (pendingDelete === true) {
    return [];
  }
  const keys = [...liveSpecs(service).flatMap(routesOf), ...(handover?.outgoing ?? [])]
    .flatMap(claimedDomainsOf)
    .map(({ host }): BucketKey => ({ bucket: 'domain', key: host }));
  const ports = liveSpecs(service).flatMap(({ endpoint }) => endpoint?.ports ?? []);
  for (const { publishMode, protocol, publishedPort } of ports) {
    if (publishMode === 'host' && publishedPort !== undefined) {
      keys.push({ bucket: 'hostPort', key: portClaim(protocol, publishedPort) });
    }
  }
  const stack = spec.labels?.[STACK_LABEL];
  if (stopped !== undefined && stack !== undefined) {
    keys.push({ bucket: 'stoppedStack', key: stack });
  }
  const target = sidecarTargetOf(spec.task);
  if (target !== undefined) {
    keys.push({ bucket: 'sidecarTarget', key: target });
  }
  return keys;
}

/** Whether two versions of an object are known to have the same index keys. This is the fast path for most updates. */
export function hasSameBuckets(kind: Kind, a: ObjectOf[Kind], b: ObjectOf[Kind]): boolean {
  if (kind !== 'task') {
    return kind !== 'service';
  }
  const [taskA, taskB] = [a as Task, b as Task];
  return taskA.nodeId === taskB.nodeId && taskA.serviceId === taskB.serviceId && taskA.slot === taskB.slot;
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

const isActive = (task: Task): boolean => compareTaskStates(task.desiredState, 'running') <= 0;

/**
 * A slot has at most one active task per spec version and generation, so two overlapping leaders cannot fill it twice.
 * A task holds its addresses until it terminates.
 */
function taskClaims(task: Task): readonly string[] {
  const claims: string[] = [];
  if (isActive(task)) {
    const slot = task.targetTaskId ?? slotOrNodeOf(task);
    const generation = task.generation === undefined ? '' : `/${String(task.generation)}`;
    claims.push(`slot/${task.serviceId}/${slot}/${String(task.specVersion)}${generation}`);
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
    case 'task': {
      const [taskA, taskB] = [a as Task, b as Task];
      return (
        taskA.networks === taskB.networks &&
        taskA.specVersion === taskB.specVersion &&
        isActive(taskA) === isActive(taskB) &&
        (taskA.slot !== 0 || taskA.nodeId === taskB.nodeId) &&
        isTerminalState(taskA.status.state) === isTerminalState(taskB.status.state)
      );
    }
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
