import http, { type ClientRequest, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import https from 'node:https';
import type { LookupFunction } from 'node:net';
import { Readable, type Duplex } from 'node:stream';

import { defined, unwrap } from '@skep/kernel';

import { parseProxy, proxyFor, type ProxySettings } from './proxy.ts';

/** A URL, or a request path on a unix socket or on an established connection. */
export type HttpTarget =
  | URL
  | { readonly socketPath: string; readonly path: string }
  | { readonly socket: Duplex; readonly path: string };

export interface HttpOptions {
  readonly method?: string | undefined;
  readonly headers?: OutgoingHttpHeaders | undefined;
  /** Aborts the request and its response. Use `AbortSignal.timeout` for a deadline. */
  readonly signal?: AbortSignal | undefined;
  /** Fails the request with `error` when the connection has carried no data for `ms`. */
  readonly idleTimeout?: { readonly ms: number; readonly error: () => Error };
  /** Reuses connections. By default each request has its own, which the server cannot close just before it is used. */
  readonly keepAlive?: boolean;
  /** PEM certificates that replace the CAs of the process. */
  readonly ca?: string | undefined;
  /** The PEM certificate and key for mutual TLS. */
  readonly clientCertificate?: { readonly cert: string; readonly key: string } | undefined;
  /** Resolves host names, and can reject addresses. It is not called for an IP address. */
  readonly lookup?: LookupFunction | undefined;
  /** The proxy variables of the environment have no effect unless they are passed here. */
  readonly proxies?: ProxySettings | undefined;
}

/** Starts a request whose body and events the caller handles. Prefer {@link sendRequest}. */
export function openRequest(target: HttpTarget, options: HttpOptions = {}): ClientRequest {
  const { method, headers, signal, idleTimeout, keepAlive = false, ca, lookup, proxies } = options;
  const common = defined({ method, headers, signal, timeout: idleTimeout?.ms });
  const direct = keepAlive ? undefined : false;
  let request: ClientRequest;
  if (target instanceof URL) {
    const client = target.protocol === 'https:' ? https : http;
    const address = proxyFor(target, proxies ?? {});
    const proxy = address === undefined ? undefined : unwrap(parseProxy(address)).href;
    const agent =
      proxy === undefined
        ? direct
        : new client.Agent({ proxyEnv: { HTTP_PROXY: proxy, HTTPS_PROXY: proxy } });
    request = client.request(target, defined({ ...common, ...options.clientCertificate, agent, ca, lookup }));
  } else if ('socket' in target) {
    request = http.request({ ...common, path: target.path, createConnection: () => target.socket });
  } else {
    request = http.request({ ...common, ...target, agent: direct });
  }
  if (idleTimeout !== undefined) {
    request.on('timeout', () => request.destroy(idleTimeout.error()));
  }
  return request;
}

/**
 * Sends a request and resolves when the response headers arrive, whatever the status. The caller must read or destroy the
 * response. Redirects are not followed, and the body is not decompressed.
 */
export function sendRequest(
  target: HttpTarget,
  options: HttpOptions & { readonly body?: string | Uint8Array | Readable | undefined } = {},
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const request = openRequest(target, options).on('error', reject);
    request.once('response', (response) => {
      // The reader of the body gets the real cause of a failure. Without a reader, it must not end the process.
      request.on('error', (error) => {
        if (!response.complete) {
          response.destroy(error);
        }
      });
      resolve(response.on('error', () => undefined));
    });
    const { body } = options;
    if (body instanceof Readable) {
      body.on('error', (error) => request.destroy(error)).pipe(request);
    } else {
      request.end(body);
    }
  });
}

/** Reads a response as text. Returns undefined if it is larger than `bytesMax`. */
export async function readBody(response: IncomingMessage, bytesMax: number): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > bytesMax) {
      return undefined;
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}
