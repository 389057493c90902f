import { API_PREFIX, ENDPOINTS, type Endpoint } from '@skep/contract';

interface Route {
  readonly endpoint: Endpoint;
  readonly pattern: RegExp;
}

/** Express takes any case and a slash at the end: what it would route must be found here. */
const ROUTES: readonly Route[] = Object.values<Endpoint>(ENDPOINTS).map((endpoint) => ({
  endpoint,
  pattern: new RegExp(`^${API_PREFIX}${endpoint.path.replace(/:\w+/g, '[^/]+')}/?$`, 'i'),
}));

/** The row of the table that a request is for, before anything else is known of it. */
export function endpointOf(method: string, path: string): Endpoint | undefined {
  return ROUTES.find(({ endpoint, pattern }) => endpoint.method === method && pattern.test(path))?.endpoint;
}
