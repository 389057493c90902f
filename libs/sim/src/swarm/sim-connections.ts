import { EventEmitter } from 'node:events';

import type { Channel } from '@skep/controlplane/parts';
import type { Prng } from '@skep/kernel';
import type { NodeRole } from '@skep/model';
import type { RpcSocket } from '@skep/wire';

import type { EventQueue } from '../core/event-queue.ts';
import type { SimProcess } from '../core/sim-process.ts';
import { drawLatencyMs } from '../raft/sim-network.ts';

const CONNECT_TIMEOUT_MS = 3_000;
const RETRANSMIT_MS = 200;

/** One end of a connection: an incarnation of a process on a host. */
export interface Endpoint {
  readonly host: number;
  readonly process: SimProcess;
  readonly life: number;
}

export interface ConnectionPorts {
  readonly queue: EventQueue;
  readonly random: Prng;
  readonly latencyMs: readonly [number, number];
  isCut(from: number, to: number): boolean;
  /** Records a frame in the trace. */
  trace(from: number, to: number, bytes: number): void;
}

/**
 * One direction of a TCP-like connection. Frames are delayed, never reordered, and retransmitted after a partition
 * heals.
 */
class Pipe {
  readonly #ports: ConnectionPorts;
  readonly #from: Endpoint;
  readonly #to: Endpoint;
  readonly #deliver: (frame: Uint8Array | undefined) => void;
  readonly #onReset: () => void;
  /** Frames in flight. An undefined frame closes the connection. */
  #inFlight: { readonly atMs: number; readonly frame: Uint8Array | undefined }[] = [];
  #isDelivering = false;
  isClosed = false;

  constructor(
    ports: ConnectionPorts,
    ends: { readonly from: Endpoint; readonly to: Endpoint },
    deliver: (frame: Uint8Array | undefined) => void,
    onReset: () => void,
  ) {
    this.#ports = ports;
    this.#from = ends.from;
    this.#to = ends.to;
    this.#deliver = deliver;
    this.#onReset = onReset;
  }

  send(frame: Uint8Array | undefined): void {
    const atMs = this.#ports.queue.nowMs + drawLatencyMs(this.#ports.random, this.#ports.latencyMs);
    this.#inFlight.push({ atMs: Math.max(atMs, this.#inFlight.at(-1)?.atMs ?? 0), frame });
    this.#deliverNext();
  }

  /** Discards the frames in flight. */
  drop(): void {
    this.#inFlight = [];
    this.isClosed = true;
  }

  #deliverNext(): void {
    const next = this.#inFlight[0];
    if (this.#isDelivering || next === undefined) {
      return;
    }
    this.#isDelivering = true;
    const { queue } = this.#ports;
    const isCut = this.#ports.isCut(this.#from.host, this.#to.host);
    queue.after(Math.max(0, next.atMs - queue.nowMs) + (isCut ? RETRANSMIT_MS : 0), () => {
      this.#isDelivering = false;
      if (this.#inFlight[0] === next && !this.#ports.isCut(this.#from.host, this.#to.host)) {
        this.#inFlight.shift();
        this.#arrive(next.frame);
      }
      this.#deliverNext();
    });
  }

  #arrive(frame: Uint8Array | undefined): void {
    const { process, life } = this.#to;
    if (process.life === life && process.isUp) {
      this.#ports.trace(this.#from.host, this.#to.host, frame?.byteLength ?? 0);
      process.whenAwake(() => {
        this.#deliver(frame);
      }, life);
    } else if (process.isUp) {
      // The process has restarted and does not know this connection, so it is reset.
      this.#from.process.whenAwake(this.#onReset, this.#from.life);
    }
  }
}

/** The agent's end. */
class AgentEnd extends EventEmitter implements RpcSocket {
  readonly bufferedAmount = 0;
  pipe: Pipe | undefined;
  #isOpen = false;
  #isClosed = false;

  opened(): void {
    if (!this.#isClosed) {
      this.#isOpen = true;
      this.emit('open');
    }
  }

  received(frame: Uint8Array | undefined): void {
    if (frame === undefined) {
      this.finish();
    } else if (!this.#isClosed) {
      this.emit('message', Buffer.from(frame));
    }
  }

  send(frame: Uint8Array): void {
    if (this.#isOpen && !this.#isClosed) {
      this.pipe?.send(frame);
    }
  }

  close(): void {
    this.pipe?.send(undefined);
    this.finish();
  }

  terminate(): void {
    this.close();
  }

  finish(error?: Error): void {
    if (!this.#isClosed) {
      this.#isClosed = true;
      if (error !== undefined) {
        this.emit('error', error);
      }
      this.emit('close');
    }
  }
}

/** The manager's end, as the dispatcher sees it. */
class ManagerEnd implements Channel {
  readonly id: number;
  readonly path = '/session';
  readonly query = {};
  readonly peer: Channel['peer'];
  readonly remoteAddress: string;
  isOpen = true;
  pipe: Pipe | undefined;
  #onFrame: ((frame: Uint8Array) => void) | undefined;
  #onClose: ((code: number, reason: string) => void) | undefined;
  #buffered: Uint8Array[] = [];

  constructor(
    id: number,
    { nodeId, address, role }: { readonly nodeId: string; readonly address: string; readonly role: NodeRole },
  ) {
    this.id = id;
    this.remoteAddress = address;
    this.peer = { nodeId, role, clusterId: 'cluster', certificatePem: '' };
  }

  send(frame: Uint8Array): boolean {
    if (!this.isOpen) {
      return false;
    }
    this.pipe?.send(frame);
    return true;
  }

  onDrain(): void {
    // There is no backpressure.
  }

  onFrame(callback: (frame: Uint8Array) => void): void {
    this.#onFrame = callback;
    this.#buffered.splice(0).forEach(callback);
  }

  pause(): void {
    // There is no flow control.
  }

  resume(): void {
    // See pause.
  }

  close(_code?: number, reason = ''): void {
    if (this.isOpen) {
      this.pipe?.send(undefined);
      this.finish(reason);
    }
  }

  onClose(callback: (code: number, reason: string) => void): void {
    this.#onClose = callback;
  }

  received(frame: Uint8Array | undefined): void {
    if (frame === undefined) {
      this.finish('closed');
    } else if (this.#onFrame === undefined) {
      this.#buffered.push(frame);
    } else if (this.isOpen) {
      this.#onFrame(frame);
    }
  }

  finish(reason: string): void {
    if (this.isOpen) {
      this.isOpen = false;
      this.#onClose?.(1000, reason);
    }
  }
}

export interface DialOptions {
  readonly agent: Endpoint & { readonly nodeId: string; readonly address: string; readonly role: NodeRole };
  readonly manager: { readonly host: number; readonly process: SimProcess; accept(channel: Channel): void };
  /** Alters the frames that the agent receives, for planted bugs. */
  readonly toAgent: (frame: Uint8Array) => Uint8Array;
  /** Alters the frames that the manager receives. Returns undefined to drop one. */
  readonly toManager: (frame: Uint8Array, respond: (frame: Uint8Array) => void) => Uint8Array | undefined;
}

/** Simulated connections from agents to managers, with latency, partitions, crashes and half-open connections. */
export class SimConnections {
  readonly #ports: ConnectionPorts;
  #count = 0;
  /** For each process, callbacks that close its connections, as the kernel does when a process dies. */
  readonly #open = new Map<SimProcess, Set<() => void>>();

  constructor(ports: ConnectionPorts) {
    this.#ports = ports;
  }

  get count(): number {
    return this.#count;
  }

  dial(options: DialOptions): RpcSocket {
    const { queue, random, latencyMs } = this.#ports;
    const { agent, manager } = options;
    const socket = new AgentEnd();
    const fail = (afterMs: number, message: string): void => {
      queue.after(afterMs, () => {
        agent.process.whenAwake(() => socket.finish(new Error(message)), agent.life);
      });
    };
    const delayMs = drawLatencyMs(random, latencyMs);
    queue.after(delayMs, () => {
      const isCut =
        this.#ports.isCut(agent.host, manager.host) || this.#ports.isCut(manager.host, agent.host);
      if (isCut || manager.process.isPaused) {
        fail(CONNECT_TIMEOUT_MS, 'timed out');
      } else if (!manager.process.isUp) {
        fail(delayMs, 'connection refused');
      } else {
        this.#connect(options, socket);
      }
    });
    return socket;
  }

  #connect({ agent, manager, toAgent, toManager }: DialOptions, socket: AgentEnd): void {
    this.#count += 1;
    const managerEnd: Endpoint = { host: manager.host, process: manager.process, life: manager.process.life };
    const channel = new ManagerEnd(this.#count, agent);
    const receive = (frame: Uint8Array | undefined): void => {
      socket.received(frame === undefined ? undefined : toAgent(frame));
    };
    channel.pipe = new Pipe(this.#ports, { from: managerEnd, to: agent }, receive, () =>
      channel.finish('reset'),
    );
    socket.pipe = new Pipe(
      this.#ports,
      { from: agent, to: managerEnd },
      (frame) => {
        const received = frame === undefined ? frame : toManager(frame, (respond) => channel.send(respond));
        if (frame === undefined || received !== undefined) {
          channel.received(received);
        }
      },
      () => socket.finish(),
    );
    this.#onProcessDeath(agent.process, () => socket.pipe?.send(undefined));
    this.#onProcessDeath(manager.process, () => channel.pipe?.send(undefined));
    manager.accept(channel);
    agent.process.post(this.#ports.latencyMs[0], () => socket.opened());
  }

  #onProcessDeath(process: SimProcess, end: () => void): void {
    const ends = this.#open.get(process) ?? new Set();
    ends.add(end);
    this.#open.set(process, ends);
  }

  /** Handles the death of a process. If its host is still up, its connections close. Otherwise they stay half-open. */
  died(process: SimProcess, isHostAlive: boolean): void {
    const ends = this.#open.get(process);
    this.#open.delete(process);
    if (isHostAlive) {
      ends?.forEach((end) => end());
    }
  }
}
