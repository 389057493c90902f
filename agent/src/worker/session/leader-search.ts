import type { Logger } from 'pino';

import { backoffMs, errorMessage, every, formatHostPort, parseHostPort, type Timers } from '@skep/kernel';
import {
  RPC_TABLE,
  decodeFrame,
  encodeFrame,
  type AgentMessage,
  type ManagerAddress,
  type RpcResponse,
  type RpcSocket,
} from '@skep/wire';

const TICK_MS = 100;
const RETRY = { baseMs: 50, maxMs: 1_000 };
/** The interval of the queries is this share of the time that the search has taken, within the limits of a retry. */
const QUERY_INTERVAL_SHARE = 0.1;
/** A follower counts new connections as recent contacts, and a new connection has the current certificate. */
const CONNECTION_AGE_MAX_MS = 15_000;
/** The expected leader has this long to accept the connection before the search includes the other managers. */
const HEAD_START_MS = 500;
/** After this long without a reported leader, the search includes other peers. Each interval selects new ones. */
const FALLBACK_AFTER_MS = 3_000;
const FALLBACK_INTERVAL_MS = 1_000;
/** Maximum number of peers to query at once. */
const HOSTS_MAX = 8;
const MANAGER_PORT = 2377;

export interface LeaderSearchPorts {
  readonly log: Logger;
  readonly timers: Timers;
  /** Starts to connect to a session endpoint. The socket closes if it cannot be opened in time. */
  connect(addr: string): Promise<RpcSocket>;
  managers(): readonly ManagerAddress[];
  /** The last known addresses of the peers. */
  hosts(): readonly string[];
  managersReported(managers: readonly ManagerAddress[]): void;
  /** Returns a number in [0, 1). */
  random(): number;
}

export interface LeaderSearchOptions {
  /** The probable leader. */
  readonly expected?: string | undefined;
  /** The leader of the current session. The search then looks only for its successor. */
  readonly excluded?: string;
}

/** An open connection to the reported leader. The response to a query may still arrive on it. */
export interface LeaderConnection {
  readonly addr: string;
  readonly socket: RpcSocket;
  readonly closed: Promise<void>;
}

/** The connection to one address. Times count from the start of the search. */
interface Probe {
  state: 'closed' | 'connecting' | 'idle' | 'querying';
  /** When the current state ends with a new connection, a query or a timeout. */
  dueAtMs: number;
  expiresAtMs: number;
  failures: number;
  connection?: LeaderConnection | undefined;
}

/**
 * Returns peer addresses to try if all known managers were replaced while this node was offline. Assumes the same
 * manager port. `random` in [0, 1) rotates the list, so that retries eventually cover all peers.
 */
function fallbackAddresses(
  managers: readonly ManagerAddress[],
  hosts: readonly string[],
  random: number,
): string[] {
  const [parsed] = managers.map(({ addr }) => parseHostPort(addr));
  const port = parsed?.ok === true ? (parsed.value.port ?? MANAGER_PORT) : MANAGER_PORT;
  const first = Math.floor(random * hosts.length);
  const rotated = [...hosts.slice(first), ...hosts.slice(0, first)];
  return rotated.slice(0, HOSTS_MAX).map((host) => formatHostPort(host, port));
}

/**
 * Queries all managers in parallel until one reports a leader that accepts a connection. It keeps one connection to each
 * manager, and the one to the leader becomes the session. After a failover, all nodes search at once, and a TLS
 * handshake for each query would saturate the managers.
 */
export class LeaderSearch {
  /** Resolves with undefined if the search is cancelled. */
  readonly result: Promise<LeaderConnection | undefined>;
  readonly #ports: LeaderSearchPorts;
  readonly #options: LeaderSearchOptions;
  readonly #probes = new Map<string, Probe>();
  /** The leader that each manager has reported last. */
  readonly #reports = new Map<string, string>();
  readonly #resolve: (connection: LeaderConnection | undefined) => void;
  readonly #stopTicks: () => void;
  #elapsedMs = 0;
  #isDone = false;

  constructor(ports: LeaderSearchPorts, options: LeaderSearchOptions = {}) {
    const { promise, resolve } = Promise.withResolvers<LeaderConnection | undefined>();
    this.#ports = ports;
    this.#options = options;
    this.result = promise;
    this.#resolve = resolve;
    this.#stopTicks = every(ports.timers, TICK_MS, () => {
      this.#elapsedMs += TICK_MS;
      this.#tick();
    });
    this.#tick();
  }

  cancel(): void {
    this.#finish(undefined);
  }

  #tick(): void {
    const candidates = this.#candidates();
    for (const [addr, probe] of this.#probes) {
      const isDue = this.#elapsedMs >= probe.dueAtMs;
      if (probe.state === 'closed' && !candidates.includes(addr)) {
        this.#probes.delete(addr);
      } else if (isDue && probe.state === 'idle' && this.#elapsedMs < probe.expiresAtMs) {
        this.#query(probe);
      } else if (isDue && probe.state !== 'closed') {
        this.#ports.log.debug({ addr }, 'closing a connection of the leader search');
        probe.connection?.socket.terminate();
      }
    }
    const hasPendingPeers = [...this.#probes].some(
      ([addr, { state }]) => state === 'connecting' && !candidates.includes(addr),
    );
    [...candidates, ...(hasPendingPeers ? [] : this.#peers())].forEach((addr) => void this.#connect(addr));
  }

  #candidates(): string[] {
    const { expected } = this.#options;
    const first = expected === undefined ? [] : [expected];
    const hasFailed = first.some((addr) => (this.#probes.get(addr)?.failures ?? 0) > 0);
    if (expected !== undefined && !hasFailed && this.#elapsedMs < HEAD_START_MS) {
      return first;
    }
    return [...first, ...this.#reports.values(), ...this.#ports.managers().map(({ addr }) => addr)];
  }

  #peers(): string[] {
    const ports = this.#ports;
    const isDue = this.#elapsedMs >= FALLBACK_AFTER_MS && this.#elapsedMs % FALLBACK_INTERVAL_MS === 0;
    return isDue && this.#options.excluded === undefined && this.#reports.size === 0
      ? fallbackAddresses(ports.managers(), ports.hosts(), ports.random())
      : [];
  }

  async #connect(addr: string): Promise<void> {
    const probe = this.#probes.get(addr) ?? { state: 'closed', dueAtMs: 0, expiresAtMs: 0, failures: 0 };
    if (addr === this.#options.excluded || probe.state !== 'closed' || this.#elapsedMs < probe.dueAtMs) {
      return;
    }
    this.#probes.set(addr, probe);
    probe.state = 'connecting';
    probe.dueAtMs = this.#elapsedMs + CONNECTION_AGE_MAX_MS;
    probe.expiresAtMs = this.#elapsedMs + (CONNECTION_AGE_MAX_MS * (1 + this.#ports.random())) / 2;
    try {
      this.#attach(addr, probe, await this.#ports.connect(addr));
    } catch (error) {
      this.#ports.log.error({ err: errorMessage(error) }, 'failed to prepare a connection to a manager');
      this.#closed(addr, probe);
    }
  }

  #attach(addr: string, probe: Probe, socket: RpcSocket): void {
    socket.on('error', (error) => {
      this.#ports.log.debug({ addr, err: errorMessage(error) }, 'failed to connect to a manager');
    });
    if (this.#isDone) {
      socket.terminate();
      return;
    }
    const closed = new Promise<void>((resolve) => socket.on('close', resolve));
    probe.connection = { addr, socket, closed };
    socket.on('close', () => this.#closed(addr, probe));
    socket.on('message', (frame) => this.#received(addr, probe, frame));
    socket.on('open', () => {
      if (addr === this.#options.expected || [...this.#reports.values()].includes(addr)) {
        this.#finish(probe.connection);
      } else {
        this.#query(probe);
      }
    });
  }

  #query(probe: Probe): void {
    probe.state = 'querying';
    probe.dueAtMs = this.#elapsedMs + RPC_TABLE.findLeader.timeoutMs;
    probe.connection?.socket.send(encodeFrame({ t: 'whoLeads' } satisfies AgentMessage));
  }

  #received(addr: string, probe: Probe, frame: Uint8Array): void {
    const response = this.#isDone ? undefined : this.#decode(addr, frame);
    if (response === undefined) {
      return;
    }
    const { leaderAddr, managers } = response;
    probe.state = 'idle';
    probe.failures = 0;
    probe.dueAtMs = this.#elapsedMs + Math.min(RETRY.maxMs, this.#elapsedMs * QUERY_INTERVAL_SHARE);
    this.#ports.managersReported(managers);
    if (leaderAddr === undefined) {
      this.#reports.delete(addr);
      return;
    }
    this.#reports.set(addr, leaderAddr);
    const leader = this.#probes.get(leaderAddr);
    if (leader?.state === 'idle' || leader?.state === 'querying') {
      this.#finish(leader.connection);
    } else {
      void this.#connect(leaderAddr);
    }
  }

  /** The query of an invalid response times out. */
  #decode(addr: string, frame: Uint8Array): RpcResponse<'findLeader'> | undefined {
    try {
      return decodeFrame(RPC_TABLE.findLeader.response, frame);
    } catch (error) {
      this.#ports.log.error({ addr, err: errorMessage(error) }, 'rejected an invalid frame from a manager');
      return undefined;
    }
  }

  #closed(addr: string, probe: Probe): void {
    this.#reports.delete(addr);
    probe.state = 'closed';
    probe.connection = undefined;
    probe.dueAtMs = this.#elapsedMs + backoffMs(probe.failures, RETRY, () => this.#ports.random());
    probe.failures += 1;
  }

  #finish(found: LeaderConnection | undefined): void {
    if (this.#isDone) {
      return;
    }
    this.#isDone = true;
    this.#stopTicks();
    for (const { connection } of this.#probes.values()) {
      if (connection !== found) {
        connection?.socket.terminate();
      }
    }
    this.#resolve(found);
  }
}
