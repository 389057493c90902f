import { defined } from '@skep/kernel';
import {
  CONSOLE_ROUTE_ID,
  isEncryptedNetwork,
  logSettingsOf,
  sessionSupports,
  type Attachment,
  type Task,
} from '@skep/model';
import {
  ISOLATION_ID,
  LOG_SETTINGS_ID,
  PORT_SETTINGS_ID,
  PROXY_ASSIGNMENT_ID,
  type AssignmentChange,
  type AssignmentKind,
  type WireNetwork,
  type WirePayload,
} from '@skep/wire';

import { Keys } from './assignment-keys.ts';
import type { ChangedObject, AssignmentView } from './assignment-view.ts';
import type { DesiredObject } from './change-cache.ts';
import {
  ISOLATION_KINDS,
  desiredIsolationObject,
  hasActiveProjects,
  hostPortTaskIds,
  isHiddenFrom,
  withoutMesh,
  type IsolationKind,
} from './isolation-assignments.ts';
import { scopeOf, type NodeScope } from './node-scope.ts';
import { portSettingsOf } from './port-settings.ts';
import {
  PROXY_KINDS,
  desiredProxyObject,
  proxyIdsOf,
  runsProxy,
  type ProxyKind,
} from './proxy-assignments.ts';
import { SentPeers, withPeersFor } from './sent-peers.ts';
import { desiredTask } from './task-assignments.ts';
import {
  EVERYWHERE,
  RESTRICTED,
  basicAuthSecretIdsOf,
  endpointId,
  networkIdsOf,
  toAttachedEndpoint,
  toWireNetwork,
  toWireService,
} from './wire-objects.ts';
import { desiredWireGuardPeer, hasEncryptedNetwork } from './wireguard-assignments.ts';

/** The order of puts: dependencies come before tasks. Removals use the reverse order. */
const PUT_ORDER: readonly AssignmentKind[] = [
  'logSettings',
  'portSettings',
  ...ISOLATION_KINDS,
  'secret',
  'config',
  'network',
  'peer',
  'wireguardPeer',
  'service',
  'endpoint',
  ...PROXY_KINDS,
  'task',
];

type Put = Extract<AssignmentChange, { op: 'put' }>;

/**
 * Tracks the assignments sent to one node, and computes their difference from the desired set. It does no I/O.
 * `complete` starts from scratch. `incremental` examines only the changed objects and reaches the same result.
 */
export class AssignmentSet {
  readonly nodeId: string;
  readonly #sessionLevel: number;
  /** Fingerprints of the sent objects, by kind and ID. Peers are in {@link #peers}. */
  readonly #fingerprints = new Map(PUT_ORDER.map((kind) => [kind, new Map<string, string>()]));
  readonly #peers: SentPeers;
  #scope: NodeScope = { networkIds: new Set(), secretIds: new Set(), configIds: new Set() };
  #runsProxy = false;
  #needsPeerKeys = false;
  #hasProjects = false;

  constructor(nodeId: string, sessionLevel: number) {
    this.nodeId = nodeId;
    this.#sessionLevel = sessionLevel;
    this.#peers = new SentPeers(nodeId);
  }

  /** The node's networks, as of the last computed changes. */
  get networkIds(): ReadonlySet<string> {
    return this.#scope.networkIds;
  }

  /** Returns all assignments of the node, as puts. */
  complete(view: AssignmentView): AssignmentChange[] {
    this.#fingerprints.forEach((fingerprints) => {
      fingerprints.clear();
    });
    this.#scope = scopeOf(view, this.nodeId);
    const keys = new Keys();
    keys.add('logSettings', LOG_SETTINGS_ID);
    keys.add('portSettings', PORT_SETTINGS_ID);
    for (const task of view.tx.tasksByNode(this.nodeId)) {
      keys.add('task', task.id);
    }
    for (const id of view.servicesOn(EVERYWHERE)) {
      keys.add('service', id);
    }
    for (const id of view.servicesOn(RESTRICTED)) {
      keys.add('policy', id);
    }
    this.#hasProjects = false;
    this.#updateProjects(view, keys);
    this.#addScopeKeys(view, this.#scope, keys);
    this.#runsProxy = false;
    this.#updateProxyRole(view, keys);
    this.#needsPeerKeys = false;
    keys.add('wireguardPeer', this.nodeId);
    this.#updatePeerKeys(view, keys);
    const peers = view.peers();
    this.#peers.rebase(peers);
    const others = peers.changes.filter(({ id }) => id !== this.nodeId);
    return withPeersFor(this.#sessionLevel, this.#changes(view, keys, others));
  }

  /** Returns the changes to send after the given objects changed. */
  incremental(view: AssignmentView, changed: readonly ChangedObject[]): AssignmentChange[] {
    const keys = new Keys();
    let isScopeStale = false;
    for (const object of changed) {
      isScopeStale = this.#addKeysOf(view, object, keys) || isScopeStale;
    }
    if (changed.some(({ kind }) => kind === 'service')) {
      // A list may have lost its last route.
      this.#sent('users').forEach((_fingerprint, id) => keys.add('users', id));
    }
    if (changed.some(({ kind }) => kind !== 'task')) {
      this.#updateProjects(view, keys);
    }
    if (isScopeStale) {
      this.#updateScope(view, keys);
      this.#updatePeerKeys(view, keys);
    }
    this.#updateProxyRole(view, keys);
    const changes = withPeersFor(this.#sessionLevel, this.#changes(view, keys, []));
    if (this.#peers.needsRebase) {
      this.#peers.rebase(view.peers());
    }
    return changes;
  }

  /** Adds the keys that depend on an object. Returns true if the node's scope may have changed. */
  #addKeysOf(view: AssignmentView, object: ChangedObject, keys: Keys): boolean {
    switch (object.kind) {
      case 'task':
        return this.#addKeysOfTask(view, object, keys);
      case 'attachment': {
        const attachment = view.tx.get('attachment', object.id);
        this.#addEndpointKeys(attachment, object, keys);
        // The node of a removed attachment is unknown.
        return attachment === undefined || attachment.nodeId === this.nodeId;
      }
      case 'network':
        keys.add('network', object.id);
        return (
          view.tx.get('network', object.id)?.spec.ingress === true || this.#scope.networkIds.has(object.id)
        );
      case 'node':
        keys.add('peer', object.id);
        keys.add('wireguardPeer', object.id);
        keys.add('proxy', PROXY_ASSIGNMENT_ID);
        return false;
      case 'service':
        keys.add('service', object.id);
        keys.add('routes', object.id);
        keys.add('policy', object.id);
        basicAuthSecretIdsOf(view.tx.get('service', object.id)).forEach((id) => keys.add('users', id));
        for (const task of view.tx.tasksByNode(this.nodeId)) {
          if (task.serviceId === object.id) {
            keys.add('task', task.id);
          }
        }
        return false;
      case 'secret':
        keys.add('secret', object.id);
        keys.add('users', object.id);
        return false;
      case 'config':
      case 'certificate':
        keys.add(object.kind, object.id);
        return false;
      case 'project':
        return false;
      case 'cluster':
        keys.add('logSettings', LOG_SETTINGS_ID);
        keys.add('portSettings', PORT_SETTINGS_ID);
        keys.add('wireguardPeer', this.nodeId);
        keys.add('proxy', PROXY_ASSIGNMENT_ID);
        keys.add('routes', CONSOLE_ROUTE_ID);
        this.#sent('task').forEach((_fingerprint, id) => keys.add('task', id));
        return false;
    }
  }

  /** Adds the host-mode ports of all tasks if the cluster gets its first project or loses its last. */
  #updateProjects(view: AssignmentView, keys: Keys): void {
    keys.add('isolation', ISOLATION_ID);
    if (hasActiveProjects(view.tx) !== this.#hasProjects) {
      this.#hasProjects = !this.#hasProjects;
      for (const id of this.#hasProjects ? hostPortTaskIds(view) : this.#sent('hostPorts').keys()) {
        keys.add('hostPorts', id);
      }
    }
  }

  /** Adds all of the proxy's keys if the node starts or stops running it. */
  #updateProxyRole(view: AssignmentView, keys: Keys): void {
    if (runsProxy(view, this.nodeId, this.#sessionLevel) !== this.#runsProxy) {
      this.#runsProxy = !this.#runsProxy;
      for (const kind of PROXY_KINDS) {
        const ids = this.#runsProxy ? proxyIdsOf(view, kind) : [...this.#sent(kind).keys()];
        ids.forEach((id) => keys.add(kind, id));
      }
    }
  }

  /** Adds the public keys of all nodes if this node joins its first encrypted network or leaves its last. */
  #updatePeerKeys(view: AssignmentView, keys: Keys): void {
    if (hasEncryptedNetwork(view, this.#scope.networkIds) !== this.#needsPeerKeys) {
      this.#needsPeerKeys = !this.#needsPeerKeys;
      for (const id of (this.#needsPeerKeys
        ? view.peers().fingerprints
        : this.#sent('wireguardPeer')
      ).keys()) {
        keys.add('wireguardPeer', id);
      }
    }
  }

  #addKeysOfTask(view: AssignmentView, object: ChangedObject, keys: Keys): boolean {
    const { id } = object;
    const task = view.tx.get('task', id);
    const isOwn = task?.nodeId === this.nodeId || this.#sent('task').has(id);
    if (isOwn) {
      keys.add('task', id);
    }
    if (this.#hasProjects) {
      keys.add('hostPorts', id);
    }
    this.#addEndpointKeys(task, object, keys);
    return isOwn && this.#mayChangeScope(task, object);
  }

  /**
   * Fast path: a task without networks, secrets or configs cannot change the scope, so the node's other tasks are not
   * scanned.
   */
  #mayChangeScope(task: Task | undefined, { formerNetworkIds = [] }: ChangedObject): boolean {
    const { secretIds, configIds } = this.#scope;
    const { secrets = [], configs = [] } = task?.spec.container ?? {};
    const networks = task?.networks ?? [];
    const uses = formerNetworkIds.length + networks.length + secrets.length + configs.length;
    return uses + secretIds.size + configIds.size > 0;
  }

  #addEndpointKeys(
    member: Task | Attachment | undefined,
    { id, formerNetworkIds = [] }: ChangedObject,
    keys: Keys,
  ): void {
    for (const networkId of [...(member === undefined ? [] : networkIdsOf(member)), ...formerNetworkIds]) {
      if (this.#scope.networkIds.has(networkId)) {
        keys.add('endpoint', endpointId(id, networkId));
      }
    }
  }

  #updateScope(view: AssignmentView, keys: Keys): void {
    const before = this.#scope;
    const after = scopeOf(view, this.nodeId);
    this.#scope = after;
    const difference = (now: ReadonlySet<string>, then: ReadonlySet<string>): Set<string> =>
      new Set([...now].filter((id) => !then.has(id)));
    for (const scope of [
      {
        networkIds: difference(after.networkIds, before.networkIds),
        secretIds: difference(after.secretIds, before.secretIds),
        configIds: difference(after.configIds, before.configIds),
      },
      {
        networkIds: difference(before.networkIds, after.networkIds),
        secretIds: difference(before.secretIds, after.secretIds),
        configIds: difference(before.configIds, after.configIds),
      },
    ]) {
      this.#addScopeKeys(view, scope, keys);
    }
  }

  #addScopeKeys(view: AssignmentView, scope: NodeScope, keys: Keys): void {
    scope.secretIds.forEach((id) => keys.add('secret', id));
    scope.configIds.forEach((id) => keys.add('config', id));
    for (const networkId of scope.networkIds) {
      keys.add('network', networkId);
      for (const id of view.servicesOn(networkId)) {
        keys.add('service', id);
      }
      for (const id of view.idsOnNetwork(networkId)) {
        keys.add('endpoint', endpointId(id, networkId));
      }
      // The endpoints of removed tasks exist only in the sent set.
      for (const id of this.#sent('endpoint').keys()) {
        if (id.endsWith(`/${networkId}`)) {
          keys.add('endpoint', id);
        }
      }
    }
  }

  #sent(kind: AssignmentKind): Map<string, string> {
    return this.#fingerprints.get(kind) ?? new Map<string, string>();
  }

  /** Diffs the given keys against the sent set. `peers` are included unchanged, at their position in the put order. */
  #changes(view: AssignmentView, keys: Keys, peers: readonly AssignmentChange[]): AssignmentChange[] {
    const puts: AssignmentChange[] = [];
    const removals: AssignmentChange[][] = [];
    for (const kind of PUT_ORDER) {
      const sent = kind === 'peer' ? this.#peers : this.#sent(kind);
      if (kind === 'peer') {
        peers.forEach((peer) => puts.push(peer));
      }
      const removed: AssignmentChange[] = [];
      for (const id of keys.of(kind)) {
        const desired = this.#desired(view, kind, id);
        if (desired === undefined) {
          if (sent.delete(id)) {
            removed.push({ op: 'remove', kind, id });
          }
        } else if (desired.fingerprint !== sent.get(id)) {
          sent.set(desired.change.id, desired.fingerprint);
          puts.push(desired.change);
        }
      }
      removals.unshift(removed);
    }
    return [...puts, ...removals.flat()];
  }

  #desired(view: AssignmentView, kind: AssignmentKind, id: string): DesiredObject | undefined {
    switch (kind) {
      case 'task':
        return desiredTask(view, id, { nodeId: this.nodeId, sessionLevel: this.#sessionLevel });
      case 'secret':
      case 'config':
        return this.#desiredPayload(view, kind, id);
      case 'network':
        return this.#desiredNetwork(view, id);
      case 'peer': {
        const node = id === this.nodeId ? undefined : view.tx.get('node', id);
        return node === undefined ? undefined : view.shared.peer(node);
      }
      case 'wireguardPeer':
        return sessionSupports(this.#sessionLevel, 'encryptedNetworks')
          ? desiredWireGuardPeer(view, id, { nodeId: this.nodeId, needsPeerKeys: this.#needsPeerKeys })
          : undefined;
      case 'service':
        return this.#desiredService(view, id);
      case 'endpoint':
        return this.#desiredEndpoint(view, id);
      case 'logSettings':
      case 'portSettings':
        return this.#desiredSettings(view, kind, id);
      default:
        return this.#desiredRules(view, kind, id);
    }
  }

  #desiredRules(
    view: AssignmentView,
    kind: IsolationKind | ProxyKind,
    id: string,
  ): DesiredObject | undefined {
    if (kind === 'isolation' || kind === 'policy' || kind === 'hostPorts') {
      return sessionSupports(this.#sessionLevel, 'isolation')
        ? desiredIsolationObject(view, kind, id)
        : undefined;
    }
    return this.#runsProxy
      ? desiredProxyObject(view, kind, id, { nodeId: this.nodeId, sessionLevel: this.#sessionLevel })
      : undefined;
  }

  #desiredSettings(
    view: AssignmentView,
    kind: 'logSettings' | 'portSettings',
    id: string,
  ): DesiredObject | undefined {
    if (kind === 'logSettings') {
      return sessionSupports(this.#sessionLevel, 'retainedLogs')
        ? withFingerprint({ op: 'put', kind, id, value: logSettingsOf(view.tx.cluster()) })
        : undefined;
    }
    const value = portSettingsOf(view.tx.cluster(), this.#sessionLevel);
    return value && withFingerprint({ op: 'put', kind, id, value });
  }

  #desiredService(view: AssignmentView, id: string): DesiredObject | undefined {
    const service = view.tx.get('service', id);
    const { networkIds } = this.#scope;
    const wire = service && toWireService(service, { networkIds, sessionLevel: this.#sessionLevel });
    const value = wire && isHiddenFrom(view.tx, wire.name, this.#sessionLevel) ? withoutMesh(wire) : wire;
    return value && withFingerprint({ op: 'put', kind: 'service', id, value });
  }

  #desiredNetwork(view: AssignmentView, id: string): DesiredObject | undefined {
    const network = this.#scope.networkIds.has(id) ? view.tx.get('network', id) : undefined;
    // An older agent would ignore the option and send plain text.
    if (
      isEncryptedNetwork(network?.spec.driverOpts) &&
      !sessionSupports(this.#sessionLevel, 'encryptedNetworks')
    ) {
      return undefined;
    }
    // A node that was downgraded may still have a task on a dual-stack network.
    const isKnown = network?.spec.ipv6 !== true || sessionSupports(this.#sessionLevel, 'ipv6');
    const wire = network === undefined ? undefined : toWireNetwork(network);
    const value = wire === undefined || isKnown ? wire : defined<WireNetwork>({ ...wire, ipv6: undefined });
    return value === undefined ? undefined : withFingerprint({ op: 'put', kind: 'network', id, value });
  }

  #desiredPayload(view: AssignmentView, kind: 'secret' | 'config', id: string): DesiredObject | undefined {
    const isUsed = (kind === 'secret' ? this.#scope.secretIds : this.#scope.configIds).has(id);
    const object = view.tx.get(kind, id);
    if (!isUsed || object === undefined) {
      return undefined;
    }
    const { name, templating } = object.spec;
    // An older agent would give the template itself to programs: tasks wait until it is upgraded.
    if (templating !== undefined && !sessionSupports(this.#sessionLevel, 'payloadTemplates')) {
      return undefined;
    }
    const value = defined<WirePayload>({ id, name, data: object.data, templating });
    return { change: { op: 'put', kind, id, value }, fingerprint: String(object.version) };
  }

  #desiredEndpoint(view: AssignmentView, id: string): DesiredObject | undefined {
    const slash = id.indexOf('/');
    const networkId = id.slice(slash + 1);
    if (!this.#scope.networkIds.has(networkId)) {
      return undefined;
    }
    const memberId = id.slice(0, slash);
    const task = view.tx.get('task', memberId);
    if (task !== undefined) {
      const isHidden = isHiddenFrom(view.tx, task.serviceName, this.#sessionLevel);
      if (isHidden && view.tx.get('network', networkId)?.spec.ingress === true) {
        return undefined;
      }
      const node = view.tx.get('node', task.nodeId ?? '');
      const service = view.tx.get('service', task.serviceId);
      return view.shared.endpoint(id, task, { networkId, node, service, sessionLevel: this.#sessionLevel });
    }
    const attachment = view.tx.get('attachment', memberId);
    const value =
      attachment === undefined
        ? undefined
        : toAttachedEndpoint(attachment, { networkId, sessionLevel: this.#sessionLevel });
    return value === undefined ? undefined : withFingerprint({ op: 'put', kind: 'endpoint', id, value });
  }
}

function withFingerprint(change: Put): DesiredObject {
  return { change, fingerprint: JSON.stringify(change.value) };
}
