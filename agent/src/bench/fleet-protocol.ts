/* The messages between the benchmark and its child processes. */
import type { ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';

import type { MembershipState, NodeTls } from '../cluster/identity-store.ts';

export interface AgentSpec {
  readonly hostname: string;
  readonly state: MembershipState;
  readonly tls: NodeTls;
  readonly hasNetworkPlanner: boolean;
}

/** A running task, as the managers have it. */
export interface ExpectedTask {
  readonly id: string;
  readonly nodeId: string;
  /** It has a replacement, and its node is down. It keeps its addresses and routes. */
  readonly isLost: boolean;
  readonly exposure: 'none' | 'domain' | 'port';
  readonly addresses: readonly { readonly networkId: string; readonly address: string }[];
}

export interface ExpectedState {
  readonly tasks: readonly ExpectedTask[];
  readonly ingressId: string;
  readonly domains: number;
  readonly proxyNodeIds: readonly string[];
}

/** The totals of some agents. */
export interface AgentTotals {
  /** The agents that have the assignments of a session that began after `sinceMs`. */
  readonly assigned: number;
  /** The running containers with the requested image, and all running ones. */
  readonly current: number;
  readonly running: number;
  /** When an agent last applied a change. */
  readonly changedAtMs: number;
  readonly bytes: number;
  readonly messages: number;
  /** The updates that contained all assignments of a node. */
  readonly completeUpdates: number;
  /** The reloads and file writes of the proxies. */
  readonly proxyWrites: number;
  readonly cpuMs: number;
  /** The longest delay of the event loop that the agents share, since the last call. */
  readonly lagMs: number;
}

export interface AgentCalls {
  start(specs: readonly AgentSpec[]): void;
  /** Powers off these nodes. */
  stop(nodeIds: readonly string[]): Promise<void>;
  totals(request: { readonly image: string; readonly sinceMs: number }): AgentTotals;
  collectGarbage(): void;
  /** Returns the differences between the agents' state and the cluster's. */
  verify(expected: ExpectedState): Promise<string[]>;
}

export interface ManagerSample {
  /** The longest time without a timer since the last sample, as CPU time of the main thread and as wall time. */
  readonly blockCpuMs: number;
  readonly blockWallMs: number;
  /** Like `blockCpuMs`, without the blocks during a full garbage collection. */
  readonly blockOutsideGcMs: number;
  readonly mainCpuMs: number;
  readonly cpuMs: number;
  /** The peak resident memory since the last sample. */
  readonly peakBytes: number;
  readonly heapBytes: number;
}

export interface ManagerCalls {
  sample(): ManagerSample;
}

export interface ProfileCalls {
  startProfile(): Promise<void>;
  saveProfile(path: string): Promise<void>;
}

type Calls<T> = Record<keyof T, (input: never) => unknown>;

export type Remote<T extends Calls<T>> = <Name extends keyof T>(
  name: Name,
  ...input: Parameters<T[Name]>
) => Promise<Awaited<ReturnType<T[Name]>>>;

/** Returns a function that calls into a child process. A call fails if the process exits. */
export function remoteOf<T extends Calls<T>>(child: ChildProcess): Remote<T> {
  const responses = new EventEmitter().on('error', () => undefined);
  let count = 0;
  child.on('message', ({ id, value }: { id: string; value: unknown }) => responses.emit(id, value));
  child.on('exit', (code, signal) =>
    responses.emit('error', new Error(`process ended: ${String(code ?? signal)}`)),
  );
  return async (name, ...[input]) => {
    const id = String((count += 1));
    child.send({ id, name, input }, (error) => error !== null && responses.emit('error', error));
    return (await once(responses, id))[0] as never;
  };
}

/** Serves the calls of the parent process. */
export function serve<T extends Calls<T>>(calls: T): void {
  process.on('message', ({ id, name, input }: { id: string; name: keyof T; input: never }) => {
    void Promise.resolve(calls[name](input)).then((value) => process.send?.({ id, value }));
  });
}
