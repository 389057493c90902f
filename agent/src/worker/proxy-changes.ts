import { setOrDelete } from '@skep/kernel';
import {
  PROXY_ASSIGNMENT_ID,
  type AssignmentChange,
  type AssignmentKind,
  type WireEndpoint,
} from '@skep/wire';

import { mayListenOn } from '../proxy/listen-ports.ts';
import { noChange, type ProxyChange } from '../proxy/plan/proxy-input.ts';
import type { AssignmentState } from './state/assignment-state.ts';
import { effectiveEndpoints } from './state/effective-endpoints.ts';

/** The kinds of which any change needs a new plan. */
const PLANNED_KINDS: ReadonlySet<AssignmentKind> = new Set(['proxy', 'users', 'isolation']);

/** Finds what an update of the assignments changes for the proxy. Its cost follows the update. */
export class ProxyChanges {
  readonly #assignments: AssignmentState;
  /** By service ID and endpoint ID. */
  readonly #endpoints = new Map<string, Map<string, WireEndpoint>>();
  /** By endpoint ID. A removal names only that. */
  readonly #serviceIds = new Map<string, string>();
  /** The services and tasks that publish a port that the proxy could use. */
  readonly #publisherIds = new Set<string>();
  #ingressId: string | undefined;

  /** `assignments` are updated in place, before each call of {@link apply}. */
  constructor(assignments: AssignmentState) {
    this.#assignments = assignments;
    assignments.endpoints.forEach((_endpoint, id) => this.#updateEndpoint(id));
    this.#updatePublishers();
    assignments.networks.forEach((_network, id) => this.#updateNetwork(id));
  }

  /** Returns the changed objects, or `everything` if a setting has changed. */
  apply(changes: readonly AssignmentChange[]): ProxyChange | 'everything' {
    const { routes, certificates, peers, endpoints } = this.#assignments;
    const change = noChange();
    const [serviceIds, peerIds] = [new Set<string>(), new Set<string>()];
    let isEverything = false;
    for (const { kind, id } of changes) {
      if (kind === 'endpoint') {
        serviceIds.add(this.#updateEndpoint(id));
      } else if (kind === 'routes') {
        change.routes.set(id, routes.get(id));
      } else if (kind === 'certificate') {
        change.certificates.set(id, certificates.get(id));
      } else if (kind === 'peer') {
        peerIds.add(id);
      } else {
        isEverything = this.#updateSetting(kind, id) || isEverything;
      }
    }
    if (peerIds.size > 0) {
      change.peers = [...peers.values()];
      endpoints.forEach(({ nodeId, serviceId }) => peerIds.has(nodeId) && serviceIds.add(serviceId));
    }
    for (const id of [...change.routes.keys(), ...[...serviceIds].filter((each) => routes.has(each))]) {
      change.tasks.set(id, this.#tasksOf(id));
    }
    return isEverything ? 'everything' : change;
  }

  /** Returns true if the change needs a new plan. */
  #updateSetting(kind: AssignmentKind, id: string): boolean {
    if (kind === 'service' || kind === 'task') {
      return this.#updatePublisher(id);
    }
    if (kind === 'proxy') {
      this.#updatePublishers();
    }
    return kind === 'network' ? this.#updateNetwork(id) : PLANNED_KINDS.has(kind);
  }

  #tasksOf(serviceId: string): WireEndpoint[] {
    return effectiveEndpoints(this.#endpoints.get(serviceId) ?? new Map<string, WireEndpoint>()).filter(
      ({ networkId }) => networkId === this.#ingressId,
    );
  }

  /** Returns the ID of the endpoint's service. */
  #updateEndpoint(id: string): string {
    const endpoint = this.#assignments.endpoints.get(id);
    const serviceId = endpoint?.serviceId ?? this.#serviceIds.get(id) ?? '';
    const endpoints = this.#endpoints.get(serviceId) ?? new Map<string, WireEndpoint>();
    setOrDelete(this.#serviceIds, id, endpoint?.serviceId);
    setOrDelete(endpoints, id, endpoint);
    setOrDelete(this.#endpoints, serviceId, endpoints.size === 0 ? undefined : endpoints);
    return serviceId;
  }

  #updatePublishers(): void {
    const { services, tasks } = this.#assignments;
    [...services.keys(), ...tasks.keys()].forEach((id) => this.#updatePublisher(id));
  }

  /** Returns true if a service or a task has or had a published port that the proxy could use. */
  #updatePublisher(id: string): boolean {
    const { proxy, services, tasks } = this.#assignments;
    const settings = proxy.get(PROXY_ASSIGNMENT_ID);
    const ports = services.get(id)?.ingressPorts ?? tasks.get(id)?.endpointPorts ?? [];
    if (
      !ports.some(({ publishedPort = 0 }) => settings === undefined || mayListenOn(settings, publishedPort))
    ) {
      return this.#publisherIds.delete(id);
    }
    this.#publisherIds.add(id);
    return true;
  }

  /** Returns true if the network is or was the ingress network. */
  #updateNetwork(id: string): boolean {
    if (this.#assignments.networks.get(id)?.isIngress === true) {
      this.#ingressId = id;
    }
    return id === this.#ingressId;
  }
}
