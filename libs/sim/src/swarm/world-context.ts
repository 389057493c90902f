import type { Prng } from '@skep/kernel';

import type { SimNetwork } from '../raft/sim-network.ts';
import type { Requests, RequestsContext } from './requests.ts';
import type { SimConnections } from './sim-connections.ts';
import type { SimHost } from './sim-host.ts';
import type { SwarmScenario } from './swarm-scenario.ts';

/** The part of the swarm world that the nemesis and role changes act on. */
export interface WorldContext extends RequestsContext {
  readonly scenario: SwarmScenario;
  readonly random: Prng;
  readonly network: SimNetwork;
  readonly connections: SimConnections;
  readonly hosts: readonly SimHost[];
  readonly requests: Requests;
  /** True while faults are injected. */
  readonly isSafetyPhase: boolean;
  crashCount: number;
  /** Starts that failed on a corrupt log. */
  corruptLogCount: number;
  hostOf(nodeId: string): SimHost;
}
