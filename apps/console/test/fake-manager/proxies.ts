import type { ControlPlane } from '@skep/controlplane';
import { putToSleep } from '@skep/orchestrator/features/sleep/sleep';
import { LATENCY_BOUNDS_MS, type TrafficCounts } from '@skep/wire';

import type { World } from './world.ts';

type Listener = Parameters<ReturnType<ControlPlane['proxies']>['onReport']>[0];

interface Responses {
  readonly count: number;
  readonly errors: number;
}

/** All responses take about 20 ms. */
function countsOf({ count, errors }: Responses): TrafficCounts {
  const latency = [...LATENCY_BOUNDS_MS, Infinity].map((boundMs) => (boundMs === 25 ? count : 0));
  return { requests: count, responses: count, errors, latency };
}

/** Simulates what the proxies report to the leader. */
export class FakeProxies {
  readonly #world: World;
  readonly #listeners = new Set<Listener>();

  constructor(world: World) {
    this.#world = world;
    const { first } = world.cluster;
    const silent = first.proxies();
    first.proxies = () => ({
      ...silent,
      onReport: (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
    });
  }

  /** Reports the responses of both revisions of a service during a canary update. */
  reportCanary(name: string, live: Responses, trial: Responses): void {
    const { id: serviceId = '', specVersion = 0 } = this.#world.service(name) ?? {};
    const services = [{ serviceId, specVersion, live: countsOf(live), trial: countsOf(trial) }];
    this.#listeners.forEach((listener) => {
      listener({ t: 'trials', services });
    });
  }

  /** Puts services to sleep, as if their idle time had passed. */
  idle(...names: string[]): void {
    const services = names.flatMap((name) => this.#world.service(name) ?? []);
    this.#world.run((tx) => putToSleep(tx, services));
  }
}
