import type { PortConfig } from '@skep/model';
import type { WireEndpoint } from '@skep/wire';

import type { ActiveOverlay } from '../state/active-overlays.ts';
import { acceptingEndpoints, targetPortOf } from '../state/endpoint-targets.ts';
import type { PlanInput } from '../state/plan-input.ts';

/**
 * The endpoints that accept new connections, by network and service. Local ones count only while their container runs,
 * regardless of the managers' view. Those on hosts that are not ready count only if a service has no others.
 */
export class ServingEndpoints {
  readonly #byService = new Map<string, WireEndpoint[]>();
  readonly #selfId: string | undefined;
  readonly #readyNodes: ReadonlySet<string>;

  constructor(input: PlanInput, overlays: readonly ActiveOverlay[]) {
    this.#selfId = input.cluster?.self.nodeId;
    this.#readyNodes = new Set(
      (input.cluster?.peers ?? []).filter((peer) => peer.isReady).map((peer) => peer.nodeId),
    );
    const running = new Set(
      input.containers
        .filter((container) => container.isRunning)
        .flatMap((container) => container.attachments)
        .map((attachment) => `${attachment.networkId} ${attachment.address}`),
    );
    for (const overlay of overlays) {
      for (const endpoint of overlay.endpoints) {
        const isLocal = endpoint.nodeId === this.#selfId;
        if (endpoint.isServing && (!isLocal || running.has(`${endpoint.networkId} ${endpoint.address}`))) {
          const key = `${overlay.network.id} ${endpoint.serviceId}`;
          const list = this.#byService.get(key);
          if (list === undefined) {
            this.#byService.set(key, [endpoint]);
          } else {
            list.push(endpoint);
          }
        }
      }
    }
  }

  /** Returns the addresses in a stable order. */
  addressesOf(networkId: string, serviceId: string): readonly string[] {
    return addresses(this.#reachable(networkId, serviceId));
  }

  #reachable(networkId: string, serviceId: string): readonly WireEndpoint[] {
    const serving = this.#byService.get(`${networkId} ${serviceId}`) ?? [];
    const reachable = serving.filter(
      (endpoint) => endpoint.nodeId === this.#selfId || this.#readyNodes.has(endpoint.nodeId),
    );
    return reachable.length > 0 ? reachable : serving;
  }

  /** Returns the target port of each address behind a mesh port, in a stable order. Unless `isEven`, local ones are preferred. */
  meshTargetsOf(
    networkId: string,
    serviceId: string,
    port: PortConfig,
    isEven: boolean,
  ): Map<string, number> {
    const all = acceptingEndpoints(this.#reachable(networkId, serviceId), port);
    const local = all.filter(({ nodeId }) => !isEven && nodeId === this.#selfId);
    const chosen = (local.length > 0 ? local : all).toSorted((a, b) => (a.address < b.address ? -1 : 1));
    return new Map(chosen.map((endpoint) => [endpoint.address, targetPortOf(endpoint, port)]));
  }
}

function addresses(endpoints: readonly WireEndpoint[]): string[] {
  return [...new Set(endpoints.map((endpoint) => endpoint.address))].sort();
}
