import {
  request as httpRequest,
  type Agent,
  type IncomingHttpHeaders,
  type IncomingMessage,
} from 'node:http';
import { request as httpsRequest } from 'node:https';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';

export interface WebRequest {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** The address to connect to, and the one to connect from. */
  readonly address?: string;
  readonly from?: string;
  readonly agent?: Agent;
}

export interface WebResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  /** The common name of the server's certificate. A resumed TLS session has none. */
  readonly subject: unknown;
}

/** Requests `SCHEME://HOST/PATH` from a port on the loopback. The path is sent as it is written. */
export async function fetchVia(port: number, url: string, options: WebRequest = {}): Promise<WebResponse> {
  const [, scheme, host = '', path = ''] = /^(https?):\/\/([^/]+)(.*)$/.exec(url) ?? [];
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    (scheme === 'https' ? httpsRequest : httpRequest)(
      {
        host: options.address ?? '127.0.0.1',
        port,
        path: path === '' ? '/' : path,
        method: options.method ?? (options.body === undefined ? 'GET' : 'POST'),
        headers: { host, ...options.headers },
        servername: host.replace(/:\d+$/, ''),
        rejectUnauthorized: false,
        agent: options.agent ?? false,
        ...(options.from === undefined ? {} : { localAddress: options.from }),
      },
      resolve,
    )
      .on('error', reject)
      .end(options.body);
  });
  const socket = response.socket as TLSSocket;
  const hasCertificate = scheme === 'https' && !socket.isSessionReused();
  const subject = hasCertificate ? socket.getPeerCertificate().subject.CN : undefined;
  return { status: response.statusCode ?? 0, headers: response.headers, body: await text(response), subject };
}
