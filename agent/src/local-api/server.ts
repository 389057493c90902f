import { once } from 'node:events';
import { chmodSync, chownSync, mkdirSync, rmSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { dirname } from 'node:path';
import type { Duplex } from 'node:stream';

import { resolvesWithin } from '@skep/io/timers';
import { SwarmError, defined } from '@skep/kernel';
import type { ObservedCondition } from '@skep/model';
import type { Logger } from 'pino';

import type { AuditSpool, AuditedRequest } from '../audit/audit-spool.ts';
import { peerOf } from '../audit/unix-peer.ts';
import type { NodeControl } from '../supervise/membership/node-control.ts';
import { sendError, sendProblem } from './problem.ts';
import { proxyRequest, proxyUpgrade, rejectUpgrade } from './proxy.ts';
import {
  InitRequest,
  JoinRequest,
  LeaveRequest,
  UnlockRequest,
  readBody,
  parseRestoreRequest,
} from './requests.ts';
import { assertTokenMayUseHost } from './token-check.ts';

export interface RunningManager {
  /** Empty if it was not recorded when the manager started. */
  readonly version: string;
  readonly build: string;
  readonly isInstalled: boolean;
  /** What a pending restart is waiting for. Empty if none is pending. */
  readonly waitsFor: string;
}

export interface LocalApiOptions {
  readonly node: NodeControl;
  readonly managerSocket: string;
  readonly version: string;
  /** Returns undefined if this host runs no manager. */
  readonly manager: () => RunningManager | undefined;
  readonly hostname: string;
  readonly networkProblems?: () => readonly string[];
  /** Current problems of this host. A worker has no other way to show them. */
  readonly conditions?: () => readonly ObservedCondition[];
  /** Removes every container, network and volume of this host. Rejected while the host is in a cluster. */
  readonly purge: () => Promise<void>;
  readonly audit?: Pick<AuditSpool, 'record' | 'flush'>;
  readonly log: Logger;
}

/** How long a host that leaves waits for the leader to take its audit entries. */
const AUDIT_FLUSH_MS = 2000;

const NOT_MANAGER =
  'This node is not a swarm manager. Use "swarm init" or "swarm join" to connect this node to a cluster, or run the command on a manager.';
/** The destination of a restore can include 64 KiB of CA certificates. */
const HEADER_BYTES_MAX = 128 * 1024;

/**
 * HTTP server on the host's native socket. swarmd handles `/local/v1/...` itself, also outside a cluster, and proxies
 * `/api/v1` to the local manager. Any user who can open the socket is an administrator.
 */
export class LocalApiServer {
  readonly #options: LocalApiOptions;
  readonly #server: Server;

  constructor(options: LocalApiOptions) {
    this.#options = options;
    this.#server = createServer({ maxHeaderSize: HEADER_BYTES_MAX }, (request, response) => {
      this.#handle(request, response).catch((error: unknown) => {
        if (response.headersSent) {
          response.destroy();
        } else {
          sendError(response, error);
        }
        if (!(error instanceof SwarmError)) {
          options.log.error({ err: error, path: request.url }, 'local request failed');
        }
      });
    });
    this.#server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
      this.#upgrade(request, socket, head).catch(() => socket.destroy());
    });
    // Log streams and file transfers have no time limit.
    this.#server.requestTimeout = 0;
    // Only the client closes idle connections: on a busy host, a timeout races with its next request.
    this.#server.keepAliveTimeout = 0;
  }

  /**
   * Listens on a socket that only root and the group can use. Replaces a stale socket, unless `listen` attaches the
   * server to an inherited one.
   */
  async listen(
    path: string,
    {
      gid,
      mode,
      listen,
    }: {
      readonly gid: number;
      readonly mode: number;
      readonly listen?: ((server: Server) => Promise<void>) | undefined;
    },
  ): Promise<void> {
    await (listen === undefined ? this.#listenOnNewSocket(path) : listen(this.#server));
    chownSync(path, 0, gid);
    chmodSync(path, mode);
  }

  async #listenOnNewSocket(path: string): Promise<void> {
    mkdirSync(dirname(path), { recursive: true });
    rmSync(path, { force: true });
    await once(this.#server.listen(path), 'listening');
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise<void>((resolve) => this.#server.close(() => resolve()));
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = (request.url ?? '').split('?')[0] ?? '';
    if (path.startsWith('/local/v1/')) {
      const body = await this.#handleAudited(
        `${request.method ?? ''} ${path.slice('/local/v1'.length)}`,
        request,
      );
      response.writeHead(200, { 'content-type': 'application/json' });
      response.end(JSON.stringify(body));
      return;
    }
    const { isManager } = await this.#options.node.info();
    if (isManager) {
      proxyRequest(request, response, this.#options.managerSocket);
    } else {
      sendProblem(response, 'not_manager', NOT_MANAGER);
    }
  }

  async #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    const { isManager } = await this.#options.node.info();
    if (isManager) {
      proxyUpgrade(request, socket, head, this.#options.managerSocket);
    } else {
      rejectUpgrade(socket, 503, NOT_MANAGER);
    }
  }

  async #handleAudited(route: string, request: IncomingMessage): Promise<unknown> {
    const { audit } = this.#options;
    const authorize = (): Promise<void> =>
      assertTokenMayUseHost(route, request.headers.authorization, this.#options.managerSocket);
    if (audit === undefined || request.method !== 'POST') {
      await authorize();
      return this.#handleLocal(route, request);
    }
    const entry = defined<AuditedRequest>({
      action: 'host.request',
      peer: peerOf(request.socket),
      detail: route,
    });
    try {
      await authorize();
      if (route === 'POST /leave') {
        audit.record(entry);
        await resolvesWithin(audit.flush(), AUDIT_FLUSH_MS);
      }
      const body = await this.#handleLocal(route, request);
      // A host has no cluster before it joins, and none after it has left.
      audit.record(entry);
      return body;
    } catch (error) {
      audit.record({ ...entry, isFailed: true });
      throw error;
    }
  }

  /** Returns the body of the response. */
  async #handleLocal(route: string, request: IncomingMessage): Promise<unknown> {
    const { node, log } = this.#options;
    switch (route) {
      case 'GET /info':
        return this.#info();
      case 'POST /init': {
        const nodeId = await node.init(await readBody(request, InitRequest));
        log.info({ nodeId }, 'cluster created');
        return { nodeId };
      }
      case 'POST /restore': {
        const { options, ...secrets } = parseRestoreRequest(request);
        const nodeId = await node.restore(options, { file: request, ...secrets });
        log.info({ nodeId }, 'cluster restored');
        return { nodeId };
      }
      case 'POST /join': {
        const { token, ...join } = await readBody(request, JoinRequest);
        const warnings = await node.join({ ...join, joinToken: token });
        return { ...(await this.#info()), warnings };
      }
      case 'POST /leave': {
        const { force = false } = await readBody(request, LeaveRequest);
        await node.leave({ force });
        return this.#info();
      }
      case 'POST /unlock': {
        const { key = '' } = await readBody(request, UnlockRequest);
        await node.unlock(key);
        return this.#info();
      }
      case 'POST /purge':
        await this.#purge();
        return {};
      default:
        throw new SwarmError('not_found', `unknown API route: ${route}`);
    }
  }

  async #purge(): Promise<void> {
    const { state } = await this.#options.node.info();
    if (state !== 'inactive') {
      throw new SwarmError(
        'failed_precondition',
        'this host is part of a cluster; leave it first: swarm leave --force',
      );
    }
    await this.#options.purge();
  }

  async #info(): Promise<object> {
    const { state, nodeId, nodeAddr, isManager, error, managers, isConnected, certificateProblem, ports } =
      await this.#options.node.info();
    const conditions = this.#options.conditions?.() ?? [];
    return {
      version: this.#options.version,
      manager: this.#options.manager(),
      hostname: this.#options.hostname,
      state,
      role: state === 'inactive' ? 'none' : isManager ? 'manager' : 'worker',
      nodeId,
      nodeAddr,
      error,
      managers,
      ports,
      ...(conditions.length === 0 ? {} : { conditions }),
      isConnected,
      certificateProblem,
      networkProblems: this.#options.networkProblems?.(),
    };
  }
}
