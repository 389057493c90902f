import type { WorkerOptions } from '@skep/agent/worker';
import { Listeners, type Prng } from '@skep/kernel';
import { routeIdOf } from '@skep/model';
import {
  EMPTY_HISTOGRAM,
  latencyInBucket,
  type ProxyReport,
  type RouteMetrics,
  type WireEndpoint,
  type WireRoutes,
} from '@skep/wire';

import type { SimHost } from '../swarm/sim-host.ts';

export type WorkerProxy = NonNullable<WorkerOptions['proxy']>;
export type ProxyAssignment = NonNullable<ReturnType<Parameters<WorkerProxy['follow']>[0]>>;

const SAMPLE_MS = 2_000;
const WAKE_MS = 1_000;

/** `refused`: no task has accepted the connection. A request without a response stays open. */
export type Response = 'refused' | 'none' | { readonly isError: boolean; readonly latencyMs: number };

export interface ProxyObserver {
  /** Returns the response of a task. */
  respond(endpoint: WireEndpoint): Response;
  /** Returns the assignment that the proxy applies. */
  onAssignment?(assignment: ProxyAssignment): ProxyAssignment;
  /** Called when the agent reads the counters for a usage report. */
  onSample?(): void;
}

const noCounts = () => ({ requests: 0, responses: 0, errors: 0, latency: [...EMPTY_HISTOGRAM] });
const noTraffic = () => ({ live: noCounts(), trial: noCounts() });

/** The ingress proxy of one host. Like HAProxy, it keeps serving its last assignment while the agent is down. */
export class SimProxy {
  readonly #host: SimHost;
  readonly #random: Prng;
  readonly #observer: ProxyObserver;
  /** By service ID. */
  readonly #totals = new Map<string, number>();
  /** The traffic since the last report, by the version on trial and the service ID. */
  readonly #trials = new Map<string, ReturnType<typeof noTraffic>>();
  #held: { readonly serviceId: string; readonly untilMs: number }[] = [];
  #assignment: ProxyAssignment | undefined;

  constructor(host: SimHost, random: Prng, observer: ProxyObserver) {
    this.#host = host;
    this.#random = random;
    this.#observer = observer;
  }

  get heldCount(): number {
    return this.#held.length;
  }

  /** Returns the interface for an agent that is starting. */
  attach(): WorkerProxy {
    const { process } = this.#host.agent;
    const listeners = new Listeners<ProxyReport>();
    const every = (intervalMs: number, reports: () => readonly ProxyReport[]): void => {
      process.after(intervalMs, () => {
        reports().forEach((report) => listeners.emit(report));
        every(intervalMs, reports);
      });
    };
    every(SAMPLE_MS, () => this.#takeTrials());
    every(WAKE_MS, () =>
      [...new Set(this.#held.map(({ serviceId }) => serviceId))].map((serviceId) => ({
        t: 'wake',
        serviceId,
      })),
    );
    this.#trials.clear();
    let isApplied = false;
    return {
      follow: (source) => {
        const assignment = source();
        this.#assignment = assignment && (this.#observer.onAssignment?.(assignment) ?? assignment);
        isApplied = assignment !== undefined;
        return Promise.resolve();
      },
      remove: () => Promise.resolve(),
      metrics: () => Promise.resolve(isApplied ? this.#metrics() : undefined),
      takeLatency: () => Promise.resolve(new Map()),
      onReport: (callback) => listeners.add(callback),
    };
  }

  /** Forwards the held requests that have a task now, and drops those that have timed out. */
  tick(nowMs: number): void {
    if (this.#host.agent.isPoweredOff) {
      this.#assignment = undefined;
      this.#totals.clear();
    }
    this.#held = this.#held.filter(({ serviceId, untilMs }) => {
      const owner = this.#ownerOf(serviceId);
      return owner !== undefined && nowMs < untilMs && !this.#forward(owner);
    });
  }

  /** Returns false if the proxy has no route to the service. */
  request(serviceId: string, nowMs: number): boolean {
    const owner = this.#ownerOf(serviceId);
    if (owner === undefined) {
      return false;
    }
    this.#totals.set(serviceId, (this.#totals.get(serviceId) ?? 0) + 1);
    if (this.#forward(owner)) {
      return true;
    }
    if (owner.holdTimeoutMs === undefined) {
      this.#count(owner, 'live', 'refused');
    } else {
      this.#held.push({ serviceId, untilMs: nowMs + owner.holdTimeoutMs });
    }
    return true;
  }

  #ownerOf(serviceId: string): WireRoutes | undefined {
    return this.#assignment?.owners.find(({ id }) => id === serviceId);
  }

  /** Follows `backendFields` and `serverFinder` of the agent. Returns false if there is no server. */
  #forward(owner: WireRoutes): boolean {
    const live = this.#servers(owner, ({ isServing }) => isServing);
    const trial = this.#servers(owner, ({ role }) => role === 'trial');
    const weight = owner.trial?.weight ?? 0;
    const isTrial =
      weight > 0 && trial.length > 0 && (live.length === 0 || this.#random.nextInt(100) < weight);
    const servers = isTrial ? trial : live;
    if (servers.length > 0) {
      this.#count(owner, isTrial ? 'trial' : 'live', this.#observer.respond(this.#random.pick(servers)));
    }
    return servers.length > 0;
  }

  #servers({ id }: WireRoutes, matches: (endpoint: WireEndpoint) => boolean): readonly WireEndpoint[] {
    const { endpoints = [], peers = [] } = this.#assignment ?? {};
    const all = endpoints.filter((endpoint) => endpoint.serviceId === id && matches(endpoint));
    const reachable = all.filter(
      ({ nodeId }) =>
        nodeId === this.#host.nodeId || peers.some((peer) => peer.nodeId === nodeId && peer.isReady),
    );
    return reachable.length > 0 ? reachable : all;
  }

  #count(owner: WireRoutes, backend: 'live' | 'trial', response: Response): void {
    const traffic = this.#trials.get(trialKeyOf(owner)) ?? noTraffic();
    this.#trials.set(trialKeyOf(owner), traffic);
    const counts = traffic[backend];
    counts.requests += 1;
    counts.responses += Number(response !== 'none');
    counts.errors += Number(typeof response === 'object' ? response.isError : response === 'refused');
    if (typeof response === 'object') {
      const bucket = counts.latency.findLastIndex(
        (_, each) => latencyInBucket(each, 0) <= response.latencyMs,
      );
      counts.latency[bucket] = (counts.latency[bucket] ?? 0) + 1;
    }
  }

  #takeTrials(): ProxyReport[] {
    const services = (this.#assignment?.owners ?? []).flatMap((owner) => {
      const [specVersion, traffic] = [owner.trial?.specVersion, this.#trials.get(trialKeyOf(owner))];
      return specVersion === undefined || !traffic ? [] : { serviceId: owner.id, specVersion, ...traffic };
    });
    this.#trials.clear();
    return services.length === 0 ? [] : [{ t: 'trials', services }];
  }

  #metrics(): Map<string, RouteMetrics> {
    this.#observer.onSample?.();
    return new Map(
      [...this.#totals].map(([id, requestsTotal]) => [
        routeIdOf(id, this.#ownerOf(id)?.routes[0]?.name ?? ''),
        { requestsTotal, openRequests: this.#held.filter(({ serviceId }) => serviceId === id).length },
      ]),
    );
  }
}

const trialKeyOf = ({ id, trial }: WireRoutes): string => `${String(trial?.specVersion)}/${id}`;
