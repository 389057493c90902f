import { once } from 'node:events';
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { TLSSocket } from 'node:tls';

import type { Logger } from 'pino';

import { SwarmError, errorMessage, isSwarmError, type Timers } from '@skep/kernel';
import { PREFER_WAIT, REGISTRY_NAMES_HEADER } from '@skep/oci';

import type { NodeTls } from '../cluster/identity-store.ts';
import { tlsOptionsOf } from '../cluster/manager-socket.ts';
import type { LocalBlob, SharedImages } from '../engine/api/shared-images.ts';
import { BandwidthLimiter } from './bandwidth-limiter.ts';
import { parseBlobRequest, parseRange, type BlobRequest, type ByteRange } from './blob-request.ts';
import { nodeIdOf } from './node-identity.ts';

const CONNECTIONS_MAX = 256;
/** A pull uses one transfer for each layer. */
const TRANSFERS_PER_NODE_MAX = 16;
/** A stalled client is disconnected, and can resume with a range request. */
const IDLE_MAX_MS = 60_000;
const REQUEST_MAX_MS = 10_000;
/** Size of each read and write. */
const BLOCK_BYTES = 256 * 1024;
/** How long a request with {@link PREFER_WAIT} waits for the download of its blob to start. */
const DOWNLOAD_WAIT_MS = 3_000;
const NAMES_LENGTH_MAX = 4_000;

/** Serves the requests below a path prefix. `nodeId` is the authenticated client. */
export interface NodeRoute {
  readonly prefix: string;
  serve(nodeId: string, request: IncomingMessage, response: ServerResponse): Promise<void>;
}

export interface PeerImageServerOptions {
  readonly routes?: readonly NodeRoute[] | undefined;
  readonly images: Pick<SharedImages, 'findBlob'>;
  /** Limit for all connections together. 0 means unlimited. */
  readonly bytesPerSecond: number;
  readonly timers: Timers;
  readonly nowMs: () => number;
  readonly log: Logger;
}

/**
 * Serves this node's images to authenticated cluster peers. Implements the read-only half of the OCI distribution API.
 * A blob that is being downloaded is sent as it arrives.
 */
export class PeerImageServer {
  readonly #options: PeerImageServerOptions;
  readonly #limiter: BandwidthLimiter;
  readonly #transfers = new Map<string, number>();
  readonly #server: Server;
  #tls: NodeTls;

  constructor(tls: NodeTls, options: PeerImageServerOptions) {
    this.#options = options;
    this.#tls = tls;
    this.#limiter = new BandwidthLimiter(options.bytesPerSecond, options.timers, options.nowMs);
    this.#server = createServer({
      ...tlsOptionsOf(tls),
      requestCert: true,
      rejectUnauthorized: true,
      handshakeTimeout: REQUEST_MAX_MS,
      headersTimeout: REQUEST_MAX_MS,
      requestTimeout: REQUEST_MAX_MS,
      connectionsCheckingInterval: REQUEST_MAX_MS,
    });
    this.#server.maxConnections = CONNECTIONS_MAX;
    this.#server.setTimeout(IDLE_MAX_MS);
    this.#server.on('request', (request, response) => {
      this.#serve(request, response).catch((error: unknown) => {
        this.#options.log.debug({ err: errorMessage(error) }, 'failed to serve a request from another node');
        response.destroy();
      });
    });
  }

  /** Returns the bound port. @throws the system error if the address cannot be bound. */
  async listen(port: number, host?: string): Promise<number> {
    await once(this.#server.listen({ port, host }), 'listening');
    this.#server.on('error', (error) => {
      this.#options.log.warn({ err: errorMessage(error) }, 'image server connection failed');
    });
    const address = this.#server.address();
    return typeof address === 'object' && address !== null ? address.port : port;
  }

  /** Uses this certificate for new connections. Established ones are unaffected. */
  setCertificate(tls: NodeTls): void {
    if (tls.certificatePem !== this.#tls.certificatePem || tls.caPem !== this.#tls.caPem) {
      this.#tls = tls;
      this.#server.setSecureContext(tlsOptionsOf(tls));
    }
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const nodeId = this.#authenticate(request.socket as TLSSocket);
    if (nodeId === undefined) {
      respondWithStatus(response, 403);
      return;
    }
    const route = this.#options.routes?.find(({ prefix }) => request.url?.startsWith(prefix) === true);
    if (route !== undefined) {
      await route.serve(nodeId, request, response);
      return;
    }
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      respondWithStatus(response, 405);
      return;
    }
    const blobRequest = parseBlobRequest(request.method, request.url);
    if (blobRequest === undefined) {
      respondWithStatus(response, 404);
      return;
    }
    const active = this.#transfers.get(nodeId) ?? 0;
    if (active >= TRANSFERS_PER_NODE_MAX) {
      respondWithStatus(response, 503);
      return;
    }
    this.#transfers.set(nodeId, active + 1);
    try {
      await this.#serveBlob(blobRequest, { headers: request.headers, nodeId, response });
    } finally {
      const remaining = (this.#transfers.get(nodeId) ?? 1) - 1;
      if (remaining === 0) {
        this.#transfers.delete(nodeId);
      } else {
        this.#transfers.set(nodeId, remaining);
      }
    }
  }

  #authenticate(socket: TLSSocket): string | undefined {
    try {
      return nodeIdOf(socket.getPeerX509Certificate(), this.#tls, this.#options.nowMs());
    } catch (error) {
      if (isSwarmError(error, 'unauthenticated')) {
        return undefined;
      }
      throw error;
    }
  }

  async #serveBlob(
    { kind, digest, isHead }: BlobRequest,
    to: { readonly headers: IncomingHttpHeaders; readonly nodeId: string; readonly response: ServerResponse },
  ): Promise<void> {
    const { headers, response } = to;
    const blob = await this.#options.images.findBlob(
      digest,
      headers['prefer'] === PREFER_WAIT ? DOWNLOAD_WAIT_MS : 0,
    );
    if (blob === undefined || (kind === 'manifests' && blob.mediaType === undefined)) {
      respondWithStatus(response, 404);
      return;
    }
    const range = parseRange(headers.range, blob.sizeBytes);
    if (range === undefined) {
      response.setHeader('content-range', `bytes */${String(blob.sizeBytes)}`);
      respondWithStatus(response, 416);
      return;
    }
    const { first, last, isPartial } = range;
    response.writeHead(isPartial ? 206 : 200, {
      ...headersOf(digest, blob),
      'content-length': last - first + 1,
      ...(isPartial
        ? { 'content-range': `bytes ${String(first)}-${String(last)}/${String(blob.sizeBytes)}` }
        : {}),
    });
    if (isHead || blob.sizeBytes === 0) {
      response.end();
      return;
    }
    // The client may be a relay too, whose own client waits for this download to start.
    response.flushHeaders();
    await this.#send(blob, range, to);
    response.end();
  }

  /** Reuses one buffer for the entire transfer, to avoid garbage collection pressure. */
  async #send(
    blob: LocalBlob,
    { first, last }: ByteRange,
    { response, nodeId }: { readonly nodeId: string; readonly response: ServerResponse },
  ): Promise<void> {
    const file = await blob.open();
    try {
      const block = Buffer.allocUnsafeSlow(Math.min(BLOCK_BYTES, last - first + 1));
      for (let at = first; at <= last;) {
        const end = Math.min(last + 1, await blob.lengthBeyond(at));
        const { bytesRead } = await file.read(block, 0, Math.min(block.length, end - at), at);
        if (bytesRead === 0) {
          throw new SwarmError('data_loss', 'the blob was truncated');
        }
        await this.#limiter.acquire(nodeId, bytesRead);
        await writeAndFlush(response, block.subarray(0, bytesRead));
        at += bytesRead;
      }
    } finally {
      await file.close();
    }
  }
}

/** Resolves when the bytes are flushed and their buffer can be reused. */
function writeAndFlush(response: ServerResponse, bytes: Buffer): Promise<void> {
  return new Promise((resolve, reject) => {
    const close = (): void => {
      reject(new SwarmError('cancelled', 'the client disconnected'));
    };
    if (response.destroyed) {
      close();
      return;
    }
    response.once('close', close);
    response.write(bytes, (error) => {
      response.off('close', close);
      if (error instanceof Error) {
        reject(error);
      } else {
        resolve();
      }
    });
  });
}

function headersOf(digest: string, { mediaType, registryNames = [] }: LocalBlob): Record<string, string> {
  const names = registryNames.join(',');
  return {
    'content-type': mediaType ?? 'application/octet-stream',
    'docker-content-digest': digest,
    'accept-ranges': 'bytes',
    ...(names === '' || names.length > NAMES_LENGTH_MAX ? {} : { [REGISTRY_NAMES_HEADER]: names }),
  };
}

function respondWithStatus(response: ServerResponse, status: number): void {
  response.writeHead(status, { 'content-length': 0 }).end();
}
