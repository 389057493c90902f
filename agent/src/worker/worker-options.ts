import type { Logger } from 'pino';
import { dialAddress, type OwnAddresses } from '../cluster/dial-address.ts';

import { processTimers } from '@skep/io/timers';
import type { Timers } from '@skep/kernel';
import type { LogSettings, NodeDescription, NodeRole } from '@skep/model';
import type { ManagerAddress } from '@skep/wire';

import type { NodeBuilds } from '../builds/node-builds.ts';
import type { MembershipState, NodeTls } from '../cluster/identity-store.ts';
import { managerClient, type DialManager } from '../cluster/manager-client.ts';
import type { EngineApi } from '../engine/api/engine-api.ts';
import type { NodeImages } from '../images/node-images.ts';
import type { NetworkApi } from '../network/api/network-api.ts';
import type { connectInNamespace } from '../network/kernel/namespace-connect.ts';
import { readTcpActivity, readTcpListeners } from '../network/kernel/tcp-activity.ts';
import type { DataPathProbe } from '../network/probe/data-path-probe.ts';
import type { NodeProxy } from '../proxy/node-proxy.ts';
import type { NodeVolumes } from '../volume/node-volumes.ts';
import type { LeaseGuard } from './lease/lease-guard.ts';
import type { ImagePullerOptions } from './pull/image-puller.ts';
import type { NodeConditions } from './report/node-conditions.ts';
import type { RetainedLogs } from './retained-logs/retained-logs.ts';
import type { Welcome } from './session/session-client.ts';
import { ThreadSocket } from './session/thread-socket.ts';
import type { WorkerStore } from './state/worker-store.ts';

/** The worker's clock, randomness and transport. The simulator replaces them. */
export interface WorkerRuntime {
  nowMs(): number;
  /** Returns a number in [0, 1). */
  random(): number;
  readonly timers: Timers;
  readonly dial: DialManager;
  /** Absent in a simulation, where tasks have no traffic. */
  readonly readTcpActivity?: typeof readTcpActivity;
  readonly readTcpListeners?: typeof readTcpListeners;
}

export const processRuntime = (state: () => OwnAddresses): WorkerRuntime => ({
  nowMs: () => Date.now(),
  random: () => Math.random(),
  timers: processTimers,
  dial: (addr, tls, endpoint) => new ThreadSocket(dialAddress(addr, state()), tls, endpoint),
  readTcpActivity,
  readTcpListeners,
});

/** The state that a worker persists across restarts. */
export type WorkerStorage = Pick<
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

/** The worker's interface to peer-to-peer image distribution. */
type WorkerImages = Pick<
  NodeImages,
  'start' | 'stop' | 'connected' | 'disconnected' | 'obtain' | 'reloadIdentity'
>;

export interface WorkerOptions {
  readonly engine: EngineApi;
  readonly networks: Pick<
    NetworkApi,
    'watchPortConflicts' | 'denials' | 'encryption' | 'updateCluster' | 'clearClusterState'
  >;
  readonly store: WorkerStorage;
  readonly leaseGuard: LeaseGuard;
  /** Defaults to the real process. */
  readonly runtime?: WorkerRuntime;
  readonly log: Logger;
  readonly parallelStarts: number;
  readonly describe: () => Promise<NodeDescription>;
  /** Returns the current cluster membership. */
  readonly state: () => MembershipState;
  readonly identity: () => Promise<NodeTls>;
  readonly welcomed: (welcome: Welcome) => void;
  readonly managersChanged: (managers: readonly ManagerAddress[]) => void;
  readonly roleRequested: (role: NodeRole) => void;
  readonly removed: () => void;
  /** Stores the roots of a CA rotation, and renews the certificate if needed. Absent in a simulation. */
  readonly updateTrust?: (caPem: string) => Promise<void>;
  /** Called when the leader has an upgrade order for this node. */
  readonly upgradeRequested?: () => void;
  /** Absent in a simulation: images are pulled from registries and not served to peers. */
  readonly images?: WorkerImages;
  /** Problems of this host, which the worker reports to the leader. */
  readonly conditions?: NodeConditions;
  /** Absent in a simulation: volumes are not reported, transferred or backed up. */
  readonly volumes?: NodeVolumes;
  /** Absent in a simulation. */
  readonly builds?: NodeBuilds;
  /** Absent in a simulation. */
  readonly connectPort?: typeof connectInNamespace;
  /** Absent in a simulation: logs are deleted with their containers. */
  readonly retainedLogs?: RetainedLogs;
  /** Passes the cluster's default log driver to the engine. Absent in a simulation. */
  readonly setClusterLogDriver?: (driver: LogSettings['driver']) => void;
  /** Absent in a simulation. */
  readonly dataPath?: DataPathProbe;
  /** Absent in most simulations. */
  readonly proxy?: Pick<NodeProxy, 'follow' | 'remove' | 'metrics' | 'takeLatency' | 'onReport'> &
    Partial<Pick<NodeProxy, 'followChange'>>;
}

/** A simulation, which supplies a runtime, has no registry credentials. */
export function credentialsSource({
  runtime,
  identity,
  state,
}: WorkerOptions): Pick<ImagePullerOptions, 'getCredentials'> {
  const client = managerClient(state, identity);
  return runtime === undefined
    ? { getCredentials: async (request) => (await client.call('pullCredentials', request)).login }
    : {};
}
