import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';

import { FrameDecoder, parseExactJson, writeExactJson } from '@skep/docker-api';
import { sendRequest } from '@skep/io/http';
import { SwarmError, errorMessage, isSwarmError, tryParseJson, stringAt, type ErrorCode } from '@skep/kernel';

import type { Dialer } from './endpoint.ts';

const STDERR_CHARS_MAX = 2000;
const CODE_BY_STATUS: Readonly<Record<number, ErrorCode>> = { 404: 'not_found', 409: 'already_exists' };

/** Encodes the `filters` parameter of a list. */
export const filters = (values: Readonly<Record<string, readonly string[]>>): string =>
  `filters=${encodeURIComponent(JSON.stringify(values))}`;

/** Treats a missing object as undefined. */
export function ignoreNotFound(error: unknown): undefined {
  if (!isSwarmError(error, 'not_found')) {
    throw error;
  }
  return undefined;
}

/** Replaces the messages of OpenSSL and Node.js about certificates, which name no remedy or a wrong one. */
function describeFailure(error: unknown): string {
  const { code = '' } = error as { readonly code?: string };
  const alert = /^ERR_SSL_.*_ALERT_(.*(?:CERTIFICATE|UNKNOWN_CA).*)/
    .exec(code)?.[1]
    ?.toLowerCase()
    .replaceAll('_', ' ');
  if (alert !== undefined) {
    return `it rejected the client certificate (${alert}); check cert.pem and key.pem in --cert-path`;
  }
  return /^UNABLE_TO_(?:VERIFY|GET_ISSUER)|SELF_SIGNED/.test(code)
    ? 'its certificate is from an unknown CA; check ca.pem in --cert-path'
    : errorMessage(error);
}

/** A client for the API of a Docker engine. Paths have no version, so each engine uses its own. */
export class DockerClient {
  readonly name: string;
  readonly #dialer: Dialer;

  constructor(dialer: Dialer) {
    this.name = dialer.name;
    this.#dialer = dialer;
  }

  get<T>(path: string): Promise<T> {
    return this.call('GET', path);
  }

  async call<T>(method: string, path: string, body?: object): Promise<T> {
    const response = await text(await this.stream(method, path, body));
    return (response === '' ? undefined : parseExactJson(response)) as T;
  }

  /** `body` is a tar archive or JSON. @throws SwarmError with Docker's message, or `unavailable` without a response. */
  async stream(method: string, path: string, body?: object): Promise<IncomingMessage> {
    const isTar = body instanceof Uint8Array;
    const headers = { host: 'docker', 'content-type': isTar ? 'application/x-tar' : 'application/json' };
    const options = { method, headers, body: isTar ? body : body && writeExactJson(body) };
    const response = await sendRequest({ socket: this.#dialer.dial(), path }, options).catch(
      (cause: unknown) => {
        throw new SwarmError(
          'unavailable',
          `cannot reach Docker at ${this.name}: ${describeFailure(cause)}`,
          {
            cause,
          },
        );
      },
    );
    const { statusCode = 0 } = response;
    if (statusCode < 400) {
      return response;
    }
    const content = await text(response);
    const message = stringAt(tryParseJson(content), 'message') ?? content.trim();
    throw new SwarmError(
      CODE_BY_STATUS[statusCode] ?? 'failed_precondition',
      `Docker at ${this.name}: ${message}`,
    );
  }

  /** Runs a command in a container and yields its stdout. @throws SwarmError unless it exits with one of `exitCodes`. */
  async *exec(container: string, command: readonly string[], exitCodes = [0]): AsyncGenerator<Uint8Array> {
    const create = { Cmd: command, AttachStdout: true, AttachStderr: true };
    const { Id } = await this.call<{ Id: string }>('POST', `/containers/${container}/exec`, create);
    const output = await this.stream('POST', `/exec/${Id}/start`, { Detach: false, Tty: false });
    const decoder = new FrameDecoder();
    let stderr = '';
    for await (const chunk of output as AsyncIterable<Buffer>) {
      for (const { stream, payload } of decoder.push(chunk)) {
        if (stream === 'stdout') {
          yield payload;
        } else {
          stderr = (stderr + Buffer.from(payload).toString()).slice(-STDERR_CHARS_MAX);
        }
      }
    }
    // A broken connection looks like the end of the output, but the command then has no exit code yet.
    const { ExitCode, Running } = await this.get<{ ExitCode: number | null; Running: boolean }>(
      `/exec/${Id}/json`,
    );
    if (Running || ExitCode === null || !exitCodes.includes(ExitCode)) {
      const reason = Running ? 'the connection was lost' : stderr.trim() || `exit code ${String(ExitCode)}`;
      throw new SwarmError('failed_precondition', `${command[0] ?? ''} failed on ${this.name}: ${reason}`);
    }
  }

  close(): void {
    this.#dialer.close();
  }
}
