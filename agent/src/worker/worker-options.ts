import type { Logger } from 'pino';

import type { Timers } from '@skep/kernel';
import type { NodeDescription, NodeRole } from '@skep/model';
import type { ManagerAddress } from '@skep/wire';

import type { EngineApi } from '../engine/api/engine-api.ts';
import type { NodeImages } from '../images/node-images.ts';
import type { NetworkApi } from '../network/network-api.ts';
import type { DataPathProbe } from '../network/probe/data-path-probe.ts';
import type { NodeVolumes } from '../volume/node-volumes.ts';
import type { MembershipState, NodeTls } from './identity-store.ts';
import type { DialManager } from './manager-client.ts';
import type { NodeConditions } from './node-conditions.ts';
import type { Welcome } from './session-client.ts';
import type { WorkerStore } from './worker-store.ts';

/** What the worker takes from the process it runs in. */
export interface WorkerRuntime {
  nowMs(): number;
  /** A number in [0, 1). */
  random(): number;
  readonly timers: Timers;
  readonly dial: DialManager;
}

/** What a worker remembers from one start to the next. */
export type WorkerMemory = Pick<
  WorkerStore,
  | 'load'
  | 'loadStatuses'
  | 'loadShellEnds'
  | 'save'
  | 'saveStatuses'
  | 'saveShellEnds'
  | 'markAcked'
  | 'forgetTask'
  | 'clear'
>;

/** What the worker needs of this node's images as part of the cluster. */
type WorkerImages = Pick<NodeImages, 'start' | 'stop' | 'connected' | 'disconnected' | 'obtain'>;

export interface WorkerOptions {
  readonly engine: EngineApi;
  readonly networks: Pick<NetworkApi, 'watchPortConflicts' | 'setClusterState' | 'clearClusterState'>;
  readonly store: WorkerMemory;
  /** The process's own when absent. */
  readonly runtime?: WorkerRuntime;
  readonly log: Logger;
  readonly parallelStarts: number;
  readonly describe: () => Promise<NodeDescription>;
  /** This node's place in the swarm, as it is now. */
  readonly state: () => MembershipState;
  readonly identity: () => Promise<NodeTls>;
  readonly welcomed: (welcome: Welcome) => void;
  readonly managersChanged: (managers: readonly ManagerAddress[]) => void;
  readonly roleWanted: (role: NodeRole) => void;
  readonly removed: () => void;
  /** The leader has something to say about an upgrade of the cluster. */
  readonly upgradeCalled?: () => void;
  /** Absent, as in a simulation: images come from their registries, and no other node gets them from here. */
  readonly images?: WorkerImages;
  /** Problems of this host, which the worker reports to the leader. */
  readonly conditions?: NodeConditions;
  /** Absent in a simulation: volumes are not reported, transferred or backed up. */
  readonly volumes?: NodeVolumes;
  /** Absent in a simulation. */
  readonly dataPath?: DataPathProbe;
}
