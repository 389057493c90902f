import { isDeepEqual } from '@skep/kernel';
import {
  DEFAULT_PROJECT,
  proxySettingsOf,
  SESSION_LEVEL_MIN,
  sessionLevelOf,
  type Node,
  type Project,
  type Service,
  type Task,
} from '@skep/model';
import { hasNetworkPolicy, networkPolicyOf } from '@skep/model/network-policy';
import { ipv6AddressesOf } from '@skep/model/node-addresses';
import { projectOf, type ReadTx } from '@skep/store';
import {
  ISOLATION_ID,
  type WireHostPorts,
  type WireIsolation,
  type WirePolicy,
  type WireRoutes,
} from '@skep/wire';

import type { AssignmentView, ChangedObject } from './assignment-view.ts';
import { withFingerprint, type DesiredObject } from './change-cache.ts';
import { RESTRICTED, ROUTED, isLive } from './wire-objects.ts';

export const ISOLATION_KINDS = ['isolation', 'policy', 'hostPorts'] as const;
type IsolationKind = (typeof ISOLATION_KINDS)[number];

const isActive = ({ name, isRemoved }: Project): boolean => name !== DEFAULT_PROJECT && isRemoved !== true;

function projectsOf(tx: Pick<ReadTx, 'list'>): string[] {
  return tx
    .list('project')
    .filter(isActive)
    .sort((a, b) => a.createdAtMs - b.createdAtMs || (a.name < b.name ? -1 : 1))
    .map(({ name }) => name);
}

/** Whether a project other than the default project exists. Removed projects do not count. */
export const hasActiveProjects = (tx: Pick<ReadTx, 'list'>): boolean => tx.list('project').some(isActive);

/** A node whose sessions the leader rejects gets no rules, while its containers keep running. */
const enforcesNothing = ({ description }: Node): boolean => sessionLevelOf(description) < SESSION_LEVEL_MIN;

/** Returns the projects that may use the routes of a service, unless that is only the default project. */
export function routeAccessOf(tx: ReadTx, { spec }: Service): WireRoutes['access'] {
  const project = projectOf(tx, spec.name);
  const { allowProjects } = networkPolicyOf(spec, project);
  if (allowProjects === undefined) {
    return project === DEFAULT_PROJECT ? undefined : { project };
  }
  return { project, allowProjects };
}

/** The addresses of a node that its `peer` assignment lacks. It does not get its own `peer`, which has its NAT address. */
export function extraAddressesOf(node: Node): string[] {
  return [...(node.natAddr === undefined ? [] : [node.natAddr]), ...ipv6AddressesOf(node)];
}

/** A dynamic port is known only after the node has reported it. */
function hostPortsOf(task: Task | undefined): WireHostPorts['ports'] {
  if (task?.endpointPorts === undefined || !isLive(task)) {
    return [];
  }
  const ports = [...task.endpointPorts, ...(task.status.hostPorts ?? [])].flatMap(
    ({ publishMode, protocol, publishedPort: port = 0 }) =>
      publishMode === 'host' && port > 0
        ? [[`${protocol}/${String(port)}`, { protocol, port }] as const]
        : [],
  );
  return [...new Map(ports).values()];
}

export function haveSameHostPorts(before: Task | undefined, after: Task | undefined): boolean {
  return isDeepEqual(hostPortsOf(before), hostPortsOf(after));
}

function proxyPortsOf({ tx, servicesOn }: AssignmentView): number[] {
  const { httpPort, httpsPort, consoleDomain } = proxySettingsOf(tx.cluster());
  const [routed] = servicesOn(ROUTED);
  return (routed ?? consoleDomain) === undefined ? [] : [httpPort, httpsPort];
}

function hasPolicies({ servicesOn }: AssignmentView): boolean {
  const [restricted] = servicesOn(RESTRICTED);
  return restricted !== undefined;
}

function isolationOf(view: AssignmentView): WireIsolation | undefined {
  const projects = projectsOf(view.tx);
  if (projects.length === 0 && !hasPolicies(view)) {
    return undefined;
  }
  const nodes = view.tx.list('node').sort((a, b) => (a.id < b.id ? -1 : 1));
  const addresses = nodes.map((node) => [node.id, extraAddressesOf(node)] as const);
  return {
    projects,
    olderNodes: nodes.filter(enforcesNothing).map(({ id }) => id),
    nodeAddresses: Object.fromEntries(addresses.filter(([, list]) => list.length > 0)),
    proxyPorts: proxyPortsOf(view),
  };
}

/** Whether the isolation settings still hold after a service or node has changed. It reads no other node or project. */
export function isIsolationCurrent(
  view: AssignmentView,
  current: WireIsolation | undefined,
  { kind, id }: ChangedObject,
): boolean {
  if (current === undefined) {
    return !hasPolicies(view);
  }
  if (kind === 'service') {
    return (
      (current.projects.length > 0 || hasPolicies(view)) &&
      isDeepEqual(current.proxyPorts, proxyPortsOf(view))
    );
  }
  const node = view.tx.get('node', id);
  return (
    current.olderNodes.includes(id) === (node !== undefined && enforcesNothing(node)) &&
    isDeepEqual(current.nodeAddresses[id] ?? [], node === undefined ? [] : extraAddressesOf(node))
  );
}

/** A quarantine overrides whatever the spec allows the tasks to connect to. */
function policyOf(tx: ReadTx, service: Service | undefined): WirePolicy | undefined {
  if (service === undefined || (service.isQuarantined !== true && !hasNetworkPolicy(service.spec))) {
    return undefined;
  }
  const { id, spec, isQuarantined } = service;
  const policy = { serviceId: id, ...networkPolicyOf(spec, projectOf(tx, spec.name)) };
  return isQuarantined === true ? { ...policy, allowTo: [], nodePorts: [], isQuarantined } : policy;
}

function changeOf(
  view: AssignmentView,
  kind: IsolationKind,
  id: string,
): DesiredObject['change'] | undefined {
  const { tx } = view;
  switch (kind) {
    case 'isolation': {
      const value = isolationOf(view);
      return value && { op: 'put', kind, id: ISOLATION_ID, value };
    }
    case 'policy': {
      const value = policyOf(tx, tx.get('service', id));
      return value && { op: 'put', kind, id, value };
    }
    case 'hostPorts': {
      const task = tx.get('task', id);
      const ports = hostPortsOf(task);
      if (task?.nodeId === undefined || ports.length === 0 || !hasActiveProjects(tx)) {
        return undefined;
      }
      const { serviceId, serviceName, nodeId } = task;
      return {
        op: 'put',
        kind,
        id,
        value: { serviceId, project: projectOf(tx, serviceName), nodeId, ports },
      };
    }
  }
}

export function desiredIsolationObject(
  view: AssignmentView,
  kind: IsolationKind,
  id: string,
): DesiredObject | undefined {
  const change = changeOf(view, kind, id);
  return change && withFingerprint(change);
}

/** Returns the IDs that a `hostPorts` assignment can have while projects exist. */
export function hostPortTaskIds({ tx }: AssignmentView): string[] {
  return tx.list('task').flatMap((task) => (hostPortsOf(task).length === 0 ? [] : [task.id]));
}
