import type { Logger } from 'pino';

import { processTimers, sleep } from '@skep/io/timers';
import { errorMessage, hostOf, type Timers } from '@skep/kernel';
import { ISOLATION_ID, PORT_SETTINGS_ID } from '@skep/wire';

import type { MembershipState } from '../cluster/identity-store.ts';
import type { NetworkApi } from '../network/api/network-api.ts';
import type { DataPathProbe } from '../network/probe/data-path-probe.ts';
import type { ClusterNetworkState } from '../network/state/state.ts';
import type { AssignmentState } from './state/assignment-state.ts';
import { effectiveEndpoints } from './state/effective-endpoints.ts';

export function networkStateOf(
  { nodeId, advertiseAddr, dataPathAddr, dataPathPort, managers }: MembershipState,
  {
    networks,
    peers,
    wireguardPeers,
    services,
    endpoints,
    portSettings,
    isolation,
    policies,
    hostPorts,
  }: AssignmentState,
  hostname: string | undefined,
): ClusterNetworkState {
  const settings = isolation.get(ISOLATION_ID);
  return {
    self: { nodeId, hostname, dataPathAddr: dataPathAddr ?? advertiseAddr, dataPathPort },
    networks: [...networks.values()],
    peers: [...peers.values()],
    wireguardPeers: [...wireguardPeers.values()],
    services: [...services.values()],
    endpoints: effectiveEndpoints(endpoints),
    publishIpv6: portSettings.get(PORT_SETTINGS_ID)?.publishIpv6,
    portSettings: portSettings.get(PORT_SETTINGS_ID),
    isolation: settings && {
      ...settings,
      policies: [...policies.values()],
      hostPorts: [...hostPorts.values()],
    },
    managers: managers.map(({ addr }) => hostOf(addr)),
  };
}

/**
 * Applies the latest cluster network state to the host, one update at a time. Updates that arrive in the meantime are
 * coalesced.
 */
export class NetworkFollower {
  readonly #networks: Pick<NetworkApi, 'setClusterState'>;
  readonly #probe: Pick<DataPathProbe, 'follow'> | undefined;
  readonly #log: Logger;
  readonly #timers: Timers;
  #pending: (() => ClusterNetworkState) | undefined;
  #running: Promise<void> | undefined;

  constructor(
    networks: Pick<NetworkApi, 'setClusterState'>,
    log: Logger,
    timers: Timers = processTimers,
    probe?: Pick<DataPathProbe, 'follow'>,
  ) {
    this.#probe = probe;
    this.#networks = networks;
    this.#log = log;
    this.#timers = timers;
  }

  /** Schedules an update. `state` is called when the update runs, so it returns the latest state. */
  follow(state: () => ClusterNetworkState): void {
    this.#pending = state;
    this.#running ??= this.#run().finally(() => {
      this.#running = undefined;
    });
  }

  /** Resolves when all scheduled updates have been applied. */
  async ready(): Promise<void> {
    await this.#running;
  }

  async #run(): Promise<void> {
    // Coalesce the assignments of one event loop iteration.
    await sleep(0, { timers: this.#timers });
    while (this.#pending !== undefined) {
      const state = this.#pending();
      this.#pending = undefined;
      try {
        this.#probe?.follow(state);
        await this.#networks.setClusterState(state);
      } catch (error) {
        this.#log.warn({ err: errorMessage(error) }, 'network state was only partially applied');
      }
    }
  }
}
