import type { IncomingMessage, ServerResponse } from 'node:http';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';

import { pipeTracked } from '@skep/io/buffer-gc';
import { openRequest } from '@skep/io/http';
import { errorMessage } from '@skep/kernel';

import { peerHeaders, peerOf } from '../audit/unix-peer.ts';
import { sendProblem } from './problem.ts';

/** Hop-by-hop headers, which a proxy must not forward (RFC 9110 section 7.6.1). */
const HOP_BY_HOP = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/** Headers that identify the caller of a request that one manager forwards to another. Users of this socket cannot set them. */
const BETWEEN_MANAGERS = /^x-skep-(?:principal|from|secure|forward-key|peer)$/i;

/** Proxies a request to the manager's socket, streaming both bodies. */
export function proxyRequest(
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  managerSocket: string,
): void {
  const headers = Object.fromEntries(
    Object.entries(incoming.headers).filter(
      ([name]) => !HOP_BY_HOP.has(name) && !BETWEEN_MANAGERS.test(name),
    ),
  );
  const upstream = openRequest(
    { socketPath: managerSocket, path: incoming.url ?? '/' },
    {
      method: incoming.method,
      headers: { ...headers, ...peerHeaders(peerOf(incoming.socket)) },
      keepAlive: true,
    },
  );
  upstream.once('response', (response) => {
    outgoing.writeHead(response.statusCode ?? 502, response.headers);
    response.on('error', (error) => outgoing.destroy(error));
    pipeTracked(response, outgoing);
  });
  upstream.on('error', (error) => {
    if (outgoing.headersSent) {
      outgoing.destroy(error);
    } else {
      sendProblem(
        outgoing,
        'unavailable',
        `the manager on this host is not responding: ${errorMessage(error)}; it may still be starting`,
      );
    }
  });
  outgoing.on('close', () => upstream.destroy());
  pipeTracked(incoming, upstream);
}

/** Proxies a WebSocket: forwards the handshake, then pipes raw bytes in both directions. */
export function proxyUpgrade(
  incoming: IncomingMessage,
  client: Duplex,
  head: Buffer,
  managerSocket: string,
): void {
  let isConnected = false;
  const upstream = connect(managerSocket, () => {
    isConnected = true;
    const lines = [`${incoming.method ?? 'GET'} ${incoming.url ?? '/'} HTTP/1.1`];
    for (let i = 0; i < incoming.rawHeaders.length; i += 2) {
      const name = incoming.rawHeaders[i] ?? '';
      if (!BETWEEN_MANAGERS.test(name)) {
        lines.push(`${name}: ${incoming.rawHeaders[i + 1] ?? ''}`);
      }
    }
    lines.push(...Object.entries(peerHeaders(peerOf(incoming.socket))).map((header) => header.join(': ')));
    upstream.write(`${lines.join('\r\n')}\r\n\r\n`);
    upstream.write(head);
    pipeTracked(upstream, client);
    pipeTracked(client, upstream);
  });
  const end = (): void => {
    upstream.destroy();
    client.destroy();
  };
  upstream.on('error', () => {
    if (!isConnected) {
      rejectUpgrade(client, 503, 'the manager on this host is not responding');
    }
  });
  // A slow client still gets the bytes that are queued for it.
  upstream.on('close', () => client.resume().end(end));
  client.on('error', end);
  client.on('close', end);
}

/** Rejects an upgrade request with an HTTP error response. */
export function rejectUpgrade(client: Duplex, status: number, message: string): void {
  if (client.writable) {
    client.end(
      `HTTP/1.1 ${String(status)} Refused\r\nconnection: close\r\ncontent-type: text/plain\r\ncontent-length: ${String(Buffer.byteLength(message))}\r\n\r\n${message}`,
    );
  }
}
