import {
  isSidecar,
  type GenericResource,
  type Platform,
  type PortConfig,
  type Service,
  type Task,
  type TaskReason,
} from '@skep/model';
import { constraintsOf, type ConstraintSubject } from '@skep/model/constraint';
import { isEncryptedNetwork } from '@skep/model/network-encryption';
import type { ReadTx } from '@skep/store';

import { compileConstraint } from '../../core/tasks/node-fitness.ts';
import { hostModePorts, needsIngress } from '../../core/tasks/task-ports.ts';
import { hasIpv6HostAddress, hasStaticPort, hostAddressesOf } from '../allocator/ports.ts';
import { projectNodesOf, type ProjectNodes } from '../quota/project-nodes.ts';
import { hostPortText } from './host-ports.ts';
import type { NodeInfo, Usage } from './node-info.ts';

/** A task's scheduling requirements. Tasks with the same service and spec share them, so they are placed as a group. */
export interface Demand {
  readonly serviceId: string;
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  readonly generic: readonly GenericResource[];
  readonly constraints: readonly ((subject: ConstraintSubject) => boolean)[];
  /** The constraints as written, for messages. */
  readonly constraintTexts: readonly string[];
  /** Present if the quota of the project restricts its nodes. */
  readonly projectNodes?: ProjectNodes | undefined;
  readonly platforms: readonly Platform[];
  /** See `hostPortText`. */
  readonly hostPorts: readonly string[];
  /** Host IPs that the node needs for published ports, excluding wildcard and loopback addresses. */
  readonly hostAddresses: readonly string[];
  /** For each host IP that is a known node address, the IDs of the nodes that have it. See `withAddressHolders`. */
  readonly addressHolders?: readonly ReadonlySet<string>[];
  /** Whether the task is on a dual-stack network, or publishes a port on an IPv6 address. */
  readonly needsIpv6?: boolean;

  /** The name of an encrypted network that the task joins. */
  readonly encryptedNetwork?: string | undefined;
  /** 0 means unlimited. */
  readonly maxReplicasPerNode: number;
  readonly volumeDrivers: readonly string[];
  readonly logDriver: string | undefined;
  /** Limits the search to some nodes; the others do not appear in the explanation. */
  readonly among?: (nodeId: string) => boolean;
  /** The exceptions on the node where the task's slot last ran; see `restartOf`. */
  readonly restart?:
    | { readonly nodeId: string; readonly ignoresDisk: boolean; readonly ignoresReserved: boolean }
    | undefined;
  /** The task joins one that is already on its node, so a pause, a drain or disk pressure does not exclude that node. */
  readonly isSidecar?: boolean;
  /** Returns why one of the task's sidecars cannot run on a node; see `withSidecars`. */
  readonly sidecarLack?: (info: NodeInfo) => SidecarLack | undefined;
  /** Node attributes to spread over, outermost first. */
  readonly spread: readonly string[];
}

export interface SidecarLack {
  readonly sidecar: string;
  readonly reason: TaskReason;
}

const NO_PORTS: readonly string[] = [];

/** Returns the static host ports. The node allocates the others. */
function staticHostPorts(ports: readonly PortConfig[]): readonly string[] {
  if (ports.length === 0) {
    return NO_PORTS;
  }
  return ports.filter(hasStaticPort).map(hostPortText);
}

export function usageOf(task: Task): Usage {
  const reservations = task.spec.resources?.reservations;
  return {
    nanoCpus: reservations?.nanoCpus ?? 0,
    memoryBytes: reservations?.memoryBytes ?? 0,
    hostPorts: staticHostPorts(
      (task.endpointPorts ?? NO_TASK_PORTS).filter((port) => port.publishMode === 'host'),
    ),
  };
}

const NO_TASK_PORTS: NonNullable<Task['endpointPorts']> = [];

type NetworkReader = Pick<ReadTx, 'get' | 'ingressNetwork'>;

/** Combines the service's current placement rules with the task's own requirements and those of its networks. */
export function demandOf(tx: ReadTx, service: Service, task: Pick<Task, 'spec'>): Demand {
  const placement = service.spec.task.placement ?? {};
  const { nanoCpus = 0, memoryBytes = 0, generic = [] } = task.spec.resources?.reservations ?? {};
  const ports = hostModePorts(service.spec);
  const networks = networkDemandOf(tx, service, task);
  return {
    serviceId: service.id,
    nanoCpus,
    memoryBytes,
    generic,
    constraints: constraintsOf(placement).map(compileConstraint),
    constraintTexts: placement.constraints ?? [],
    projectNodes: projectNodesOf(tx, service),
    platforms: placement.platforms ?? [],
    hostPorts: staticHostPorts(ports),
    hostAddresses: hostAddressesOf(service.spec),
    ...networks,
    isSidecar: isSidecar(service.spec),

    maxReplicasPerNode: placement.maxReplicasPerNode ?? 0,
    volumeDrivers: (task.spec.container.mounts ?? []).flatMap((mount) => mount.volume?.driver?.name ?? []),
    logDriver: task.spec.logDriver?.name,
    spread: (placement.preferences ?? []).map((preference) => preference.spread),
  };
}

function networkDemandOf(
  tx: NetworkReader,
  service: Service,
  task: Pick<Task, 'spec'>,
): { readonly needsIpv6: boolean; readonly encryptedNetwork: string | undefined } {
  const networks = (task.spec.networks ?? []).flatMap(({ target }) => tx.get('network', target) ?? []);
  const ingress = needsIngress(service.spec) ? tx.ingressNetwork() : undefined;
  const encrypted = [...networks, ingress].find((network) => isEncryptedNetwork(network?.spec.driverOpts));
  return {
    needsIpv6: networks.some(({ spec }) => spec.ipv6 === true) || hasIpv6HostAddress(service.spec),
    encryptedNetwork: encrypted?.spec.name,
  };
}
