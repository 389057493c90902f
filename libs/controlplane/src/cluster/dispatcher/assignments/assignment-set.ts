import { defined } from '@skep/kernel';
import { logSettingsOf, originServiceIdOf, type Attachment, type Task } from '@skep/model';
import {
  LOG_SETTINGS_ID,
  PORT_SETTINGS_ID,
  PROXY_ASSIGNMENT_ID,
  type AssignmentChange,
  type AssignmentKind,
  type WirePayload,
} from '@skep/wire';

import { Keys } from './assignment-keys.ts';
import type { ChangedObject, AssignmentView } from './assignment-view.ts';
import { withFingerprint, type DesiredObject } from './change-cache.ts';
import { desiredEndpoint } from './endpoint-assignments.ts';
import { scopeOf, type NodeScope } from './node-scope.ts';
import { portSettingsOf } from './port-settings.ts';
import { desiredNodeProxy, runsProxy } from './proxy-assignments.ts';
import { desiredTask } from './task-assignments.ts';
import { EVERYWHERE, endpointId, networkIdsOf, splitEndpointId, toWireNetwork } from './wire-objects.ts';
import { desiredWireGuardPeer, needsAllKeys } from './wireguard-assignments.ts';

/** The order of puts: dependencies come before tasks. Removals use the reverse order. */
const PUT_ORDER = [
  'logSettings',
  'portSettings',
  'secret',
  'config',
  'network',
  'wireguardPeer',
  'service',
  'endpoint',
  'proxy',
  'task',
] as const;

/** Returns V8's shared copy of a string, which it makes for each property name. Many nodes hold the same IDs and fingerprints. */
function intern(text: string): string {
  const holder = Object.create(null) as Record<string, null>;
  holder[text] = null;
  return Object.keys(holder)[0] ?? text;
}

/**
 * Tracks the assignments that are specific to one node, and computes their difference from the desired set. The others
 * are in its `AssignmentFeed`. It does no I/O. `complete` starts from scratch. `incremental` examines only the changed
 * objects and reaches the same result.
 */
export class AssignmentSet {
  readonly nodeId: string;
  /** Fingerprints of the sent objects, by kind and ID. */
  readonly #fingerprints = new Map<AssignmentKind, Map<string, string>>(
    PUT_ORDER.map((kind) => [kind, new Map<string, string>()]),
  );
  #scope: NodeScope = { memberIds: [], networkIds: new Set(), secretIds: new Set(), configIds: new Set() };
  #needsPeerKeys = false;

  constructor(nodeId: string) {
    this.nodeId = nodeId;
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
    this.#addScopeKeys(view, this.#scope, keys);
    keys.add('proxy', PROXY_ASSIGNMENT_ID);
    this.#needsPeerKeys = false;
    [this.nodeId, ...view.encryptedNodeIds].forEach((id) => keys.add('wireguardPeer', id));
    this.#updatePeerKeys(view, keys);
    return this.#changes(view, keys);
  }

  /** Returns the changes to send after the given objects changed. */
  incremental(view: AssignmentView, changed: readonly ChangedObject[]): AssignmentChange[] {
    const keys = new Keys();
    let isScopeStale = false;
    for (const object of changed) {
      isScopeStale = this.#addKeysOf(view, object, keys) || isScopeStale;
    }
    if (isScopeStale) {
      this.#updateScope(view, keys);
      this.#updatePeerKeys(view, keys);
    }
    return this.#changes(view, keys);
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
        this.#addKeysOfNode(view, object.id, keys);
        return false;
      case 'service':
        keys.add('service', object.id);
        for (const task of view.tx.tasksByNode(this.nodeId)) {
          if (originServiceIdOf(task) === object.id) {
            keys.add('task', task.id);
          }
        }
        return false;
      case 'secret':
      case 'config':
        keys.add(object.kind, object.id);
        return false;
      case 'certificate':
      case 'project':
        return false;
      case 'cluster':
        keys.add('logSettings', LOG_SETTINGS_ID);
        keys.add('portSettings', PORT_SETTINGS_ID);
        keys.add('wireguardPeer', this.nodeId);
        keys.add('proxy', PROXY_ASSIGNMENT_ID);
        this.#sent('task').forEach((_fingerprint, id) => keys.add('task', id));
        return false;
    }
  }

  #addKeysOfNode(view: AssignmentView, id: string, keys: Keys): void {
    keys.add('wireguardPeer', id);
    keys.add('proxy', PROXY_ASSIGNMENT_ID);
    if (id === this.nodeId) {
      keys.add('portSettings', PORT_SETTINGS_ID);
      this.#updatePeerKeys(view, keys);
    }
  }

  /** Adds the public keys of all nodes if this node starts or ceases to need them. */
  #updatePeerKeys(view: AssignmentView, keys: Keys): void {
    if (needsAllKeys(view, this.nodeId, this.#scope.networkIds) !== this.#needsPeerKeys) {
      this.#needsPeerKeys = !this.#needsPeerKeys;
      const ids = this.#needsPeerKeys ? view.tx.list('node').map(({ id }) => id) : [];
      [...ids, ...this.#sent('wireguardPeer').keys()].forEach((id) => keys.add('wireguardPeer', id));
    }
  }

  #addKeysOfTask(view: AssignmentView, object: ChangedObject, keys: Keys): boolean {
    const { id } = object;
    const task = view.tx.get('task', id);
    const isOwn = task?.nodeId === this.nodeId || this.#sent('task').has(id);
    if (isOwn) {
      keys.add('task', id);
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

  #addScopeKeys(view: AssignmentView, scope: Omit<NodeScope, 'memberIds'>, keys: Keys): void {
    scope.secretIds.forEach((id) => keys.add('secret', id));
    scope.configIds.forEach((id) => keys.add('config', id));
    for (const networkId of scope.networkIds) {
      keys.add('network', networkId);
      const isIngress = networkId === view.tx.ingressNetwork()?.id;
      for (const id of view.servicesOn(isIngress ? EVERYWHERE : networkId)) {
        keys.add('service', id);
      }
      for (const id of isIngress ? this.#scope.memberIds : view.idsOnNetwork(networkId)) {
        keys.add('endpoint', endpointId(id, networkId));
      }
    }
    if (scope.networkIds.size > 0) {
      // The endpoints of removed tasks exist only in the sent set.
      for (const id of this.#sent('endpoint').keys()) {
        if (scope.networkIds.has(splitEndpointId(id).networkId)) {
          keys.add('endpoint', id);
        }
      }
    }
  }

  #sent(kind: AssignmentKind): Map<string, string> {
    return this.#fingerprints.get(kind) ?? new Map<string, string>();
  }

  /** Diffs the given keys against the sent set. */
  #changes(view: AssignmentView, keys: Keys): AssignmentChange[] {
    const puts: AssignmentChange[] = [];
    const removals: AssignmentChange[][] = [];
    for (const kind of PUT_ORDER) {
      const sent = this.#sent(kind);
      const removed: AssignmentChange[] = [];
      for (const id of keys.of(kind)) {
        const desired = this.#desired(view, kind, id);
        if (desired === undefined) {
          if (sent.delete(id)) {
            removed.push({ op: 'remove', kind, id });
          }
        } else if (desired.fingerprint !== sent.get(id)) {
          sent.set(intern(desired.change.id), intern(desired.fingerprint));
          puts.push(desired.change);
        }
      }
      removals.unshift(removed);
    }
    return [...puts, ...removals.flat()];
  }

  #desired(view: AssignmentView, kind: (typeof PUT_ORDER)[number], id: string): DesiredObject | undefined {
    switch (kind) {
      case 'task':
        return desiredTask(view, id, this.nodeId);
      case 'secret':
      case 'config':
        return this.#desiredPayload(view, kind, id);
      case 'network':
        return this.#desiredNetwork(view, id);
      case 'wireguardPeer':
        return desiredWireGuardPeer(view, id, { nodeId: this.nodeId, needsPeerKeys: this.#needsPeerKeys });
      case 'service':
        return this.#desiredService(view, id);
      case 'endpoint':
        return this.#desiredEndpoint(view, id);
      case 'logSettings':
      case 'portSettings':
        return this.#desiredSettings(view, kind, id);
      case 'proxy':
        return runsProxy(view, this.nodeId) ? desiredNodeProxy(view, this.nodeId) : undefined;
    }
  }

  #desiredSettings(
    view: AssignmentView,
    kind: 'logSettings' | 'portSettings',
    id: string,
  ): DesiredObject | undefined {
    if (kind === 'logSettings') {
      return withFingerprint({ op: 'put', kind, id, value: logSettingsOf(view.tx.cluster()) });
    }
    const settings = portSettingsOf(view.tx.cluster());
    const value =
      settings && view.encryptedNodeIds.has(this.nodeId)
        ? ({ ...settings, hasEncryptedLinks: true } as const)
        : settings;
    return value && withFingerprint({ op: 'put', kind, id, value });
  }

  #desiredService(view: AssignmentView, id: string): DesiredObject | undefined {
    const service = view.tx.get('service', id);
    return (
      service &&
      view.shared.service(service, {
        networkIds: this.#scope.networkIds,
        ingressId: view.tx.ingressNetwork()?.id,
      })
    );
  }

  #desiredNetwork(view: AssignmentView, id: string): DesiredObject | undefined {
    const network = this.#scope.networkIds.has(id) ? view.tx.get('network', id) : undefined;
    const value = network && toWireNetwork(network);
    return value === undefined ? undefined : withFingerprint({ op: 'put', kind: 'network', id, value });
  }

  #desiredPayload(view: AssignmentView, kind: 'secret' | 'config', id: string): DesiredObject | undefined {
    const isUsed = (kind === 'secret' ? this.#scope.secretIds : this.#scope.configIds).has(id);
    const object = view.tx.get(kind, id);
    if (!isUsed || object === undefined) {
      return undefined;
    }
    const { name, templating } = object.spec;
    const value = defined<WirePayload>({ id, name, data: object.data, templating });
    return { change: { op: 'put', kind, id, value }, fingerprint: String(object.version) };
  }

  /** The feed has the endpoints of the other nodes on the ingress network. */
  #desiredEndpoint(view: AssignmentView, id: string): DesiredObject | undefined {
    const { networkId } = splitEndpointId(id);
    const desired = this.#scope.networkIds.has(networkId) ? desiredEndpoint(view, id) : undefined;
    const isRemote = desired?.change.kind === 'endpoint' && desired.change.value.nodeId !== this.nodeId;
    return isRemote && networkId === view.tx.ingressNetwork()?.id ? undefined : desired;
  }
}
