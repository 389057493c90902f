import type { LogSettings } from '@skep/model';
import {
  ASSIGNMENT_KINDS,
  type AssignmentChange,
  type Assignments,
  type WireCertificate,
  type WireEndpoint,
  type WireGuardPeer,
  type WireHostPorts,
  type WireIsolation,
  type WireNetwork,
  type WirePayload,
  type WirePeer,
  type WirePolicy,
  type WirePortSettings,
  type WireProxy,
  type WireRoutes,
  type WireService,
  type WireTask,
  type WireUsers,
} from '@skep/wire';

/** This node's assignments, by kind and ID. */
export interface AssignmentState {
  readonly tasks: Map<string, WireTask>;
  readonly secrets: Map<string, WirePayload>;
  readonly configs: Map<string, WirePayload>;
  readonly networks: Map<string, WireNetwork>;
  readonly peers: Map<string, WirePeer>;
  readonly wireguardPeers: Map<string, WireGuardPeer>;
  readonly services: Map<string, WireService>;
  readonly endpoints: Map<string, WireEndpoint>;
  readonly proxy: Map<string, WireProxy>;
  readonly routes: Map<string, WireRoutes>;
  readonly users: Map<string, WireUsers>;
  readonly certificates: Map<string, WireCertificate>;
  readonly logSettings: Map<string, LogSettings>;
  readonly portSettings: Map<string, WirePortSettings>;
  readonly isolation: Map<string, WireIsolation>;
  readonly policies: Map<string, WirePolicy>;
  readonly hostPorts: Map<string, WireHostPorts>;
}

/** The changes that one update made. */
export interface AssignmentDelta {
  readonly changedTaskIds: ReadonlySet<string>;
  readonly removedTaskIds: ReadonlySet<string>;
  readonly hasPayloadChange: boolean;
}

export function emptyAssignmentState(): AssignmentState {
  return {
    tasks: new Map(),
    secrets: new Map(),
    configs: new Map(),
    networks: new Map(),
    peers: new Map(),
    wireguardPeers: new Map(),
    services: new Map(),
    endpoints: new Map(),
    proxy: new Map(),
    routes: new Map(),
    users: new Map(),
    certificates: new Map(),
    logSettings: new Map(),
    portSettings: new Map(),
    isolation: new Map(),
    policies: new Map(),
    hostPorts: new Map(),
  };
}

const TABLES = {
  task: 'tasks',
  secret: 'secrets',
  config: 'configs',
  network: 'networks',
  peer: 'peers',
  wireguardPeer: 'wireguardPeers',
  service: 'services',
  endpoint: 'endpoints',
  proxy: 'proxy',
  routes: 'routes',
  users: 'users',
  certificate: 'certificates',
  logSettings: 'logSettings',
  portSettings: 'portSettings',
  isolation: 'isolation',
  policy: 'policies',
  hostPorts: 'hostPorts',
} as const satisfies Record<AssignmentChange['kind'], keyof AssignmentState>;

export function tableOf(state: AssignmentState, kind: AssignmentChange['kind']): Map<string, unknown> {
  return state[TABLES[kind]];
}

/** Returns the removals that a complete update implies for everything it omits. */
function impliedRemovals(state: AssignmentState, changes: readonly AssignmentChange[]): AssignmentChange[] {
  const listed = new Set(changes.map(({ kind, id }) => `${kind}:${id}`));
  return ASSIGNMENT_KINDS.flatMap((kind) =>
    [...tableOf(state, kind).keys()]
      .filter((id) => !listed.has(`${kind}:${id}`))
      .map((id): AssignmentChange => ({ op: 'remove', kind, id })),
  );
}

/** Applies an update in place and returns what changed. The caller checks {@link isInSequence} first. */
export function applyAssignments(state: AssignmentState, update: Assignments): AssignmentDelta {
  const changes =
    update.mode === 'complete'
      ? [...update.changes, ...impliedRemovals(state, update.changes)]
      : update.changes;
  const changedTaskIds = new Set<string>();
  const removedTaskIds = new Set<string>();
  let hasPayloadChange = false;
  for (const change of changes) {
    const table = tableOf(state, change.kind);
    if (change.op === 'put') {
      table.set(change.id, change.value);
    } else if (!table.delete(change.id)) {
      continue;
    }
    switch (change.kind) {
      case 'task':
        (change.op === 'put' ? changedTaskIds : removedTaskIds).add(change.id);
        (change.op === 'put' ? removedTaskIds : changedTaskIds).delete(change.id);
        break;
      case 'secret':
      case 'config':
        hasPayloadChange = true;
        break;
      default:
    }
  }
  return { changedTaskIds, removedTaskIds, hasPayloadChange };
}

/** Whether an update applies to the version that this node holds. If not, the node requests a resync. */
export function isInSequence(update: Assignments, holds: string | undefined): boolean {
  return update.mode === 'complete' || (update.appliesTo !== undefined && update.appliesTo === holds);
}
