import { encodeCbor } from '@skep/kernel';
import { isLostTask, sessionSupports, type Node, type Service, type Task } from '@skep/model';
import { passesReadiness } from '@skep/model/readiness-check';
import type { AssignmentChange } from '@skep/wire';

import { taskRoleOf } from '@skep/model/staged-update';
import { hostnamesOf } from './task-hostnames.ts';
import { endpointTrafficOf } from './task-traffic.ts';
import { networkIdsOfService, toWireEndpoint, toWireService, withoutMesh } from './wire-objects.ts';

/** A put with a fingerprint that changes whenever the object must be resent. */
export interface DesiredObject {
  readonly change: Extract<AssignmentChange, { op: 'put' }>;
  readonly fingerprint: string;
}

export function withFingerprint(change: DesiredObject['change']): DesiredObject {
  return { change, fingerprint: JSON.stringify(change.value) };
}

/** The kinds of which each node gets its own change object. */
const UNSHARED_KINDS: ReadonlySet<string> = new Set(['task', 'secret', 'config', 'network']);
const encoded = new WeakMap<AssignmentChange, Uint8Array>();

/** Encodes a change, only once if many nodes get it. */
export function encodeChange(change: AssignmentChange): Uint8Array {
  let bytes = encoded.get(change);
  if (bytes === undefined) {
    bytes = encodeCbor(change);
    if (!UNSHARED_KINDS.has(change.kind)) {
      encoded.set(change, bytes);
    }
  }
  return bytes;
}

interface EndpointContext {
  readonly networkId: string;
  readonly node: Node | undefined;
  readonly service?: Service | undefined;
  readonly sessionLevel: number;
}

interface ServiceContext {
  readonly networkIds: ReadonlySet<string>;
  readonly ingressId: string | undefined;
  readonly sessionLevel: number;
  readonly isHidden: boolean;
}

interface CacheEntry {
  readonly sources: readonly unknown[];
  readonly desired: DesiredObject | undefined;
}

/**
 * Caches the endpoints and services that many nodes receive, so that each is built and encoded once. Clear it after each round of
 * flushes.
 */
export class ChangeCache {
  /** By object ID. An entry is valid while its sources are the same objects. */
  readonly #endpoints = new Map<string, CacheEntry>();
  /** The same for agents that do not accept `aliases`. */
  readonly #plainEndpoints = new Map<string, CacheEntry>();
  /** The endpoints of lost tasks, for agents that accept `isLost`. */
  readonly #lostEndpoints = new Map<string, CacheEntry>();
  /** The endpoints for agents that accept `targets`. */
  readonly #targetedEndpoints = new Map<string, CacheEntry>();
  /** The endpoints of tasks outside the live set of a staged update. */
  readonly #withheldEndpoints = new Map<string, CacheEntry>();
  /** By ID, session level and the service's networks that the node is on. */
  readonly #services = new Map<string, CacheEntry>();

  clear(): void {
    this.#services.clear();
    this.#endpoints.clear();
    this.#plainEndpoints.clear();
    this.#lostEndpoints.clear();
    this.#targetedEndpoints.clear();
    this.#withheldEndpoints.clear();
  }

  encode(change: AssignmentChange): Uint8Array {
    return encodeChange(change);
  }

  /** Returns a service for a node on `networkIds`. A hidden service has no ports in the routing mesh. */
  service(service: Service, context: ServiceContext): DesiredObject | undefined {
    const { networkIds, ingressId, sessionLevel, isHidden } = context;
    const joined = networkIdsOfService(service).filter((id) => networkIds.has(id));
    const key = `${service.id}/${String(sessionLevel)}/${joined.join()}`;
    return memoize(this.#services, key, [service, ingressId, isHidden], () => {
      const wire = toWireService(service, context);
      const value = wire && isHidden ? withoutMesh(wire) : wire;
      return value && withFingerprint({ op: 'put', kind: 'service', id: service.id, value });
    });
  }

  /** `id` is that of the endpoint, `node` that of the task, and `sessionLevel` that of the receiving agent. */
  endpoint(id: string, task: Task, context: EndpointContext): DesiredObject | undefined {
    const desired = this.#endpoint(id, task, context);
    const role = context.service && taskRoleOf(context.service, task);
    if (role === undefined || desired?.change.kind !== 'endpoint') {
      return desired;
    }
    const { change, fingerprint } = desired;
    return memoize(this.#withheldEndpoints, `${id}/${String(context.sessionLevel)}`, [desired, role], () => {
      const { isLost: _lost, isAwaitingPort: _awaiting, aliases: _ofLiveSet, ...value } = change.value;
      const hasRole = value.isServing && sessionSupports(context.sessionLevel, 'trials');
      return {
        change: { ...change, value: { ...value, isServing: false, ...(hasRole ? { role } : {}) } },
        fingerprint: `${fingerprint}|${role}`,
      };
    });
  }

  #endpoint(id: string, task: Task, context: EndpointContext): DesiredObject | undefined {
    const { service, networkId, sessionLevel } = context;
    if (!sessionSupports(sessionLevel, 'portReadiness')) {
      return this.#baseEndpoint(id, task, context);
    }
    return memoize(this.#targetedEndpoints, id, [task, service], () => {
      const base = this.#baseEndpoint(id, task, context);
      const traffic = base && endpointTrafficOf(task, service, networkId);
      return base?.change.kind !== 'endpoint' || traffic === undefined
        ? base
        : {
            change: { ...base.change, value: { ...base.change.value, ...traffic } },
            fingerprint: base.fingerprint + JSON.stringify(traffic),
          };
    });
  }

  #baseEndpoint(
    id: string,
    task: Task,
    { networkId, node, sessionLevel }: EndpointContext,
  ): DesiredObject | undefined {
    const hasAliases = sessionSupports(sessionLevel, 'endpointAliases');
    const isLost =
      isLostTask(task) &&
      task.status.state === 'running' &&
      passesReadiness(task) &&
      sessionSupports(sessionLevel, 'lostTasks');
    const cache = isLost ? this.#lostEndpoints : hasAliases ? this.#endpoints : this.#plainEndpoints;
    return memoize(cache, id, [task], () => {
      const endpoint = toWireEndpoint(task, networkId);
      const value = endpoint && isLost ? { ...endpoint, isLost } : endpoint;
      // The agent decides whether a lost task keeps its names.
      const named: Task = isLost ? { ...task, desiredState: 'running' } : task;
      const aliases = hasAliases ? hostnamesOf(named, networkId, node) : [];
      return value === undefined
        ? undefined
        : {
            change: {
              op: 'put',
              kind: 'endpoint',
              id,
              value: aliases.length === 0 ? value : { ...value, aliases },
            },
            fingerprint: [
              value.nodeId,
              value.address,
              isLost ? 'lost' : value.isServing,
              value.taskName,
              ...aliases,
            ].join('|'),
          };
    });
  }
}

function memoize(
  cache: Map<string, CacheEntry>,
  id: string,
  sources: readonly unknown[],
  create: () => DesiredObject | undefined,
): DesiredObject | undefined {
  const cached = cache.get(id);
  if (cached?.sources.every((source, index) => source === sources[index]) === true) {
    return cached.desired;
  }
  const desired = create();
  cache.set(id, { sources, desired });
  return desired;
}
