import { API_PREFIX, ENDPOINTS, type Endpoint } from '@skep/contract';

interface Route {
  readonly endpoint: Endpoint;
  readonly pattern: RegExp;
}

/** Express ignores case and a trailing slash. These patterns must match everything that it routes. */
const ROUTES: readonly Route[] = Object.values<Endpoint>(ENDPOINTS).map((endpoint) => ({
  endpoint,
  pattern: new RegExp(`^${API_PREFIX}${endpoint.path.replace(/:\w+/g, '[^/]+')}/?$`, 'i'),
}));

/** Returns the endpoint of a request before Nest has routed it. */
export function endpointOf(method: string, path: string): Endpoint | undefined {
  return ROUTES.find(({ endpoint, pattern }) => endpoint.method === method && pattern.test(path))?.endpoint;
}
