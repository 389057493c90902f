import { MultiMap } from '@skep/kernel';
import type { WireEndpoint } from '@skep/wire';

/**
 * Derives the endpoints as the data path uses them. A lost task keeps its traffic and its names while its service has no
 * other endpoint: it may still run, and a withdrawal would only break its connections. A task that waits for its port then
 * serves too, because its other ports may work, and it may need their traffic before it listens. So does a
 * spare task of a staged update.
 */
export class EffectiveEndpoints {
  readonly #assigned = new Map<string, WireEndpoint>();
  /** By service ID: the number of serving endpoints, and the IDs of the fallbacks, which serve while there is none. */
  readonly #serving = new Map<string, number>();
  readonly #fallbacks = new MultiMap<string>();

  /** Reads the endpoints with these IDs, and returns all that may have changed. A removed one is undefined. */
  update(
    assigned: ReadonlyMap<string, WireEndpoint>,
    ids: Iterable<string>,
  ): Map<string, WireEndpoint | undefined> {
    const affected = new Set(ids);
    const wasServed = new Map<string, boolean>();
    for (const id of affected) {
      for (const [endpoint, step] of [
        [this.#assigned.get(id), -1],
        [assigned.get(id), 1],
      ] as const) {
        if (endpoint !== undefined) {
          const { serviceId } = endpoint;
          wasServed.set(serviceId, wasServed.get(serviceId) ?? this.#serving.has(serviceId));
          this.#count(id, endpoint, step);
        }
      }
    }
    for (const [serviceId, was] of wasServed) {
      if (was !== this.#serving.has(serviceId)) {
        this.#fallbacks.get(serviceId).forEach((id) => affected.add(id));
      }
    }
    return new Map(
      [...affected].map((id) => {
        const endpoint = this.#assigned.get(id);
        return [id, endpoint && effective(endpoint, this.#serving.has(endpoint.serviceId))];
      }),
    );
  }

  #count(id: string, endpoint: WireEndpoint, step: 1 | -1): void {
    const { serviceId, isServing } = endpoint;
    if (step === 1) {
      this.#assigned.set(id, endpoint);
    } else {
      this.#assigned.delete(id);
    }
    if (isFallback(endpoint)) {
      this.#fallbacks[step === 1 ? 'add' : 'delete'](serviceId, id);
    }
    const count = (this.#serving.get(serviceId) ?? 0) + (isServing ? step : 0);
    if (count === 0) {
      this.#serving.delete(serviceId);
    } else {
      this.#serving.set(serviceId, count);
    }
  }
}

export function effectiveEndpoints(assigned: ReadonlyMap<string, WireEndpoint>): WireEndpoint[] {
  return [...new EffectiveEndpoints().update(assigned, assigned.keys()).values()].flatMap((one) => one ?? []);
}

function isFallback({ isLost, isAwaitingPort, role }: WireEndpoint): boolean {
  return isLost === true || isAwaitingPort === true || role === 'spare';
}

function effective(endpoint: WireEndpoint, isServed: boolean): WireEndpoint {
  if (!isFallback(endpoint) || (isServed && endpoint.isLost !== true)) {
    return endpoint;
  }
  const { aliases: _ofReplacement, ...withdrawn } = endpoint;
  return isServed ? withdrawn : { ...endpoint, isServing: true };
}
