import { EventEmitter } from 'node:events';

import { pino } from 'pino';

import { processTimers } from '@skep/io/timers';
import { RpcClient, type RpcClientPorts, type RpcSocket } from '@skep/wire';

import type { Channel } from '../channel.ts';
import { CloseSignal } from '../close-signal.ts';
import { notLeader } from '../leader-errors.ts';
import { serveRpc, type RpcHandlers, type RpcServerPorts } from '../rpc-server.ts';

/** Server ports of a manager that follows the leader at `leaderAddr`. */
export function following(leaderAddr?: string): Pick<RpcServerPorts, 'assertLeader'> {
  return {
    assertLeader: () => {
      throw notLeader(leaderAddr);
    },
  };
}

/** An RPC server and its clients, connected in memory. Every address reaches this server. */
export class RpcLoopback {
  /** The frames of both directions, in order. */
  readonly frames: Uint8Array[] = [];
  /** The code and reason of each connection that has closed. */
  readonly closes: string[] = [];
  readonly channels: Channel[] = [];
  readonly #paths = new Map<string, (channel: Channel) => void>();

  constructor(handlers: Partial<RpcHandlers>, ports: Partial<RpcServerPorts> = {}) {
    serveRpc({ on: (path, accept) => this.#paths.set(path, accept) }, handlers, {
      log: pino({ level: 'silent' }),
      timers: processTimers,
      assertLeader: () => undefined,
      isClone: () => false,
      isManager: () => true,
      ...ports,
    });
  }

  client(nodeId = 'n1', ports: Partial<RpcClientPorts> = {}): RpcClient {
    return new RpcClient({
      timers: processTimers,
      managers: () => ['m1'],
      dialer: () => (_addr, endpoint) => this.dial(endpoint.path, nodeId),
      ...ports,
    });
  }

  dial(path: string, nodeId = 'n1', query: Channel['query'] = {}): RpcSocket {
    const events = new EventEmitter();
    const closed = new CloseSignal();
    const deliver = (event: string, frame: Uint8Array): boolean => {
      if (!closed.isFired) {
        this.frames.push(frame);
        queueMicrotask(() => events.emit(event, frame));
      }
      return true;
    };
    const close = (code = 1000, reason = ''): void => closed.fire(code, reason);
    closed.add((code, reason) => {
      this.closes.push(`${String(code)} ${reason}`.trim());
      queueMicrotask(() => events.emit('close'));
    });
    const channel: Channel = {
      id: this.channels.length + 1,
      path,
      query,
      peer: { nodeId, role: 'manager', clusterId: 'c1', certificatePem: '' },
      remoteAddress: '10.0.0.9',
      get isOpen() {
        return !closed.isFired;
      },
      send: (frame) => deliver('message', frame),
      onFrame: (callback) => events.on('request', callback),
      onClose: (callback) => closed.add(callback),
      onDrain: () => undefined,
      pause: () => undefined,
      resume: () => undefined,
      close,
    };
    this.channels.push(channel);
    const accept = this.#paths.get(path);
    queueMicrotask(() => {
      accept?.(channel);
      events.emit(accept === undefined ? 'unexpected-response' : 'open', undefined, { statusCode: 404 });
    });
    return {
      bufferedAmount: 0,
      send: (frame) => deliver('request', frame),
      close,
      terminate: () => close(1006),
      on: (event: string, listener: (...args: never[]) => void) =>
        events.on(event, listener as (...args: unknown[]) => void),
    };
  }
}
