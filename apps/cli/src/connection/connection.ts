import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Duplex, Readable } from 'node:stream';

import { WebSocket } from 'ws';

import {
  API_PREFIX,
  ENDPOINTS,
  PROJECT_HEADER,
  Problem,
  createClient,
  fromProblem,
  toHttpRequest,
  type Client,
  type Operation,
  type Transport,
} from '@skep/contract';
import { HttpPool } from '@skep/io/http-pool';
import { SwarmError, defined, errorMessage, isSwarmError, tryParseJson, type ErrorCode } from '@skep/kernel';

import { note } from '../terminal/output.ts';
import { DEFAULT_CONTEXT, readContexts, type Context } from './contexts.ts';
import { StaleReadWarning } from './stale-read-warning.ts';
import { DEFAULT_SOCKET, parseHost, type Target } from './target.ts';
import { textClient, type TextClient } from './text-client.ts';
import { withTokenCheck } from './token-check.ts';

export interface GlobalOptions {
  readonly host?: string;
  readonly token?: string;
  readonly caFile?: string;
  readonly context?: string;
  readonly project?: string | undefined;
}

interface StreamInput {
  readonly params?: Readonly<Record<string, unknown>>;
  readonly query?: Readonly<Record<string, unknown>>;
  readonly body?: Readable;
}

/** The clients for a manager's API, and for the local host API and engine. */
export interface Connection {
  readonly target: Target;
  readonly client: Client;
  /** Returns a connection whose requests select a project, or `*` for all. */
  inProject(project: string): Connection;
  /** Opens a WebSocket under `/api/v1`. */
  openSocket(path: string): WebSocket;
  /** Calls an operation whose response has one JSON value per line. `body` is streamed. */
  stream(operation: Operation, input: StreamInput): Promise<AsyncIterable<unknown>>;
  /** Calls an operation, and returns the response body. `body` is streamed. */
  bytes(operation: Operation, input: StreamInput): Promise<Readable>;
  /** Calls the host API of the local swarmd (`/local/v1`). */
  local(method: string, path: string, body?: unknown): Promise<unknown>;
  /** Posts a file to the host API. */
  localFile(path: string, file: Readable, headers: Readonly<Record<string, string>>): Promise<unknown>;
  /** Calls the local Docker Engine API. */
  engine(method: string, path: string, body?: unknown): Promise<unknown>;
  /** Posts an archive to the engine and streams its JSON lines. */
  engineStream(path: string, archive: Readable | undefined): Promise<AsyncIterable<unknown>>;
  /** Upgrades an engine connection to HTTP/2, with the engine as the client. */
  engineUpgrade(path: string, headers: Readonly<Record<string, string>>): Promise<Duplex>;
}

/**
 * Resolves the target from flags, then the environment (SKEP_HOST, SKEP_TOKEN, SKEP_CA_FILE), then the context, then
 * the local socket.
 */
export function resolveTarget(options: GlobalOptions): Target {
  const explicit = options.host ?? process.env['SKEP_HOST'];
  const context = explicit === undefined ? selectedContext(options) : undefined;
  const target = parseHost(explicit ?? context?.host ?? `unix://${DEFAULT_SOCKET}`);
  const token = tokenOf(options, context);
  if (target.kind === 'socket') {
    // An empty variable counts as unset. An empty flag does not: the manager rejects it.
    return token === undefined || (token === '' && options.token === undefined)
      ? target
      : { ...target, token };
  }
  const caFile = options.caFile ?? process.env['SKEP_CA_FILE'];
  const caPem = caFile === undefined ? context?.caPem : readFileSync(caFile, 'utf8');
  return { ...target, ...(token === undefined ? {} : { token }), ...(caPem === undefined ? {} : { caPem }) };
}

function tokenOf(options: GlobalOptions, context: Context | undefined): string | undefined {
  return options.token ?? process.env['SKEP_TOKEN'] ?? context?.token;
}

/** Returns the named or current context, or undefined for the default one. */
export function selectedContext(options: GlobalOptions): Context | undefined {
  const { current, contexts } = readContexts();
  const name = options.context ?? process.env['SKEP_CONTEXT'] ?? current;
  if (name === DEFAULT_CONTEXT) {
    return undefined;
  }
  const context = contexts[name];
  if (context === undefined) {
    throw new SwarmError('not_found', `context "${name}" does not exist; see "swarm context ls"`);
  }
  return context;
}

/** Longer than swarmd waits for a manager during an init or a restore, so that its error reaches the user. */
const MEMBERSHIP_TIMEOUT_MS = 16 * 60_000;
const RESPONSE_TIMEOUT_MS = 120_000;

export function connect(
  target: Target,
  send = senderFor(target),
  sendText = textSenderFor(target),
): Connection {
  const headers: Record<string, string> = {
    'x-requested-with': 'swarm-cli',
    ...(target.token === undefined ? {} : { authorization: `Bearer ${target.token}` }),
    ...(target.project === undefined ? {} : { [PROJECT_HEADER]: target.project }),
  };
  const staleWarning = new StaleReadWarning(note);
  const transport: Transport = async ({ path, ...request }) => {
    const response = await sendText(path, { ...request, timeoutMs: RESPONSE_TIMEOUT_MS });
    staleWarning.check(response.headers['x-skep-known-until']);
    return response;
  };
  const sendFile: Connection['localFile'] = async (path, file, requestHeaders) => {
    const response = await send(path, {
      method: 'POST',
      body: file,
      headers: requestHeaders,
      headersTimeout: MEMBERSHIP_TIMEOUT_MS,
    });
    return parseHostResponse(response.statusCode, await response.body.text());
  };
  const bytes: Connection['bytes'] = async (operation, { body, ...input }) => {
    const { method, path, headers: common } = toHttpRequest(ENDPOINTS[operation], input, headers);
    const content = body && { body, headers: { ...common, 'content-type': 'application/octet-stream' } };
    const response = await send(path, { method, headers: common, ...content });
    if (response.statusCode >= 400) {
      throw fromProblem(response.statusCode, tryParseJson(await response.body.text()));
    }
    return response.body;
  };
  return withTokenCheck<Connection>({
    target,
    inProject: (project) => connect({ ...target, project }, send, sendText),
    bytes,
    stream: async (operation, input) => jsonLines(await bytes(operation, input)),
    client: createClient(transport, headers),
    openSocket: (path) => openSocket(target, `${API_PREFIX}${path}`, headers),
    local: target.kind === 'socket' ? jsonClient(sendText, MEMBERSHIP_TIMEOUT_MS) : requireLocalSocket,
    localFile: target.kind === 'socket' ? sendFile : requireLocalSocket,
    ...engineClients(target),
  });
}

function requireLocalSocket(): never {
  throw new SwarmError(
    'failed_precondition',
    'this command requires the local socket; run it on the host, without --host https://... or a remote context',
  );
}

/** Returns a function that requests a path of the target. It throws `unavailable` with a remedy if there is no response. */
function senderFor(target: Target, given?: HttpPool) {
  // Created on first use, so that a command without streams does not load the HTTP client.
  let pool = given;
  const origin = target.kind === 'socket' ? 'http://localhost' : target.url;
  return (path: string, options: Parameters<HttpPool['request']>[1]) =>
    (pool ??= poolFor(target)).request(`${origin}${path}`, options).catch((error: unknown) => {
      // The source of a streamed body has failed.
      throw isSwarmError(error) ? error : unreachable(target, error);
    });
}

/** Like {@link senderFor}, for bodies that are not streamed. */
function textSenderFor(target: Target): TextClient {
  let send: TextClient | undefined;
  return (path, request) =>
    (send ??= textClient(target))(path, request).catch((error: unknown) => {
      throw unreachable(target, error);
    });
}

function jsonClient(send: TextClient, postTimeoutMs = RESPONSE_TIMEOUT_MS): Connection['engine'] {
  return async (method, path, body) => {
    const content =
      body === undefined
        ? {}
        : { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
    const timeoutMs = method === 'POST' ? postTimeoutMs : RESPONSE_TIMEOUT_MS;
    const response = await send(path, { method, timeoutMs, ...content });
    return parseHostResponse(response.status, response.body);
  };
}

/** Creates the clients for the Docker socket, which is in the same directory as Skep's socket. */
function engineClients(target: Target): Pick<Connection, 'engine' | 'engineStream' | 'engineUpgrade'> {
  if (target.kind !== 'socket') {
    return {
      engine: requireLocalSocket,
      engineStream: requireLocalSocket,
      engineUpgrade: requireLocalSocket,
    };
  }
  const socketPath = join(dirname(target.socketPath), 'docker.sock');
  const endpoint: Target = { kind: 'socket', socketPath };
  return {
    engine: jsonClient(textSenderFor(endpoint)),
    engineStream: (path, archive) => openEngineStream(socketPath, path, archive),
    engineUpgrade: (path, headers) => upgradeEngine(endpoint, path, headers),
  };
}

async function upgradeEngine(
  endpoint: Target,
  path: string,
  headers: Readonly<Record<string, string>>,
): Promise<Duplex> {
  const { socket } = await poolFor(endpoint)
    .upgrade(`http://localhost${path}`, {
      method: 'POST',
      protocol: 'h2c',
      headers: { ...headers },
    })
    .catch((error: unknown) => {
      throw unreachable(endpoint, error);
    });
  return socket;
}

async function openEngineStream(
  socketPath: string,
  path: string,
  archive: Readable | undefined,
): Promise<AsyncIterable<unknown>> {
  const pool = HttpPool.direct({ socketPath, bodyTimeout: 0, headersTimeout: 0 });
  const send = senderFor({ kind: 'socket', socketPath }, pool);
  const content = archive && { body: archive, headers: { 'content-type': 'application/x-tar' } };
  const response = await send(path, { method: 'POST', ...content });
  if (response.statusCode >= 400) {
    parseHostResponse(response.statusCode, await response.body.text());
  }
  return jsonLines(response.body);
}

async function* jsonLines(body: Readable): AsyncGenerator {
  for await (const line of createInterface({ input: body, crlfDelay: Infinity })) {
    if (line.trim() !== '') {
      yield JSON.parse(line);
    }
  }
}

function poolFor(target: Target): HttpPool {
  return target.kind === 'socket'
    ? HttpPool.direct({ socketPath: target.socketPath, bodyTimeout: 0, headersTimeout: RESPONSE_TIMEOUT_MS })
    : HttpPool.direct({ ca: target.caPem, headersTimeout: RESPONSE_TIMEOUT_MS });
}

function openSocket(target: Target, path: string, headers: Readonly<Record<string, string>>): WebSocket {
  if (target.kind === 'socket') {
    return new WebSocket(`ws+unix://${target.socketPath}:${path}`, { headers });
  }
  return new WebSocket(
    `${target.url.replace(/^http/, 'ws')}${path}`,
    defined({
      headers,
      ca: target.caPem,
    }),
  );
}

/** Error codes by HTTP status of the engine API. */
const CODE_BY_STATUS: Readonly<Record<number, ErrorCode>> = {
  400: 'invalid_argument',
  401: 'unauthenticated',
  404: 'not_found',
  409: 'already_exists',
  503: 'unavailable',
};

/**
 * Parses a response of the host or engine API. @throws SwarmError with the host's error code, which determines the exit
 * code.
 */
export function parseHostResponse(status: number, text: string): unknown {
  let body: unknown;
  try {
    body = text === '' ? undefined : JSON.parse(text);
  } catch {
    body = text;
  }
  if (status < 400) {
    return body;
  }
  if (Problem.safeParse(body).success) {
    throw fromProblem(status, body);
  }
  const problem = (body ?? {}) as { code?: string; detail?: string; message?: string };
  const code = CODE_BY_STATUS[status] ?? 'failed_precondition';
  throw new SwarmError(code, problem.detail ?? problem.message ?? `the host returned HTTP ${String(status)}`);
}

export function unreachable(target: Target, error: unknown): SwarmError {
  const address = target.kind === 'socket' ? target.socketPath : target.url;
  const remedy =
    target.kind === 'socket'
      ? 'check that swarmd is running and that you are root or in the group set by its socket-group setting'
      : 'check the address, and provide the CA certificate with --ca-file or "swarm login" (again after a CA rotation)';
  return new SwarmError('unavailable', `cannot reach ${address}: ${errorMessage(error)}; ${remedy}`, {
    cause: error,
  });
}
