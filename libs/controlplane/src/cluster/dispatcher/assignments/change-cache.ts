import { encodeCbor } from '@skep/kernel';
import { isLostTask, type Node, type Service, type Task } from '@skep/model';
import { passesReadiness } from '@skep/model/readiness-check';
import { taskRoleOf } from '@skep/model/staged-update';
import { forPreviousAgent, isPreviousRelease, type AssignmentChange } from '@skep/wire';

import { hostnamesOf } from './task-hostnames.ts';
import { endpointTrafficOf } from './task-traffic.ts';
import { networkIdsOfService, toWireEndpoint, toWireService } from './wire-objects.ts';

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

/** Encodes a change, only once if many nodes get it. */
type ChangeEncoder = (change: AssignmentChange) => Uint8Array;

function encoderOf(convert: (change: AssignmentChange) => AssignmentChange): ChangeEncoder {
  const encoded = new WeakMap<AssignmentChange, Uint8Array>();
  return (change) => {
    let bytes = encoded.get(change);
    if (bytes === undefined) {
      bytes = encodeCbor(convert(change));
      if (!UNSHARED_KINDS.has(change.kind)) {
        encoded.set(change, bytes);
      }
    }
    return bytes;
  };
}

export const encodeChange: ChangeEncoder = encoderOf((change) => change);
const encodePreviousChange = encoderOf(forPreviousAgent);

interface EndpointContext {
  readonly networkId: string;
  readonly node: Node | undefined;
  readonly service?: Service | undefined;
}

interface ServiceContext {
  readonly networkIds: ReadonlySet<string>;
  readonly ingressId: string | undefined;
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
  /** The endpoints of tasks outside the live set of a staged update. */
  readonly #withheldEndpoints = new Map<string, CacheEntry>();
  /** By ID and the service's networks that the node is on. */
  readonly #services = new Map<string, CacheEntry>();

  clear(): void {
    this.#services.clear();
    this.#endpoints.clear();
    this.#withheldEndpoints.clear();
  }

  /** Encodes a change for an agent of a session level. */
  encode(change: AssignmentChange, level: number): Uint8Array {
    return isPreviousRelease(level) ? encodePreviousChange(change) : encodeChange(change);
  }

  /** Returns a service for a node on `networkIds`. */
  service(service: Service, context: ServiceContext): DesiredObject | undefined {
    const { networkIds, ingressId } = context;
    const joined = networkIdsOfService(service).filter((id) => networkIds.has(id));
    return memoize(this.#services, `${service.id}/${joined.join()}`, [service, ingressId], () => {
      const value = toWireService(service, context);
      return value && withFingerprint({ op: 'put', kind: 'service', id: service.id, value });
    });
  }

  /** `id` is that of the endpoint, and `node` that of the task. */
  endpoint(id: string, task: Task, context: EndpointContext): DesiredObject | undefined {
    const desired = memoize(this.#endpoints, id, [task, context.service], () =>
      endpointOf(id, task, context),
    );
    const role = context.service && taskRoleOf(context.service, task);
    if (role === undefined || desired?.change.kind !== 'endpoint') {
      return desired;
    }
    const { change, fingerprint } = desired;
    return memoize(this.#withheldEndpoints, id, [desired, role], () => {
      const { isLost: _lost, isAwaitingPort: _awaiting, aliases: _ofLiveSet, ...value } = change.value;
      return {
        change: { ...change, value: { ...value, isServing: false, ...(value.isServing ? { role } : {}) } },
        fingerprint: `${fingerprint}|${role}`,
      };
    });
  }
}

function endpointOf(
  id: string,
  task: Task,
  { networkId, node, service }: EndpointContext,
): DesiredObject | undefined {
  const endpoint = toWireEndpoint(task, networkId);
  if (endpoint === undefined) {
    return undefined;
  }
  const isLost = isLostTask(task) && task.status.state === 'running' && passesReadiness(task);
  // The agent decides whether a lost task keeps its names.
  const aliases = hostnamesOf(isLost ? { ...task, lostAtMs: undefined } : task, networkId, node);
  const traffic = endpointTrafficOf(task, service, networkId);
  const value = {
    ...endpoint,
    ...(isLost && { isLost }),
    ...(aliases.length > 0 && { aliases }),
    ...traffic,
  };
  const { nodeId, address, isServing, taskName } = endpoint;
  const state = isLost ? 'lost' : isServing;
  return {
    change: { op: 'put', kind: 'endpoint', id, value },
    fingerprint: [nodeId, address, state, taskName, ...aliases, traffic && JSON.stringify(traffic)].join('|'),
  };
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
