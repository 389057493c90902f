import {
  Agent,
  request,
  type AgentOptions,
  type ClientRequest,
  type IncomingHttpHeaders,
  type RequestOptions,
} from 'node:http';
import { Agent as TlsAgent, request as tlsRequest } from 'node:https';

import type { Target } from './target.ts';

/** Shorter than the idle timeout of Node's servers, so that a request does not meet a closing connection. */
const IDLE_MS = 4_000;
const CONNECT_TIMEOUT_MS = 10_000;

interface TextRequest {
  readonly method: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly signal?: AbortSignal;
  /** The longest time without data from the server. */
  readonly timeoutMs: number;
}

interface TextResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export type TextClient = (path: string, options: TextRequest) => Promise<TextResponse>;

/**
 * Returns an HTTP client with persistent connections, for bodies that are not streamed. It uses Node's own client,
 * because loading `HttpPool` takes longer than most commands.
 */
export function textClient(target: Target): TextClient {
  const open = opener(target);
  return (path, { method, headers = {}, body = '', signal, timeoutMs }) =>
    new Promise((resolve, reject) => {
      const fail = (error: Error): void =>
        reject(signal?.aborted === true ? (signal.reason as Error) : error);
      const length = body === '' ? {} : { 'content-length': Buffer.byteLength(body) };
      const outgoing = open({
        path,
        method,
        headers: { ...headers, ...length },
        signal,
        timeout: CONNECT_TIMEOUT_MS,
      });
      // This replaces the timeout of the options once the socket has connected.
      outgoing.setTimeout(timeoutMs).on('timeout', () => {
        const step = outgoing.socket?.connecting === true ? 'connection' : 'request';
        outgoing.destroy(new Error(`the ${step} timed out`));
      });
      outgoing.on('error', fail).on('response', (response) => {
        let text = '';
        response
          .setEncoding('utf8')
          .on('data', (chunk: string) => (text += chunk))
          .on('error', fail)
          .on('end', () =>
            resolve({ status: response.statusCode ?? 0, headers: response.headers, body: text }),
          );
      });
      outgoing.end(body);
    });
}

function opener(target: Target): (options: RequestOptions) => ClientRequest {
  const persistent = { keepAlive: true, timeout: IDLE_MS };
  if (target.kind === 'tls' && target.url.startsWith('https:')) {
    const agent = new TlsAgent({ ...persistent, ca: target.caPem });
    return (options) => tlsRequest(target.url, { ...options, agent });
  }
  // Without a server name, Node compiles a large regular expression to derive one.
  const agent = new Agent({ ...persistent, servername: '' } as AgentOptions);
  return target.kind === 'socket'
    ? (options) => request({ ...options, agent, socketPath: target.socketPath })
    : (options) => request(target.url, { ...options, agent });
}
