import { formatBytes } from '@skep/kernel';
import { conditionOf, isPluginDriver, ociArchitecture, type Platform, type TaskReason } from '@skep/model';
import { IPV6_DISABLED_LABEL } from '@skep/model/dual-stack';
import { encryptionProblemOf } from '@skep/model/network-encryption';
import { NO_SYSTEM_RESERVED } from '@skep/model/system-reserved';

import { hasDiskPressure } from '../../core/tasks/disk-pressure.ts';
import type { Demand } from './demand.ts';
import type { NodeInfo } from './node-info.ts';

/** A node predicate, as in swarmkit. `explain` returns Swarm's message, and `reason` the code that clients localize. */
export interface Filter {
  readonly name:
    | 'ready'
    | 'project'
    | 'resources'
    | 'plugin'
    | 'version'
    | 'isolation'
    | 'constraint'
    | 'encryption'
    | 'platform'
    | 'ipv6'
    | 'host-address'
    | 'host-port'
    | 'sidecar'
    | 'disk'
    | 'max-replicas';
  /** Whether placing a task on the node can change the result. */
  readonly isDynamic: boolean;
  readonly appliesTo: (demand: Demand) => boolean;
  readonly fits: (demand: Demand, info: NodeInfo) => boolean;
  /** Returns the message for `nodeCount` nodes, or the bare cause if it is omitted. */
  readonly explain: (nodeCount?: number) => string;
  readonly reason: (demand: Demand, rejected: readonly NodeInfo[], nodeCount: number) => TaskReason;
}

const onNodes = (text: string) => (count?: number) =>
  count === undefined ? text : `${text} on ${String(count)} node${count === 1 ? '' : 's'}`;

const nameOf = (info: NodeInfo): string => info.node.description?.hostname ?? info.id;

const ready: Filter = {
  name: 'ready',
  isDynamic: false,
  appliesTo: () => true,
  fits: (demand, info) => (demand.isSidecar === true ? info.node.status.state === 'ready' : info.isReady),
  explain: (count = 1) => `${String(count)} node${count === 1 ? '' : 's'} not available for new tasks`,
  reason: () => ({ code: 'sched.drained' }),
};

/** Precedes the other filters, so that their reasons name only nodes that the project may use. */
const project: Filter = {
  name: 'project',
  isDynamic: false,
  appliesTo: (demand) => demand.projectNodes !== undefined,
  fits: (demand, info) => demand.projectNodes?.allows(info.node) !== false,
  explain: onNodes('not allowed by the quota of the project'),
  reason: ({ projectNodes }) => ({
    code: 'sched.project',
    params: { project: projectNodes?.project ?? '', constraint: projectNodes?.constraints.join(', ') ?? '' },
  }),
};

const resources: Filter = {
  name: 'resources',
  isDynamic: true,
  appliesTo: (demand) => demand.nanoCpus > 0 || demand.memoryBytes > 0 || demand.generic.length > 0,
  // A node is overcommitted if its capacity shrank or its system reservation grew.
  fits: (demand, info) => {
    const { restart } = demand;
    const extra =
      restart?.nodeId === info.id && restart.ignoresReserved ? info.systemReserved : NO_SYSTEM_RESERVED;
    return (
      Math.max(0, info.freeNanoCpus + extra.nanoCpus) >= demand.nanoCpus &&
      Math.max(0, info.freeMemoryBytes + extra.memoryBytes) >= demand.memoryBytes &&
      info.generic.canSatisfy(demand.generic)
    );
  },
  explain: onNodes('insufficient resources'),
  reason: resourceReason,
};

/** Reports the scarce resource and the node that has the most of it. */
function resourceReason(demand: Demand, rejected: readonly NodeInfo[]): TaskReason {
  const scarce = (free: (info: NodeInfo) => number, need: number): boolean =>
    need > 0 && rejected.every((info) => free(info) < need);
  const largest = (free: (info: NodeInfo) => number): NodeInfo | undefined =>
    rejected.reduce<NodeInfo | undefined>(
      (best, info) => (best === undefined || free(info) > free(best) ? info : best),
      undefined,
    );
  const toReason = (
    res: string,
    free: (info: NodeInfo) => number,
    format: (value: number) => string,
    need: number,
  ) => {
    const best = largest(free);
    const { nanoCpus = 0, memoryBytes = 0 } = best?.systemReserved ?? {};
    const system = res === 'CPU' ? nanoCpus : res === 'memory' ? memoryBytes : 0;
    return {
      code: 'sched.resources',
      params: {
        res,
        need: format(need),
        max: format(Math.max(0, best === undefined ? 0 : free(best))),
        node: best === undefined ? '' : nameOf(best),
        ...(system > 0 ? { system: format(system) } : {}),
      },
    };
  };
  const cpus = (nanos: number): string => String(Math.round(nanos / 1e6) / 1000);
  const byMemory = (info: NodeInfo): number => info.freeMemoryBytes;
  const byCpu = (info: NodeInfo): number => info.freeNanoCpus;
  const generic = demand.generic.find(
    ({ kind, value }) => typeof value === 'number' && scarce((info) => info.generic.free(kind), value),
  );
  if (generic !== undefined && typeof generic.value === 'number') {
    return toReason(generic.kind, (info) => info.generic.free(generic.kind), String, generic.value);
  }
  if (demand.memoryBytes > 0 && (scarce(byMemory, demand.memoryBytes) || !scarce(byCpu, demand.nanoCpus))) {
    return toReason('memory', byMemory, formatBytes, demand.memoryBytes);
  }
  return toReason('CPU', byCpu, cpus, demand.nanoCpus);
}

const BUILT_IN_LOG_DRIVERS: ReadonlySet<string> = new Set(['json-file', 'local', 'none', 'default', '']);

interface NeededPlugin {
  readonly type: 'Volume' | 'Log';
  readonly name: string;
}

function pluginsOf({ volumeDrivers, logDriver }: Demand): NeededPlugin[] {
  return [
    ...volumeDrivers
      .filter((name) => isPluginDriver(name))
      .map((name) => ({ type: 'Volume' as const, name })),
    ...(logDriver === undefined || BUILT_IN_LOG_DRIVERS.has(logDriver)
      ? []
      : [{ type: 'Log' as const, name: logDriver }]),
  ];
}

function hasPlugin(info: NodeInfo, { type, name }: NeededPlugin): boolean {
  return (info.node.description?.engine.plugins ?? []).some(
    (entry) => entry.type === type && (entry.name === name || entry.name === `${name}:latest`),
  );
}

const plugin: Filter = {
  name: 'plugin',
  isDynamic: false,
  appliesTo: (demand) => pluginsOf(demand).length > 0,
  fits: (demand, info) => pluginsOf(demand).every((needed) => hasPlugin(info, needed)),
  explain: onNodes('missing plugin'),
  reason: (demand, rejected) => {
    const required = pluginsOf(demand);
    const missing = required.filter((name) => rejected.every((info) => !hasPlugin(info, name)));
    return {
      code: 'sched.plugin',
      params: { plugin: (missing.length > 0 ? missing : required).map(({ name }) => name).join(', ') },
    };
  },
};

const constraint: Filter = {
  name: 'constraint',
  isDynamic: false,
  appliesTo: (demand) => demand.constraints.length > 0,
  fits: (demand, info) => demand.constraints.every((isMet) => isMet(info.subject)),
  explain: onNodes('scheduling constraints not satisfied'),
  reason: (demand, rejected) => {
    const unmet = demand.constraintTexts.filter((_text, index) => {
      const isMet = demand.constraints[index];
      return isMet !== undefined && rejected.every((info) => !isMet(info.subject));
    });
    return {
      code: 'sched.constraint',
      params: { constraint: (unmet.length > 0 ? unmet : demand.constraintTexts).join(', ') },
    };
  },
};

/** Follows the constraints, so that its reason names a node that the task may use. */
const encryption: Filter = {
  name: 'encryption',
  isDynamic: false,
  appliesTo: (demand) => demand.encryptedNetwork !== undefined,
  fits: (_demand, info) => encryptionProblemOf(info.node) === undefined,
  explain: onNodes('network encryption not available'),
  reason: (demand, [info]) => ({
    code: 'sched.encryption',
    params: {
      net: demand.encryptedNetwork ?? '',
      node: info === undefined ? '' : nameOf(info),
      cause: encryptionProblemOf(info?.node) ?? '',
    },
  }),
};

function isSamePlatform(required: Platform, actual: Platform | undefined): boolean {
  const isSame = (a: string | undefined, b: string | undefined): boolean =>
    a === undefined || a === '' || ociArchitecture(a) === ociArchitecture(b ?? '');
  return isSame(required.os, actual?.os) && isSame(required.architecture, actual?.architecture);
}

const platform: Filter = {
  name: 'platform',
  isDynamic: false,
  appliesTo: (demand) => demand.platforms.length > 0,
  fits: (demand, info) =>
    demand.platforms.some((required) => isSamePlatform(required, info.node.description?.platform)),
  explain: onNodes('unsupported platform'),
  reason: (_demand, rejected, nodeCount) => {
    const first = rejected[0]?.node.description?.platform;
    return {
      code: 'sched.platform',
      params: {
        platform: `${first?.os ?? ''}/${first?.architecture ?? ''}`,
        n: String(rejected.length),
        m: String(nodeCount),
      },
    };
  },
};

const ipv6: Filter = {
  name: 'ipv6',
  isDynamic: false,
  appliesTo: (demand) => demand.needsIpv6 === true,
  fits: (_demand, info) => info.node.description?.engine.labels?.[IPV6_DISABLED_LABEL] === undefined,
  explain: onNodes('IPv6 disabled'),
  reason: () => ({ code: 'sched.ipv6' }),
};

const hostAddress: Filter = {
  name: 'host-address',
  isDynamic: false,
  appliesTo: (demand) => (demand.addressHolders ?? []).length > 0,
  fits: (demand, info) => (demand.addressHolders ?? []).every((holders) => holders.has(info.id)),
  explain: onNodes('host IP of a published port not available'),
  reason: (demand) => ({
    code: 'sched.constraint',
    params: { constraint: `address ${demand.hostAddresses.join(', ')}` },
  }),
};

const hostPort: Filter = {
  name: 'host-port',
  isDynamic: true,
  appliesTo: (demand) => demand.hostPorts.length > 0,
  fits: (demand, info) => demand.hostPorts.every((port) => info.hostPortUser(port) === undefined),
  explain: onNodes('host-mode port already in use'),
  reason: (demand, rejected) => {
    const port =
      demand.hostPorts.find((candidate) => rejected[0]?.hostPortUser(candidate) !== undefined) ?? '';
    return {
      code: 'sched.port',
      params: { port: port.split('/')[1] ?? '', service: rejected[0]?.hostPortUser(port) ?? '' },
    };
  },
};

const maxReplicas: Filter = {
  name: 'max-replicas',
  isDynamic: true,
  appliesTo: (demand) => demand.maxReplicasPerNode > 0,
  fits: (demand, info) => info.countOf(demand.serviceId) < demand.maxReplicasPerNode,
  explain: () => 'max replicas per node limit exceed',
  reason: (demand) => ({ code: 'sched.maxreplicas', params: { n: String(demand.maxReplicasPerNode) } }),
};

const sidecar: Filter = {
  name: 'sidecar',
  isDynamic: true,
  appliesTo: (demand) => demand.sidecarLack !== undefined,
  fits: (demand, info) => demand.sidecarLack?.(info) === undefined,
  explain: onNodes('requirements of a sidecar not satisfied'),
  reason: (demand, rejected) => {
    const lacks = rejected.flatMap((info) => demand.sidecarLack?.(info) ?? []);
    // A rollout reacts to this code, and its figures are the sum of all reservations.
    const capacity = lacks.find(({ reason }) => reason.code === 'sched.resources');
    return capacity?.reason ?? { code: 'sched.sidecar', params: { sidecar: lacks[0]?.sidecar ?? '' } };
  },
};

/** The last filter, so that it only rejects nodes that fit otherwise. */
const disk: Filter = {
  name: 'disk',
  isDynamic: false,
  appliesTo: (demand) => demand.isSidecar !== true,
  fits: ({ restart }, info) =>
    !hasDiskPressure(info.node) || (restart?.nodeId === info.id && restart.ignoresDisk),
  explain: onNodes('disk pressure'),
  reason: (_demand, [info]) => ({
    code: 'sched.disk',
    params: {
      node: info === undefined ? '' : nameOf(info),
      path: conditionOf(info?.node, 'diskPressure')?.params?.['path'] ?? '',
    },
  }),
};

/** All filters, in evaluation order. */
export const FILTERS: readonly Filter[] = [
  ready,
  project,
  resources,
  plugin,
  constraint,
  encryption,
  platform,
  ipv6,
  hostAddress,
  hostPort,
  maxReplicas,
  sidecar,
  disk,
];
