import type { Logger } from 'pino';
import { z } from 'zod';

import { errorMessage, present, type Timers } from '@skep/kernel';
import {
  RPC_TABLE,
  decodeFrame,
  encodeFrame,
  toWireError,
  type RpcCall,
  type RpcCallName,
  type RpcEndpoint,
  type RpcRequest,
  type RpcResponse,
  type RpcStream,
  type RpcStreamName,
} from '@skep/wire';

import { CLOSE_NORMAL, CLOSE_OVERLOADED, CLOSE_POLICY, type Channel, type ChannelServer } from './channel.ts';

/** The authenticated caller. `nodeId` is empty without a client certificate. */
export interface RpcContext {
  readonly nodeId: string;
  readonly channel: Pick<Channel, 'id' | 'peer' | 'query' | 'remoteAddress' | 'isOpen' | 'onClose'>;
}

/** The caller receives whatever a call's handler throws. A stream's handler takes over the channel. */
export type RpcHandlers = {
  readonly [N in RpcCallName]: (
    request: RpcRequest<N>,
    context: RpcContext,
  ) => RpcResponse<N> | Promise<RpcResponse<N>>;
} & { readonly [N in RpcStreamName]: (channel: Channel) => void };

export interface CallServerPorts {
  readonly log: Logger;
  readonly timers: Timers;
  /** @throws SwarmError `not_leader`. */
  assertLeader(): void;
}

export interface RpcServerPorts extends CallServerPorts {
  isClone(channel: Channel): boolean;
  /** Whether the store gives a node the manager role. A certificate outlives a demotion. */
  isManager(nodeId: string): boolean;
}

interface CallRoute extends RpcCall {
  readonly handler: (request: unknown, context: RpcContext) => unknown;
}

interface StreamRoute extends RpcStream {
  readonly handler: (channel: Channel) => void;
}

function routesOf(handlers: Partial<RpcHandlers>): (CallRoute | StreamRoute)[] {
  return Object.entries(RPC_TABLE).flatMap(([name, entry]) => {
    const handler: unknown = handlers[name as keyof RpcHandlers];
    return handler === undefined ? [] : ({ ...entry, handler } as unknown as CallRoute | StreamRoute);
  });
}

/** Serves every endpoint that has a handler. `ManagerServer` has already checked the certificate and its role. */
export function serveRpc(
  channels: ChannelServer,
  handlers: Partial<RpcHandlers>,
  ports: RpcServerPorts,
): void {
  const routes = routesOf(handlers);
  for (const endpoint of new Set(routes.map((route) => route.endpoint))) {
    const streams = routes.filter(
      (route): route is StreamRoute => route.endpoint === endpoint && !('request' in route),
    );
    const calls = streams.length === 0 ? new CallServer(endpoint, handlers, ports) : undefined;
    channels.on(endpoint.path, (channel) => {
      const { peer, query } = channel;
      if (endpoint.rejectsClones && ports.isClone(channel)) {
        channel.close(CLOSE_POLICY, 'this host is a clone of another node');
      } else if (
        !endpoint.roles.includes('worker') &&
        !(peer?.role === 'manager' && ports.isManager(peer.nodeId))
      ) {
        channel.close(CLOSE_POLICY, 'only managers may use this endpoint');
      } else if (calls === undefined) {
        (streams.find(({ kind }) => kind === query['kind']) ?? streams[0])?.handler(channel);
      } else {
        calls.accept(channel);
      }
    });
  }
}

/** Serves the calls of one endpoint: enforces its limits, validates each request, and encodes the result or the error. */
export class CallServer {
  readonly #endpoint: RpcEndpoint;
  readonly #ports: CallServerPorts;
  readonly #routes: ReadonlyMap<unknown, CallRoute>;
  readonly #request: z.ZodType<Record<string, unknown>>;
  readonly #connectionsByNode = new Map<string, number>();

  constructor(endpoint: RpcEndpoint, handlers: Partial<RpcHandlers>, ports: CallServerPorts) {
    const { tag } = endpoint;
    const routes = routesOf(handlers).filter((route): route is CallRoute => route.endpoint === endpoint);
    const [first, ...others] = routes.map(({ request }) => request);
    this.#endpoint = endpoint;
    this.#ports = ports;
    this.#routes = new Map(routes.map((route) => [(route.request.shape[tag] as z.ZodLiteral).value, route]));
    this.#request = z.discriminatedUnion(tag, [present(first, 'a handler for the endpoint'), ...others]);
  }

  accept(channel: Channel): void {
    const { requestsMax } = this.#endpoint;
    const context = { nodeId: channel.peer?.nodeId ?? '', channel };
    if (!this.#admit(context.nodeId, channel)) {
      return;
    }
    let requests = 0;
    let isBusy = false;
    let cancelIdle = this.#closeWhenIdle(channel);
    channel.onClose(() => cancelIdle());
    channel.onFrame((frame) => {
      cancelIdle();
      requests += 1;
      if (isBusy || requests > requestsMax) {
        channel.close(
          CLOSE_POLICY,
          isBusy ? 'only one request at a time is allowed' : 'too many requests; reconnect',
        );
        return;
      }
      isBusy = true;
      void this.#respond(frame, context).then((response) => {
        isBusy = false;
        channel.send(response);
        if (requestsMax === 1) {
          channel.close();
        } else if (channel.isOpen) {
          cancelIdle = this.#closeWhenIdle(channel);
        }
      });
    });
  }

  #admit(nodeId: string, channel: Channel): boolean {
    const limit = this.#endpoint.connectionsPerNode;
    if (limit === undefined) {
      return true;
    }
    const open = (): number => this.#connectionsByNode.get(nodeId) ?? 0;
    if (open() >= limit.max) {
      channel.close(CLOSE_OVERLOADED, limit.reason);
      return false;
    }
    this.#connectionsByNode.set(nodeId, open() + 1);
    channel.onClose(() => {
      this.#connectionsByNode.set(nodeId, open() - 1);
      if (open() === 0) {
        this.#connectionsByNode.delete(nodeId);
      }
    });
    return true;
  }

  #closeWhenIdle(channel: Channel): () => void {
    const { idleTimeoutMs, requestsMax } = this.#endpoint;
    if (idleTimeoutMs === undefined) {
      return () => undefined;
    }
    return this.#ports.timers.after(idleTimeoutMs, () => {
      if (requestsMax === 1) {
        channel.close(CLOSE_POLICY, 'timed out waiting for a request');
      } else {
        channel.close(CLOSE_NORMAL, 'idle timeout');
      }
    });
  }

  async #respond(frame: Uint8Array, context: RpcContext): Promise<Uint8Array> {
    const { tag, failureLog, clientCertificate } = this.#endpoint;
    try {
      const request = decodeFrame(this.#request, frame);
      const route = present(this.#routes.get(request[tag]), 'a route for a valid request');
      if (route.isLeaderOnly) {
        this.#ports.assertLeader();
      }
      return encodeFrame(await route.handler(request, context));
    } catch (error) {
      if (failureLog !== undefined) {
        const { component, level, message } = failureLog;
        // Without a valid certificate, the address is what identifies the caller.
        const from = clientCertificate === 'required' ? undefined : context.channel.remoteAddress;
        const nodeId = context.channel.peer?.nodeId;
        this.#ports.log.child({ component })[level]({ from, nodeId, err: errorMessage(error) }, message);
      }
      return encodeFrame({ t: tag === 't' ? 'refused' : undefined, error: toWireError(error) });
    }
  }
}
