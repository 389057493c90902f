import { SwarmError, VERSION, tryParseJson } from '@skep/kernel';

import { followPages } from './all-pages.ts';
import { API_PREFIX } from './api-prefix.ts';
import {
  ENDPOINTS,
  type BodyOf,
  type Operation,
  type ParamsOf,
  type QueryOf,
  type ResponseOf,
} from './endpoints.ts';
import { outlineOf, type Outline } from './outline.ts';
import { checkMessage } from './parse-message.ts';
import type { Endpoint, Method } from './schemas/endpoint.ts';
import { fromProblem } from './schemas/problem.ts';
import { MISMATCH, readShape } from './shape.ts';

/** Request header with the version of the client. Without it, a manager of the previous release omits permissions and roles. */
export const CLIENT_VERSION_HEADER = 'x-skep-client-version';

/** Request header that selects how current a read must be. */
export const CONSISTENCY_HEADER = 'x-skep-consistency';

/**
 * Headers of a read that shows every write acknowledged before it. Other reads return what the manager has applied,
 * which after a restart can be older than what it returned before.
 */
export const LINEARIZABLE = { [CONSISTENCY_HEADER]: 'linearizable' } as const;

export interface HttpRequest {
  readonly method: Method;
  /** Path with query, beginning with `/api/v1`. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly signal?: AbortSignal;
}

export interface HttpResponse {
  readonly status: number;
  readonly body: string;
}

/**
 * Sends one request to a manager over TCP, TLS or a Unix socket. Resolves with any HTTP status. Rejects only if there
 * is no response, with a SwarmError `unavailable` or `deadline_exceeded`.
 */
export type Transport = (request: HttpRequest) => Promise<HttpResponse>;

/** Assignable to every object type without required keys. */
type EmptyObject = Record<string, never>;

/** The property `Name` of type `T`, optional if `T` can be undefined or empty. */
type Part<Name extends string, T> = undefined extends T
  ? { readonly [K in Name]?: T }
  : EmptyObject extends T
    ? { readonly [K in Name]?: T }
    : { readonly [K in Name]: T };

export type CallInput<O extends Operation> = Part<'params', ParamsOf<O>> &
  Part<'query', QueryOf<O>> &
  Part<'body', BodyOf<O>> & {
    readonly headers?: Readonly<Record<string, string>>;
    readonly signal?: AbortSignal;
  };

type CallArguments<O extends Operation> =
  EmptyObject extends CallInput<O> ? [input?: CallInput<O>] : [input: CallInput<O>];

/** Typed client for every operation in `ENDPOINTS`: `client.call('scaleService', {params, body})`. */
export interface Client {
  /**
   * A list is complete unless the query has `limit` or `cursor`. Events and audit entries are always paged.
   * @throws SwarmError with the manager's code, message and invalid fields; `unavailable` if no manager responded;
   * `data_loss` if the response lacks a required field or has a field of another type. Keys, enum values and union
   * members that a newer manager added are returned unchanged, so callers need a default case for them.
   */
  call<O extends Operation>(operation: O, ...input: CallArguments<O>): Promise<ResponseOf<O>>;
}

interface AnyInput {
  readonly params?: Readonly<Record<string, unknown>>;
  readonly query?: Readonly<Record<string, unknown>>;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
}

/** Creates a client that sends `headers`, such as `authorization`, with every request. */
export function createClient(transport: Transport, headers: Readonly<Record<string, string>> = {}): Client {
  async function send(operation: Operation, request: AnyInput): Promise<unknown> {
    const endpoint = outlineOf(operation);
    return fromHttpResponse(operation, endpoint, await transport(toHttpRequest(endpoint, request, headers)));
  }
  return {
    async call<O extends Operation>(operation: O, ...[input]: CallArguments<O>): Promise<ResponseOf<O>> {
      const request: AnyInput = input ?? {};
      const body = await followPages(operation, request.query ?? {}, (paging) =>
        send(operation, { ...request, query: { ...request.query, ...paging } }),
      );
      return body as ResponseOf<O>;
    },
  };
}

/** Builds the HTTP request for an operation. */
export function toHttpRequest(
  endpoint: Pick<Endpoint, 'method' | 'path'>,
  input: AnyInput,
  headers: Readonly<Record<string, string>> = {},
): HttpRequest {
  const hasBody = input.body !== undefined;
  return {
    method: endpoint.method,
    path: API_PREFIX + fillPath(endpoint.path, input.params ?? {}) + toQueryString(input.query ?? {}),
    headers: {
      accept: 'application/json',
      [CLIENT_VERSION_HEADER]: VERSION,
      ...(hasBody ? { 'content-type': 'application/json' } : {}),
      ...headers,
      ...input.headers,
    },
    ...(hasBody ? { body: JSON.stringify(input.body) } : {}),
    ...(input.signal === undefined ? {} : { signal: input.signal }),
  };
}

function fillPath(path: string, params: Readonly<Record<string, unknown>>): string {
  return path.replace(/:(\w+)/g, (_, name: string) => {
    const value = params[name];
    if (typeof value !== 'string' || value === '') {
      throw new SwarmError('invalid_argument', `${name} is required`, {
        fields: [{ path: name, code: 'required', message: 'is required' }],
      });
    }
    return encodeURIComponent(value);
  });
}

function toQueryString(query: Readonly<Record<string, unknown>>): string {
  const search = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) {
    const values: readonly unknown[] = Array.isArray(value) ? value : [value];
    for (const item of values) {
      if (typeof item === 'string' || typeof item === 'number' || typeof item === 'boolean') {
        search.append(key, String(item));
      }
    }
  }
  const text = search.toString();
  return text === '' ? '' : `?${text}`;
}

function fromHttpResponse(operation: Operation, endpoint: Outline, response: HttpResponse): unknown {
  if (response.status < 200 || response.status > 299) {
    throw fromProblem(response.status, tryParseJson(response.body));
  }
  if (endpoint.status === 204) {
    return undefined;
  }
  const body = tryParseJson(response.body);
  const excerpt = excerptOf(body);
  const known = readShape(endpoint.response, excerpt);
  if (known !== MISMATCH) {
    return excerpt === body ? known : body;
  }
  // Only the schema can distinguish a response of a newer manager from an invalid one.
  const { response: schema }: Endpoint = ENDPOINTS[operation];
  checkMessage(schema, excerpt, 'response from the manager');
  return body;
}

/**
 * Only this many list items are validated. They all come from the same code, and validating thousands takes longer than
 * transferring them.
 */
const CHECKED_ITEMS = 100;

/** Truncates a long list for validation. */
function excerptOf(body: unknown): unknown {
  const isLong =
    typeof body === 'object' &&
    body !== null &&
    'items' in body &&
    Array.isArray(body.items) &&
    body.items.length > CHECKED_ITEMS;
  return isLong ? { ...body, items: (body.items as unknown[]).slice(0, CHECKED_ITEMS) } : body;
}
