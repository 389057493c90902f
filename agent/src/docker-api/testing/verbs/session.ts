import { request, type IncomingHttpHeaders } from 'node:http';
import { buffer } from 'node:stream/consumers';

/** The newest API version of the dockerd that was recorded. A path that starts with `/v1.` selects another. */
const API_VERSION = '/v1.45';
const REQUEST_TIMEOUT_MS = 60_000;

export interface VerbRequest {
  /** A Buffer is sent as a tar archive, anything else as JSON. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface ObservedRequest extends VerbRequest {
  /** What to compare of a successful response: dotted paths into its JSON, or a function. Default: the status only. */
  readonly select?: readonly string[] | ((response: VerbResponse) => unknown);
  /** Compares only the status of an error, for messages that expose Docker's internals. */
  readonly ignoreMessage?: boolean;
}

export interface VerbResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly bytes: Buffer;
  /** Undefined unless the body is a single JSON value. */
  readonly json: unknown;
}

/** Returns the value at a dotted path. A `*` maps over an array. */
export function valueAt(value: unknown, path: string): unknown {
  if (path === '') {
    return value;
  }
  const [key = '', ...rest] = path.split('.');
  if (key === '*') {
    return Array.isArray(value) ? value.map((item) => valueAt(item, rest.join('.'))) : value;
  }
  return typeof value === 'object' && value !== null
    ? valueAt(Reflect.get(value, key), rest.join('.'))
    : undefined;
}

/** Returns the `filters=` query parameter. */
export function filterQuery(filters: Readonly<Record<string, readonly string[]>>): string {
  return `filters=${encodeURIComponent(JSON.stringify(filters))}`;
}

function parseJson(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString());
  } catch {
    return undefined;
  }
}

/** Sends the requests of one scenario and collects its observations. A request line looks like `GET /volumes`. */
export class VerbSession {
  readonly observations: Record<string, unknown> = {};
  readonly #socketPath: string;
  readonly #aliases = new Map<string, string>();

  constructor(socketPath: string) {
    this.#socketPath = socketPath;
  }

  /** Sends a request without recording it. */
  send(line: string, { body, headers }: VerbRequest = {}): Promise<VerbResponse> {
    const [method, target = ''] = line.split(' ');
    const path = target.startsWith('/v1.') ? target : `${API_VERSION}${target}`;
    const type = Buffer.isBuffer(body) ? 'application/x-tar' : 'application/json';
    return new Promise((resolve, reject) => {
      const options = {
        socketPath: this.#socketPath,
        method,
        path,
        headers: { ...(body === undefined ? {} : { 'Content-Type': type }), ...headers },
        agent: false,
        signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
      };
      const outgoing = request(options, (incoming) => {
        buffer(incoming).then((bytes) => {
          resolve({
            status: incoming.statusCode ?? 0,
            headers: incoming.headers,
            bytes,
            json: parseJson(bytes),
          });
        }, reject);
      });
      outgoing.on('error', (cause) => reject(new Error(`${line} failed`, { cause })));
      outgoing.end(body === undefined || Buffer.isBuffer(body) ? body : JSON.stringify(body));
    });
  }

  /** Sends a setup request that must succeed, and returns its JSON. */
  async must(line: string, body?: unknown): Promise<unknown> {
    const response = await this.send(line, { body });
    if (response.status >= 400) {
      throw new Error(`${line} returned ${String(response.status)}: ${response.bytes.toString()}`);
    }
    return response.json;
  }

  /** Sends a request and records `[status]`, `[status, error message]` or `[status, selection]`. */
  async observe(label: string, line: string, options: ObservedRequest = {}): Promise<VerbResponse> {
    const response = await this.send(line, options);
    const { status, json } = response;
    const { select } = options;
    let detail: unknown;
    if (status >= 400) {
      detail = options.ignoreMessage === true ? undefined : valueAt(json, 'message');
    } else if (typeof select === 'function') {
      detail = select(response);
    } else if (select !== undefined) {
      detail = Object.fromEntries(select.map((path) => [path, valueAt(json, path)]));
    }
    this.note(label, detail === undefined ? [status] : [status, detail]);
    return response;
  }

  /** Records any JSON value. Aliased texts, IDs and timestamps are replaced by placeholders. */
  note(label: string, value: unknown): void {
    if (label in this.observations) {
      throw new Error(`duplicate observation "${label}"`);
    }
    let text = JSON.stringify(value ?? null);
    for (const [original, name] of this.#aliases) {
      text = text.replaceAll(original, `<${name}>`);
    }
    this.observations[label] = JSON.parse(
      text
        .replaceAll(/\b[\da-f]{64}\b/g, '<id>')
        .replaceAll(/"(?:[^"\\]|\\.)*"/g, (quoted) => quoted.replaceAll(/\b[\da-f]{12}\b/g, '<short id>'))
        .replaceAll(/2\d{3}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d)/g, '<time>'),
    );
  }

  /** Replaces a text that differs between runs by `<name>` in later observations. */
  alias(text: string, name: string): void {
    this.#aliases.set(text, name);
  }
}
