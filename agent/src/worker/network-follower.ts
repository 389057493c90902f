import type { Logger } from 'pino';

import { sleep } from '@skep/io/timers';
import { errorMessage, hostOf, isDeepEqual, type Timers } from '@skep/kernel';
import { ISOLATION_ID, PORT_SETTINGS_ID, type Assignments, type WireEgress, type WireTask } from '@skep/wire';

import type { MembershipState } from '../cluster/identity-store.ts';
import type { NetworkApi } from '../network/api/network-api.ts';
import type { DataPathProbe } from '../network/probe/data-path-probe.ts';
import type { ClusterTopology, ClusterUpdate } from '../network/state/state.ts';
import type { AssignmentState } from './state/assignment-state.ts';
import { EffectiveEndpoints } from './state/effective-endpoints.ts';

const TOPOLOGY_KINDS: ReadonlySet<string> = new Set([
  'network',
  'peer',
  'wireguardPeer',
  'portSettings',
  'isolation',
  'policy',
  'hostPorts',
]);

export interface NetworkFollowerOptions {
  readonly networks: Pick<NetworkApi, 'updateCluster'>;
  readonly dataPath?: Pick<DataPathProbe, 'follow'> | undefined;
  readonly log: Logger;
  readonly timers: Timers;
  readonly state: () => MembershipState;
  readonly assignments: () => AssignmentState;
  readonly hostname: () => string | undefined;
}

/** What has changed since the last update began. */
interface Pending {
  isComplete: boolean;
  isTopology: boolean;
  isEgress: boolean;
  readonly services: Set<string>;
  readonly endpoints: Set<string>;
  readonly applied: PromiseWithResolvers<void>;
}

/** Passes the changes of the assignments on to the host's networks, one update at a time. Those that arrive meanwhile are coalesced. */
export class NetworkFollower {
  readonly #options: NetworkFollowerOptions;
  #endpoints = new EffectiveEndpoints();
  #topology: ClusterTopology | undefined;
  #egress: Readonly<Record<string, WireEgress>> = {};
  /** Derived on first use. */
  #domains: ReadonlySet<string> | undefined;
  #pending: Pending | undefined;
  #latest: Promise<void> | undefined;
  #isRunning = false;

  constructor(options: NetworkFollowerOptions) {
    this.#options = options;
  }

  /** Schedules an update with the complete state. */
  refresh(): void {
    this.#domains = undefined;
    this.#schedule().isComplete = true;
  }

  /** Called after `update` was applied to the assignments. */
  assigned({ mode, changes }: Assignments): void {
    if (mode === 'complete') {
      this.refresh();
      return;
    }
    for (const { kind, id } of changes) {
      if (kind === 'endpoint' || kind === 'service') {
        this.#schedule()[`${kind}s`].add(id);
      } else if (TOPOLOGY_KINDS.has(kind)) {
        this.#schedule().isTopology = true;
      } else if (kind === 'routes') {
        this.#domains = undefined;
      }
    }
    if (
      changes.some(
        (change) => change.op === 'put' && change.kind === 'task' && this.#isNewEgress(change.value),
      )
    ) {
      this.#schedule().isEgress = true;
    }
  }

  #isNewEgress({ serviceId, egress }: WireTask): boolean {
    return egress !== undefined && !isDeepEqual(egress, this.#egress[serviceId]);
  }

  readonly #isDomain = (name: string): boolean => {
    this.#domains ??= new Set(
      [...this.#options.assignments().routes.values()].flatMap(({ routes }) =>
        routes.flatMap(({ domains }) => domains.map(({ host }) => host)),
      ),
    );
    return this.#domains.has(name);
  };

  /** Resolves when the changes so far have been applied. Later ones do not delay it. */
  async ready(): Promise<void> {
    await this.#latest;
  }

  #schedule(): Pending {
    this.#pending ??= {
      isComplete: this.#latest === undefined,
      isTopology: false,
      isEgress: false,
      services: new Set(),
      endpoints: new Set(),
      applied: Promise.withResolvers(),
    };
    this.#latest = this.#pending.applied.promise;
    if (!this.#isRunning) {
      this.#isRunning = true;
      void this.#run();
    }
    return this.#pending;
  }

  async #run(): Promise<void> {
    const { networks, log, timers } = this.#options;
    // Coalesce the assignments of one event loop iteration.
    await sleep(0, { timers });
    for (let pending = this.#pending; pending !== undefined; pending = this.#pending) {
      this.#pending = undefined;
      try {
        await networks.updateCluster(this.#updateFor(pending));
      } catch (error) {
        log.warn({ err: errorMessage(error) }, 'network state was only partially applied');
      }
      pending.applied.resolve();
    }
    this.#isRunning = false;
  }

  #updateFor({ isComplete, isTopology, isEgress, ...changed }: Pending): ClusterUpdate {
    const assignments = this.#options.assignments();
    const identity = identityOf(this.#options.state(), this.#options.hostname());
    const { self, managers } = this.#topology ?? {};
    if (
      this.#topology === undefined ||
      isComplete ||
      isTopology ||
      !isDeepEqual({ self, managers }, identity)
    ) {
      this.#topology = { ...identity, ...topologyOf(assignments) };
      this.#options.dataPath?.follow(this.#topology);
    }
    if (isComplete) {
      this.#endpoints = new EffectiveEndpoints();
    }
    const { services, endpoints, tasks } = assignments;
    if (isComplete || isEgress) {
      this.#egress = Object.fromEntries(
        [...tasks.values()].flatMap(({ serviceId, egress }) => (egress ? [[serviceId, egress]] : [])),
      );
    }
    return {
      ...(isComplete || isEgress ? { egress: this.#egress, isDomain: this.#isDomain } : {}),
      topology: this.#topology,
      isComplete,
      services: new Map(
        [...(isComplete ? services.keys() : changed.services)].map((id) => [id, services.get(id)]),
      ),
      endpoints: this.#endpoints.update(endpoints, isComplete ? endpoints.keys() : changed.endpoints),
    };
  }
}

function identityOf(
  { nodeId, advertiseAddr, dataPathAddr, dataPathPort, managers }: MembershipState,
  hostname: string | undefined,
): Pick<ClusterTopology, 'self' | 'managers'> {
  return {
    self: { nodeId, hostname, dataPathAddr: dataPathAddr ?? advertiseAddr, dataPathPort },
    managers: managers.map(({ addr }) => hostOf(addr)),
  };
}

function topologyOf(assignments: AssignmentState): Omit<ClusterTopology, 'self'> {
  const { networks, peers, wireguardPeers, portSettings, isolation, policies, hostPorts } = assignments;
  const settings = isolation.get(ISOLATION_ID);
  return {
    networks: [...networks.values()],
    peers: [...peers.values()],
    wireguardPeers: [...wireguardPeers.values()],
    publishIpv6: portSettings.get(PORT_SETTINGS_ID)?.publishIpv6,
    portSettings: portSettings.get(PORT_SETTINGS_ID),
    isolation: settings && {
      ...settings,
      policies: [...policies.values()],
      hostPorts: [...hostPorts.values()],
    },
  };
}
