import { chmodSync, mkdirSync, rmSync } from 'node:fs';
import {
  createServer as createHttpServer,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import { createServer as createHttpsServer, type Server as HttpsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { dirname } from 'node:path';
import type { Duplex } from 'node:stream';

import type { INestApplication, NestApplicationOptions } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ExpressAdapter } from '@nestjs/platform-express';
import { Bytes } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import express, { type NextFunction, type Request, type Response } from 'express';

import { consoleProxyKeyOf } from '@skep/controlplane';
import { assertAnywhere } from './access/admit.ts';
import { AppModule } from './app.module.ts';
import { Authenticator } from './auth/authenticator.ts';
import { consoleDomainContexts } from './console-domain-tls.ts';
import { ConsoleFiles } from './console-files.ts';
import { BUILD, listenAddress } from './core/config.ts';
import { NestLogger } from './core/logger.ts';
import { handleForwarded } from './forwarding/forwarded.ts';
import { MetricsService } from './http/system/metrics.service.ts';
import type { AppParts } from './parts.module.ts';
import { jsonBody } from './request/body.ts';
import { endpointOf } from './request/endpoint-match.ts';
import { httpSafety } from './request/http-safety.ts';
import { sendProblem } from './request/problem.filter.ts';
import { contextOf, openContext, type ListenerKind } from './request/request-context.ts';
import { OpenSockets } from './ws/open-sockets.ts';
import { SocketAdapter } from './ws/socket-adapter.ts';
import { StateFeed } from './ws/state-feed.ts';

type AnyServer = Server | HttpsServer;

/**
 * Longer than the idle timeout of proxies (60 to 75 s). If the server closed first, a request sent at that moment would
 * be lost with a 502.
 */
const KEEP_ALIVE_MS = 90_000;
/** Timeout for request headers. It also covers the first request on a connection that a proxy opened in advance. */
const HEADERS_MS = KEEP_ALIVE_MS + 5000;
/** Timeout for a request body, counted from the headers. For uploads it is an idle timeout. */
const BODY_MS = 150_000;
const CLOSE_MS = 3000;

/** Closes the connection if the body arrives too slowly, or if an upload stalls. */
function setBodyTimeout(request: IncomingMessage, response: ServerResponse): void {
  const [path = ''] = (request.url ?? '').split('?');
  if (endpointOf(request.method ?? '', path)?.body === Bytes) {
    request.socket.setTimeout(BODY_MS);
    // The node then writes the upload to disk, which may take longer.
    request.once('end', () => {
      if (!response.writableEnded) {
        request.socket.setTimeout(0);
      }
    });
    return;
  }
  const timer = setTimeout(() => {
    if (!request.complete) {
      request.destroy();
    }
  }, BODY_MS);
  response.once('close', () => {
    clearTimeout(timer);
  });
}

/** Serves the Nest application, the WebSockets and the console's files on a Unix socket and a TCP port. */
export class ApiServer {
  readonly #parts: Omit<AppParts, 'build'>;
  #app: INestApplication | undefined;
  readonly #servers: AnyServer[] = [];
  #sockets: SocketAdapter | undefined;
  #stopCertificates: (() => void) | undefined;

  constructor(parts: Omit<AppParts, 'build'>) {
    this.#parts = parts;
  }

  /** Starts both listeners. @throws SwarmError `failed_precondition` if an address is in use. */
  async start(): Promise<void> {
    const { config, controlPlane, logger } = this.#parts;
    const handler = await this.#createApp();
    const local = this.#serve(createHttpServer(), { listener: 'local', isSecure: false }, handler);
    // Only the client closes idle connections: a busy manager could close one whose next request has already arrived.
    local.keepAliveTimeout = 0;
    mkdirSync(dirname(config.socketPath), { recursive: true });
    rmSync(config.socketPath, { force: true });
    await listen(local, { path: config.socketPath }, `the socket ${config.socketPath}`);
    chmodSync(config.socketPath, 0o600);
    controlPlane.onForwardedRequest((request) => handleForwarded(config.socketPath, request));
    const network = this.#serve(
      config.isApiPlain ? createHttpServer() : this.#createHttps(),
      { listener: 'network', isSecure: !config.isApiPlain },
      handler,
    );
    const { host, port } = listenAddress('api-addr', config.apiAddr);
    await listen(network, { host, port }, `the console and API address ${config.apiAddr}`);
    logger.info({ api: config.apiAddr, socket: config.socketPath }, 'api listening');
  }

  /** The bound TCP port, for configurations with port 0. */
  get port(): number {
    const address = this.#servers.at(-1)?.address() as AddressInfo | null;
    return address?.port ?? 0;
  }

  /** Shuts down gracefully: stops accepting requests, drains those in flight and closes the WebSockets. */
  async stop(): Promise<void> {
    this.#stopCertificates?.();
    await this.#app?.close();
    this.#sockets?.closeAll();
    await Promise.all(this.#servers.map(closeServer));
    rmSync(this.#parts.config.socketPath, { force: true });
  }

  async #createApp(): Promise<express.Express> {
    const { config, controlPlane, logger } = this.#parts;
    const server = express();
    server.disable('x-powered-by');
    server.disable('etag');
    server.set('query parser', 'simple');
    server.use((request: Request, response: Response, next: NextFunction) => {
      this.#observe(request, response);
      next();
    });
    server.use(httpSafety(config.hostname));
    const files =
      config.consoleDir === undefined
        ? undefined
        : new ConsoleFiles(config.consoleDir, config.consolePrevDir);
    if (files !== undefined) {
      logger.info({ files: files.count, build: files.build }, 'serving the console');
      server.use(files.handle);
    }
    server.use(
      jsonBody({
        identify: (request) => this.#app?.get(Authenticator).authenticate(request),
        assertAnywhere: (principal, access) =>
          controlPlane.view((tx) => assertAnywhere(tx, principal, access)),
      }),
    );
    server.use((error: unknown, request: Request, response: Response, _next: NextFunction) => {
      sendProblem(request, response, { thrown: error, logger });
    });
    const options: NestApplicationOptions = {
      bodyParser: false,
      logger: new NestLogger(logger),
      abortOnError: false,
    };
    const module = AppModule.with({ ...this.#parts, build: files?.build ?? BUILD });
    const app = await NestFactory.create(module, new ExpressAdapter(server), options);
    const sockets = app.get(SocketAdapter);
    this.#sockets = sockets;
    app.useWebSocketAdapter(sockets);
    await app.init();
    this.#app = app;
    app.get(OpenSockets).start();
    app.get(StateFeed).start();
    return server;
  }

  #serve(
    server: AnyServer,
    source: { readonly listener: ListenerKind; readonly isSecure: boolean },
    handler: express.Express,
  ): AnyServer {
    const { hostname } = this.#parts.config;
    const proxyKey = (): string | undefined => {
      const cluster = this.#parts.controlPlane.view((tx) => tx.cluster());
      return cluster?.proxy?.consoleDomain === undefined ? undefined : consoleProxyKeyOf(cluster);
    };
    server.keepAliveTimeout = KEEP_ALIVE_MS;
    server.headersTimeout = HEADERS_MS;
    server.requestTimeout = 0;
    server.on('request', (request: IncomingMessage, response: ServerResponse) => {
      const { requestId } = openContext(request, { ...source, hostname, proxyKey });
      setBodyTimeout(request, response);
      response.setHeader('x-request-id', requestId);
      handler(request, response);
    });
    server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
      openContext(request, { ...source, hostname, proxyKey });
      this.#sockets?.upgrade(request, socket, head);
    });
    this.#servers.push(server);
    return server;
  }

  #createHttps(): HttpsServer {
    const { controlPlane, logger } = this.#parts;
    const tlsOptions = (): { cert: string; key: string } => {
      const { certificatePem, caPem, keyPem } = controlPlane.serverCertificate();
      return { cert: `${certificatePem.trimEnd()}\n${caPem}`, key: keyPem };
    };
    const contextFor = consoleDomainContexts(controlPlane);
    const server = createHttpsServer({
      ...tlsOptions(),
      minVersion: 'TLSv1.2',
      SNICallback: (serverName, callback) => callback(null, contextFor(serverName)),
    });
    this.#stopCertificates = controlPlane.onCertificate(() => {
      server.setSecureContext({ ...tlsOptions(), minVersion: 'TLSv1.2' });
      logger.info('https certificate renewed');
    });
    server.on('tlsClientError', (error) => {
      logger.debug({ reason: error.message }, 'tls handshake failed');
    });
    return server;
  }

  #observe(request: Request, response: Response): void {
    const { logger } = this.#parts;
    const startMs = performance.now();
    const context = contextOf(request);
    const { requestId, from } = context;
    response.on('finish', () => {
      const seconds = (performance.now() - startMs) / 1000;
      const route = (request as { route?: { path?: unknown } }).route?.path;
      const operation = typeof route === 'string' ? `${request.method} ${route}` : 'file';
      const metrics = this.#app?.get(MetricsService);
      metrics?.observe(operation, response.statusCode, seconds);
      if (context.problem !== undefined) {
        metrics?.countError(context.problem);
      }
      logger.debug(
        {
          requestId,
          from,
          method: request.method,
          path: request.path,
          status: response.statusCode,
          durMs: Math.round(seconds * 1000),
        },
        'request completed',
      );
    });
  }
}

async function listen(
  server: AnyServer,
  address: { readonly path: string } | { readonly host: string; readonly port: number },
  description: string,
): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      reject(
        new SwarmError('failed_precondition', `cannot listen on ${description}: ${reasonOf(error)}`, {
          cause: error,
        }),
      );
    });
    server.listen(address, resolve);
  });
}

function reasonOf(error: NodeJS.ErrnoException): string {
  switch (error.code) {
    case 'EADDRINUSE':
      return 'address already in use';
    case 'EADDRNOTAVAIL':
      return 'the address is not assigned to this host';
    case 'EACCES':
      return 'permission denied';
    default:
      return error.message;
  }
}

async function closeServer(server: AnyServer): Promise<void> {
  await new Promise<void>((resolve) => {
    const timer = setTimeout(() => {
      server.closeAllConnections();
    }, CLOSE_MS);
    server.close(() => {
      clearTimeout(timer);
      resolve();
    });
    server.closeIdleConnections();
  });
}
