import type { Exchange } from './exchange.ts';

type Method = 'GET' | 'POST' | 'PUT' | 'DELETE' | 'HEAD';

export type Handler = (exchange: Exchange) => Promise<void> | void;

/**
 * An API endpoint. `{name}` matches one path segment, and `{name*}` matches several (image names contain slashes). A
 * GET route also handles HEAD, unless there is a HEAD route.
 */
export interface Route {
  readonly method: Method;
  readonly path: string;
  /** The handler hijacks the connection, whether or not the client requests an upgrade. */
  readonly hijacks?: boolean;
  readonly handle: Handler;
}

/** A method and a path, as in the support table: `GET /containers/{name}/json`. */
export type Endpoint = `${Method} ${string}`;

export function route(endpoint: Endpoint, handle: Handler, options: Pick<Route, 'hijacks'> = {}): Route {
  const [method, path] = endpoint.split(' ') as [Method, string];
  return { method, path, handle, ...options };
}

export interface RouteMatch {
  readonly handle: Handler;
  readonly hijacks: boolean;
  readonly params: Readonly<Record<string, string>>;
}

interface CompiledRoute {
  readonly method: Method;
  readonly pattern: RegExp;
  readonly names: readonly string[];
  readonly hijacks: boolean;
  readonly handle: Handler;
}

/** Matches requests to handlers. Routes are tried in the given order. */
export class Router {
  /** Keyed by the first path segment. */
  readonly #routes = new Map<string, CompiledRoute[]>();

  constructor(routes: readonly Route[]) {
    for (const entry of routes) {
      const key = firstSegment(entry.path);
      const list = this.#routes.get(key) ?? [];
      list.push(compile(entry));
      this.#routes.set(key, list);
    }
  }

  /** Returns the matching route, if any. `path` has no version prefix. */
  find(method: string, path: string): RouteMatch | undefined {
    const candidates = this.#routes.get(firstSegment(path)) ?? [];
    return (
      findIn(candidates, method, path) ?? (method === 'HEAD' ? findIn(candidates, 'GET', path) : undefined)
    );
  }
}

function firstSegment(path: string): string {
  const end = path.indexOf('/', 1);
  return end < 0 ? path : path.slice(0, end);
}

function compile(entry: Route): CompiledRoute {
  const names: string[] = [];
  const source = entry.path.replace(/\{(\w+)(\*?)\}/g, (_, name: string, isDeep: string) => {
    names.push(name);
    // A container name may have the leading slash that `inspect` shows.
    return isDeep === '*' ? '(.+)' : '/?([^/]+)';
  });
  const { method, handle, hijacks = false } = entry;
  return { method, pattern: new RegExp(`^${source}$`), names, hijacks, handle };
}

function findIn(candidates: readonly CompiledRoute[], method: string, path: string): RouteMatch | undefined {
  for (const entry of candidates) {
    if (entry.method !== method) {
      continue;
    }
    const match = entry.pattern.exec(path);
    const params = match === null ? undefined : decodeParams(entry.names, match);
    if (params !== undefined) {
      return { handle: entry.handle, hijacks: entry.hijacks, params };
    }
  }
  return undefined;
}

function decodeParams(
  names: readonly string[],
  match: RegExpExecArray,
): Readonly<Record<string, string>> | undefined {
  try {
    return Object.fromEntries(names.map((name, index) => [name, decodeURIComponent(match[index + 1] ?? '')]));
  } catch {
    // Malformed percent-encoding cannot name any object.
    return undefined;
  }
}
