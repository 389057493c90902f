import type { Logger } from 'pino';

import { processTimers, resolvesWithin } from '@skep/io/timers';
import { backoffMs, errorMessage, type Timers } from '@skep/kernel';
import { PREVIOUS_RELEASE, SESSION_LEVEL, SESSION_LEVEL_MIN } from '@skep/model';
import {
  AssignmentsAssembler,
  CLOSE_RESTART,
  ManagerMessage,
  RPC_TABLE,
  decodeFrame,
  encodeFrame,
  forPreviousLeader,
  isPreviousRelease,
  type AgentMessage,
  type HeartbeatFault,
  type ManagerAddress,
  type RpcSocket,
} from '@skep/wire';

import type { NodeTls } from '../../cluster/identity-store.ts';
import { dialManager, type DialManager } from '../../cluster/manager-client.ts';
import { Heartbeats } from './heartbeats.ts';
import { LeaderSearch, type LeaderConnection, type LeaderSearchOptions } from './leader-search.ts';

/** Timeout from the hello to the welcome, which requires a Raft commit. A leader without quorum never sends it. */
const WELCOME_TIMEOUT_MS = 8_000;
/** The interval until the welcome sets it. */
const FIRST_HEARTBEAT_MS = 500;
const RETRY = { baseMs: 20, maxMs: 1_000 };
/** Backoff for a host that the leader rejects as a clone. */
const CLONE_RETRY_MIN_MS = 1_000;
const CLONE_RETRY_MAX_MS = 15_000;
/** Retry interval while the leader is too old. It is short, so that the leader does not replace this node's tasks. */
const OLD_LEADER_RETRY_MS = 2_000;
/** Timers run before frames are read. If this process was blocked, the response is among those frames. */
const READ_DELAY_MS = 50;
/** Timeout for the close handshake on shutdown. */
const CLOSE_TIMEOUT_MS = 500;
const BUFFERED_BYTES_MAX = 8 * 1024 * 1024;

export type Welcome = Extract<ManagerMessage, { t: 'welcome' }>;
type Hello = Extract<AgentMessage, { t: 'hello' }>;

export interface SessionPorts {
  readonly log: Logger;
  /** Called for each attempt, so that changes take effect. */
  identity(): Promise<NodeTls>;
  managers(): readonly ManagerAddress[];
  /** The last known addresses of the peers. */
  hosts(): readonly string[];
  hello(): Promise<Hello>;
  opened(welcome: Welcome): void;
  /** Called for each message from the leader after the welcome. */
  received(message: ManagerMessage): void;
  closed(): void;
  /** Called instead of `opened` if the leader's session level is not supported. The client keeps retrying. */
  leaderTooOld?(addr: string): void;
  /** Called when the acknowledgement of a heartbeat is overdue. */
  heartbeatLate?(): void;
  /** Called when the leader reports that this node was removed. */
  removed(): void;
  managersChanged(managers: readonly ManagerAddress[]): void;
  /** Returns a number in [0, 1) for retry jitter. */
  random(): number;
  /** Defaults to the process timers. */
  readonly timers?: Timers;
  /** Defaults to a WebSocket. */
  readonly dial?: DialManager;
}

/** Maintains the session with the leader: discovery, heartbeats, and reconnection with backoff. */
export class SessionClient {
  readonly #ports: SessionPorts;
  readonly #timers: Timers;
  readonly #dial: DialManager;
  #socket: RpcSocket | undefined;
  #isRunning = false;
  #isOpen = false;
  /** The session level in the last welcome. */
  #leaderLevel: number = SESSION_LEVEL;
  #leaderHint: string | undefined;
  #search: LeaderSearch | undefined;
  /** The connection to a new leader, which was found while the former session was still open. */
  #successor: LeaderConnection | undefined;
  /** Consecutive rejections as a clone. */
  #cloneRejections = 0;
  /** Only for a socket that does not send the heartbeats itself. */
  #heartbeats: Heartbeats | undefined;
  #cancelFailoverCheck: () => void = () => undefined;
  #wake: (() => void) | undefined;
  #done: Promise<void> = Promise.resolve();

  constructor(ports: SessionPorts) {
    this.#ports = ports;
    this.#timers = ports.timers ?? processTimers;
    this.#dial = ports.dial ?? dialManager;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  start(): void {
    if (!this.#isRunning) {
      this.#isRunning = true;
      this.#done = this.#run();
    }
  }

  /** `isRestart` signals a restart, for which the leader waits longer than for a lost node. */
  async stop({ isRestart = false }: { readonly isRestart?: boolean } = {}): Promise<void> {
    this.#isRunning = false;
    this.#cancelSearch();
    if (isRestart && this.#isOpen) {
      this.#socket?.close(CLOSE_RESTART);
      await resolvesWithin(this.#done, CLOSE_TIMEOUT_MS, this.#timers);
    }
    this.#socket?.terminate();
    this.#wake?.();
    await this.#done;
  }

  /** Closes the connection and reconnects immediately with the current identity. */
  reconnect(): void {
    this.#cancelSearch();
    this.#socket?.close();
  }

  /** Like {@link reconnect}, for a connection that can no longer deliver a close frame. */
  drop(): void {
    this.#cancelSearch();
    this.#socket?.terminate();
  }

  /** Returns false if there is no session or the send buffer is over its limit. */
  send(message: AgentMessage): boolean {
    const socket = this.#socket;
    if (!this.#isOpen || socket === undefined) {
      return false;
    }
    socket.send(encodeFrame(isPreviousRelease(this.#leaderLevel) ? forPreviousLeader(message) : message));
    return socket.bufferedAmount < BUFFERED_BYTES_MAX;
  }

  async #run(): Promise<void> {
    let failures = 0;
    while (this.#isRunning) {
      const connection = this.#successor ?? (await this.#findLeader({ expected: this.#expectedLeader() }));
      this.#successor = undefined;
      this.#leaderHint = undefined;
      const rejections = this.#cloneRejections;
      const wasOpen = connection !== undefined && (await this.#attempt(connection));
      if (this.#cloneRejections > rejections) {
        await this.#pause(backoffMs(rejections, { baseMs: CLONE_RETRY_MIN_MS, maxMs: CLONE_RETRY_MAX_MS }));
      } else if (this.#leaderLevel < SESSION_LEVEL_MIN) {
        await this.#pause(OLD_LEADER_RETRY_MS);
      }
      failures = wasOpen ? 0 : failures + 1;
      await this.#pause(backoffMs(failures, RETRY, () => this.#ports.random()));
    }
  }

  #expectedLeader(): string | undefined {
    const managers = this.#ports.managers();
    return this.#leaderHint ?? (managers.length === 1 ? managers[0]?.addr : undefined);
  }

  async #findLeader(options: LeaderSearchOptions): Promise<LeaderConnection | undefined> {
    const ports = this.#ports;
    this.#search = new LeaderSearch(
      {
        log: ports.log,
        timers: this.#timers,
        connect: async (addr) => this.#dial(addr, await ports.identity(), RPC_TABLE.session.endpoint),
        managers: () => ports.managers(),
        hosts: () => ports.hosts(),
        managersReported: (managers) => this.#learnManagers(managers),
        random: () => ports.random(),
      },
      options,
    );
    const connection = await this.#search.result;
    this.#search = undefined;
    return connection;
  }

  #cancelSearch(): void {
    this.#search?.cancel();
    this.#successor?.socket.terminate();
    this.#successor = undefined;
  }

  /** Ignores the empty list of a manager that has just started. Without addresses, the client could never reconnect. */
  #learnManagers(managers: readonly ManagerAddress[]): void {
    if (managers.length > 0) {
      this.#ports.managersChanged(managers);
    }
  }

  #pause(durationMs: number): Promise<void> {
    if (!this.#isRunning) {
      return Promise.resolve();
    }
    return new Promise((resolve) => {
      const cancel = this.#timers.after(durationMs, resolve);
      this.#wake = () => {
        cancel();
        resolve();
      };
    });
  }

  /** Resolves when the connection closes, with true if a session was established. */
  async #attempt({ addr, socket, closed }: LeaderConnection): Promise<boolean> {
    this.#socket = socket;
    let stopWaiting = this.#timers.after(WELCOME_TIMEOUT_MS, () => {
      stopWaiting = this.#timers.after(READ_DELAY_MS, () => socket.terminate());
    });
    const assembler = new AssignmentsAssembler();
    let isRejected = false;
    socket.on('message', (data: Uint8Array) => {
      const message = isRejected ? undefined : this.#decode(socket, data, assembler);
      if (message?.t === 'welcome' && !this.#isOpen) {
        isRejected = !this.#acceptLevel(addr, message);
        if (isRejected) {
          // The welcome timeout stays, in case the leader never completes the close handshake.
          socket.close(CLOSE_RESTART);
        } else {
          stopWaiting();
          this.#opened(socket, addr, message);
        }
      } else if (message !== undefined) {
        this.#receive(message);
      }
    });
    void this.#sendHello(socket);
    await closed;
    const wasOpen = this.#isOpen;
    stopWaiting();
    this.#heartbeats?.stop();
    this.#heartbeats = undefined;
    this.#cancelFailoverCheck();
    this.#search?.cancel();
    if (wasOpen) {
      this.#isOpen = false;
      this.#ports.log.info({ addr }, 'manager session closed');
      this.#ports.closed();
    }
    return wasOpen;
  }

  async #sendHello(socket: RpcSocket): Promise<void> {
    try {
      const hello = await this.#ports.hello();
      if (this.#isRunning) {
        socket.send(encodeFrame(hello));
        // The leader expects heartbeats from the welcome on, which a blocked process would read too late.
        socket.keepAlive?.(FIRST_HEARTBEAT_MS);
        return;
      }
    } catch (error) {
      this.#ports.log.error({ err: errorMessage(error) }, 'failed to prepare a manager session');
    }
    socket.terminate();
  }

  #decode(socket: RpcSocket, data: Uint8Array, assembler: AssignmentsAssembler): ManagerMessage | undefined {
    try {
      const message = decodeFrame(ManagerMessage, data);
      return message.t === 'assignmentsPart' ? (assembler.add(message) ?? message) : message;
    } catch (error) {
      this.#ports.log.error({ err: errorMessage(error) }, 'rejected an invalid frame from the manager');
      socket.terminate();
      return undefined;
    }
  }

  /** Records the leader's session level, and returns whether it is supported. */
  #acceptLevel(addr: string, { level = 0 }: Welcome): boolean {
    const isKnown = level === this.#leaderLevel;
    this.#leaderLevel = level;
    if (level >= SESSION_LEVEL_MIN) {
      return true;
    }
    if (!isKnown) {
      this.#ports.log.error(
        { addr, sessionLevel: level },
        `the leader runs a version before ${PREVIOUS_RELEASE}, which this node does not support; its containers keep running. ` +
          'Stop Skep on all managers, upgrade them, and start them again',
      );
    }
    this.#ports.leaderTooOld?.(addr);
    return false;
  }

  #opened(socket: RpcSocket, addr: string, welcome: Welcome): void {
    const intervalMs = welcome.heartbeatMs;
    const report = (fault: HeartbeatFault): void => this.#onHeartbeatFault(socket, addr, fault);
    this.#isOpen = true;
    this.#cloneRejections = 0;
    this.#ports.log.info({ addr, sessionId: welcome.sessionId }, 'manager session opened');
    socket.keepAlive?.(intervalMs, report);
    this.#learnManagers(welcome.managers);
    this.#ports.opened(welcome);
    if (socket.keepAlive === undefined) {
      const send = (): boolean => {
        this.send({ t: 'heartbeat' });
        return true;
      };
      this.#heartbeats = new Heartbeats({ timers: this.#timers, intervalMs, send, report });
    }
  }

  #onHeartbeatFault(socket: RpcSocket, addr: string, fault: HeartbeatFault): void {
    if (fault === 'silent') {
      this.#ports.log.warn({ addr }, 'manager is not responding to heartbeats');
      socket.terminate();
      return;
    }
    this.#ports.heartbeatLate?.();
    this.#cancelFailoverCheck();
    this.#cancelFailoverCheck = this.#timers.after(
      READ_DELAY_MS,
      () => void this.#checkFailover(socket, addr),
    );
  }

  /**
   * Polls the other managers while the leader is unresponsive. They detect a dead host long before this connection
   * times out. The session stays open as long as they report the same leader.
   */
  async #checkFailover(socket: RpcSocket, addr: string): Promise<void> {
    if (this.#search !== undefined || this.#successor !== undefined || !this.#isRunning) {
      return;
    }
    this.#successor = await this.#findLeader({ excluded: addr });
    if (this.#successor !== undefined) {
      const leaderAddr = this.#successor.addr;
      this.#ports.log.info(
        { addr, leaderAddr },
        'the leader stopped responding; switching to the new leader',
      );
      socket.terminate();
    }
  }

  #receive(message: ManagerMessage): void {
    this.#heartbeats?.received();
    this.#cancelFailoverCheck();
    this.#search?.cancel();
    switch (message.t) {
      case 'heartbeatAck':
      case 'assignmentsPart':
      case 'leader':
        return;
      case 'notLeader':
        this.#leaderHint = message.leaderAddr;
        this.#learnManagers(message.managers);
        this.#socket?.close();
        return;
      case 'managers':
        this.#learnManagers(message.managers);
        return;
      case 'cloned':
        this.#cloneRejections += 1;
        this.#ports.received(message);
        this.#socket?.close();
        return;
      case 'removed':
        this.#ports.removed();
        return;
      default:
        this.#ports.received(message);
    }
  }
}
