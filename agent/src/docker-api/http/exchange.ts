import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex, Readable } from 'node:stream';

import {
  checkFilters,
  parseExactJson,
  parseFilters,
  writeExactJson,
  type ApiVersion,
  type Filters,
} from '@skep/docker-api';
import { SwarmError } from '@skep/kernel';

import { requestsUpgrade } from './hijackable-request.ts';
import { encodeJsonList } from './json-list.ts';
import { readUpgradeBody } from './upgrade-body.ts';

/** Size limit of a JSON body. A config of 1000 KiB takes 1.4 MB in base64. */
export const JSON_BODY_BYTES_MAX = 4 * 1024 * 1024;

export const RAW_STREAM = 'application/vnd.docker.raw-stream';

export interface ExchangeInit {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly version: ApiVersion;
  readonly path: string;
  readonly params: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  /** Set if the connection can be hijacked: the socket, and the bytes received after the headers. */
  readonly upgrade?: { readonly socket: Duplex; readonly head: Buffer };
}

/** An HTTP request and its response, as passed to route handlers. */
export class Exchange {
  readonly request: IncomingMessage;
  readonly version: ApiVersion;
  readonly path: string;
  /** For a client of one project, its references are replaced before the route runs. */
  params: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  /** Aborts when the client disconnects or the response is complete. */
  readonly signal: AbortSignal;
  /** Receives the JSON body before the route does, and throws to reject it. */
  checkJson: ((json: unknown) => void) | undefined;
  /** Details for the audit entry that are not in the URL. A handler sets them. */
  audited: { readonly container: string; readonly detail: string } | undefined;
  readonly #response: ServerResponse;
  readonly #upgrade: ExchangeInit['upgrade'];
  #isHijacked = false;

  constructor(init: ExchangeInit) {
    this.request = init.request;
    this.version = init.version;
    this.path = init.path;
    this.params = init.params;
    this.query = init.query;
    this.#response = init.response;
    this.#upgrade = init.upgrade;
    const controller = new AbortController();
    this.signal = controller.signal;
    const closing = init.upgrade === undefined ? init.response : init.upgrade.socket;
    closing.once('close', () => {
      controller.abort(new SwarmError('cancelled', 'the client closed the connection'));
    });
  }

  /** Returns a signal that aborts after `ms` or when the connection, which can outlive this request, closes. */
  connectionSignal(ms: number): AbortSignal {
    const controller = new AbortController();
    const end = (): void => {
      clearTimeout(timer);
      socket.off('close', end);
      controller.abort();
    };
    const { socket } = this.request;
    const timer = setTimeout(end, socket.destroyed ? 0 : ms).unref();
    socket.once('close', end);
    return controller.signal;
  }

  /** Returns a path parameter. The router guarantees that it exists. */
  param(name: string): string {
    return this.params[name] ?? '';
  }

  /** Returns a query parameter, or undefined if it is absent or empty. */
  text(name: string): string | undefined {
    const value = this.query.get(name);
    return value === null || value === '' ? undefined : value;
  }

  /** Parses a boolean query parameter as Docker does: absent, empty, 0, no, false and none are false. */
  flag(name: string, fallback = false): boolean {
    const value = this.query.get(name);
    return value === null ? fallback : !['', '0', 'no', 'false', 'none'].includes(value.trim().toLowerCase());
  }

  /** Parses an integer query parameter. @throws SwarmError `invalid_argument` for any other value. */
  integer(name: string): number | undefined {
    const value = this.text(name);
    if (value === undefined) {
      return undefined;
    }
    if (!/^[+-]?\d{1,15}$/.test(value)) {
      throw new SwarmError('invalid_argument', `invalid value for ${name}: "${value}" is not an integer`);
    }
    return Number(value);
  }

  /** Parses the `filters` parameter. @throws SwarmError `invalid_argument` for a key that is not in `accepted`. */
  filters(accepted: readonly string[]): Filters {
    const filters = parseFilters(this.text('filters'));
    checkFilters(filters, accepted);
    return filters;
  }

  header(name: string): string | undefined {
    const value = this.request.headers[name];
    return Array.isArray(value) ? value[0] : value;
  }

  get isHijackable(): boolean {
    return this.#upgrade !== undefined;
  }

  /** Whether the status line has been sent. After that, errors can only be reported in the stream. */
  get isStarted(): boolean {
    return this.#isHijacked || this.#response.headersSent;
  }

  /** The raw request body, such as an archive. */
  get body(): Readable {
    return this.request;
  }

  /** Parses a JSON body, or returns undefined if it is empty. @throws SwarmError `too_large` or `invalid_argument`. */
  async json(): Promise<unknown> {
    const bytes = await this.#readBody();
    if (bytes.length === 0) {
      return undefined;
    }
    const type = this.header('content-type');
    if (type !== undefined && !/^(application\/json|text\/plain|application\/tar)\b/i.test(type)) {
      throw new SwarmError(
        'invalid_argument',
        `unsupported Content-Type header (${type}): must be 'application/json'`,
      );
    }
    let json: unknown;
    try {
      json = parseExactJson(bytes.toString('utf8'));
    } catch (error) {
      throw new SwarmError('invalid_argument', `invalid JSON: ${describeJsonError(error)}`, { cause: error });
    }
    this.checkJson?.(json);
    return json;
  }

  /** Like {@link json}, but rejects an empty body. */
  async requiredJson(): Promise<unknown> {
    const json = await this.json();
    if (json === undefined) {
      throw new SwarmError('invalid_argument', 'invalid JSON: got EOF while reading request body');
    }
    return json;
  }

  /** Discards the request body, so that a hijacked stream starts after it. */
  async skipBody(): Promise<void> {
    if (this.#upgrade === undefined || this.header('content-length') !== undefined) {
      await this.#readBody();
    } else {
      this.#upgrade.socket.unshift(this.#upgrade.head);
    }
  }

  async #readBody(): Promise<Buffer> {
    const declared = Number(this.header('content-length') ?? 0);
    if (declared > JSON_BODY_BYTES_MAX) {
      throw tooLarge();
    }
    if (this.#upgrade !== undefined) {
      return readUpgradeBody({
        socket: this.#upgrade.socket,
        head: this.#upgrade.head,
        contentLength: declared,
        isChunked: /chunked/i.test(this.header('transfer-encoding') ?? ''),
        bytesMax: JSON_BODY_BYTES_MAX,
      });
    }
    const chunks: Buffer[] = [];
    let size = 0;
    for await (const chunk of this.request as AsyncIterable<Buffer>) {
      size += chunk.length;
      if (size > JSON_BODY_BYTES_MAX) {
        throw tooLarge();
      }
      chunks.push(chunk);
    }
    return Buffer.concat(chunks);
  }

  setHeader(name: string, value: string): void {
    this.#response.setHeader(name, value);
  }

  sendJson(status: number, value: unknown): void {
    this.#send(status, 'application/json', `${writeExactJson(value)}\n`);
  }

  /**
   * Sends a JSON array with the same bytes as {@link sendJson}. It yields to the event loop between batches, because
   * converting thousands of items would block other clients and containers.
   */
  async sendList<T>(items: readonly T[], toJson: (item: T) => unknown): Promise<void> {
    this.#sendBytes(200, 'application/json', await encodeJsonList(items, toJson));
  }

  sendText(status: number, text: string): void {
    this.#send(status, 'text/plain; charset=utf-8', text);
  }

  sendEmpty(status: number): void {
    this.#response.statusCode = status;
    if (status !== 204 && status !== 304) {
      this.#response.setHeader('Content-Length', '0');
    }
    this.#response.end();
  }

  #send(status: number, contentType: string, text: string): void {
    this.#sendBytes(status, contentType, [Buffer.from(text)]);
  }

  #sendBytes(status: number, contentType: string, chunks: readonly Buffer[]): void {
    this.#response.statusCode = status;
    this.#response.setHeader('Content-Type', contentType);
    this.#response.setHeader('Content-Length', String(chunks.reduce((sum, { length }) => sum + length, 0)));
    chunks.slice(0, -1).forEach((chunk) => this.#response.write(chunk));
    this.#response.end(chunks.at(-1));
  }

  /** Flushes the status and headers, and returns the stream for the body. */
  startStream(contentType: string): ServerResponse {
    this.#response.statusCode = 200;
    this.#response.setHeader('Content-Type', contentType);
    this.#response.flushHeaders();
    return this.#response;
  }

  /**
   * Hijacks the connection. `upgradedType` is the content type for clients that requested an upgrade. As in Docker,
   * other clients get the raw stream type regardless of the content.
   * @throws SwarmError `internal` if the route is not declared as hijacking.
   */
  hijack(upgradedType: string): Duplex {
    if (this.#upgrade === undefined) {
      throw new SwarmError('internal', `${this.path} cannot hijack the connection`);
    }
    const { socket } = this.#upgrade;
    this.#isHijacked = true;
    this.#response.detachSocket(this.request.socket);
    const start = requestsUpgrade(this.request)
      ? `HTTP/1.1 101 UPGRADED\r\nContent-Type: ${upgradedType}\r\nConnection: Upgrade\r\nUpgrade: ${this.header('upgrade') ?? 'tcp'}\r\n`
      : `HTTP/1.1 200 OK\r\nContent-Type: ${RAW_STREAM}\r\n`;
    const headers = Object.entries(this.#response.getHeaders())
      .map(([name, value]) => `${name}: ${String(value)}\r\n`)
      .join('');
    socket.write(`${start}${headers}\r\n`);
    // Unread input would hide the client's end of stream and keep the socket open.
    socket.once('finish', () => socket.resume());
    return socket;
  }

  /** Aborts the connection after an error that occurred once the status was sent. */
  destroy(): void {
    (this.#upgrade?.socket ?? this.#response).destroy();
  }
}

function tooLarge(): SwarmError {
  return new SwarmError(
    'too_large',
    `the request body is larger than ${String(JSON_BODY_BYTES_MAX / 1024 / 1024)} MiB`,
  );
}

/** Describes a parse error without quoting the body, which may contain secrets. */
function describeJsonError(error: unknown): string {
  const text = error instanceof Error ? error.message : '';
  const position = /position \d+/.exec(text)?.[0];
  return /end of JSON/i.test(text)
    ? 'unexpected end of input'
    : `syntax error${position ? ` at ${position}` : ''}`;
}
