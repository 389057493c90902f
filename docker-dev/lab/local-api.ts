import { request } from 'node:http';
import { connect } from 'node:net';

import { SwarmError } from '@skep/kernel';

export interface LocalResponse {
  readonly status: number;
  readonly body: unknown;
}

export interface LocalRequest {
  readonly method: string;
  readonly path: string;
  readonly body?: unknown;
  readonly timeoutMs?: number;
}

/** Sends one HTTP request to a host's Unix socket, with the permissions of the host's administrator. */
export function callSocket(
  socketPath: string,
  { method, path, body, timeoutMs = 60_000 }: LocalRequest,
): Promise<LocalResponse> {
  const payload = body === undefined ? undefined : JSON.stringify(body);
  return new Promise((resolve, reject) => {
    const outgoing = request(
      {
        socketPath,
        method,
        path,
        // No keep-alive: the server may close an idle connection just as it is reused.
        agent: false,
        timeout: timeoutMs,
        headers:
          payload === undefined
            ? {}
            : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(payload) },
      },
      (incoming) => {
        const chunks: Buffer[] = [];
        incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
        incoming.on('end', () => {
          const text = Buffer.concat(chunks).toString();
          resolve({ status: incoming.statusCode ?? 0, body: parse(text) });
        });
        incoming.on('error', reject);
      },
    );
    outgoing.on('timeout', () =>
      outgoing.destroy(new SwarmError('deadline_exceeded', `${socketPath} did not answer in time`)),
    );
    outgoing.on('error', reject);
    outgoing.end(payload);
  });
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/**
 * Like {@link callSocket}, but returns only the body.
 * @throws SwarmError `failed_precondition` with the server's error message.
 */
export async function mustCall(socketPath: string, options: LocalRequest): Promise<unknown> {
  const response = await callSocket(socketPath, options);
  if (response.status >= 400) {
    const detail = (response.body as { detail?: string; message?: string } | null) ?? {};
    const message = detail.detail ?? detail.message ?? JSON.stringify(response.body);
    throw new SwarmError(
      'failed_precondition',
      `${options.method} ${options.path}: ${String(response.status)} ${message}`,
    );
  }
  return response.body;
}

/** Reports whether a socket accepts connections. A stale socket file does not. */
export function isListening(socketPath: string): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = connect(socketPath);
    probe.once('connect', () => {
      probe.destroy();
      resolve(true);
    });
    probe.once('error', () => resolve(false));
  });
}
