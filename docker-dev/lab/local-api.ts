import { connect } from 'node:net';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';

import { sendRequest } from '@skep/io/http';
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
export async function callSocket(
  socketPath: string,
  { method, path, body, timeoutMs = 60_000 }: LocalRequest,
): Promise<LocalResponse> {
  const payload = body === undefined ? undefined : JSON.stringify(body);
  const headers =
    payload === undefined
      ? {}
      : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(payload) };
  const error = (): Error =>
    new SwarmError('deadline_exceeded', `request to ${socketPath} timed out after ${String(timeoutMs)} ms`);
  const options = { method, headers, body: payload, idleTimeout: { ms: timeoutMs, error } };
  const response = await sendRequest({ socketPath, path }, options);
  return { status: response.statusCode ?? 0, body: parse(await text(response)) };
}

function parse(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return body;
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

/** Loads an image archive through the Docker API, as `docker load` does. */
export async function loadImage(socketPath: string, archive: Buffer | Readable): Promise<void> {
  const options = { method: 'POST', headers: { 'content-type': 'application/x-tar' }, body: archive };
  const output = await text(await sendRequest({ socketPath, path: '/images/load?quiet=1' }, options));
  if (!output.includes('Loaded image') || output.includes('"errorDetail"')) {
    throw new SwarmError('internal', `failed to load an image: ${output.trim()}`);
  }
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
