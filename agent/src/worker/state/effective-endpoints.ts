import type { WireEndpoint } from '@skep/wire';

/**
 * Returns the endpoints as the data path uses them. A lost task keeps its traffic and its names while its service has no
 * other endpoint: it may still run, and a withdrawal would only break its connections.
 */
export function effectiveEndpoints(assigned: ReadonlyMap<string, WireEndpoint>): WireEndpoint[] {
  const endpoints = [...assigned.values()];
  if (!endpoints.some(({ isLost }) => isLost)) {
    return endpoints;
  }
  const served = new Set(endpoints.filter(({ isServing }) => isServing).map(({ serviceId }) => serviceId));
  return endpoints.map((endpoint) => {
    if (endpoint.isLost !== true) {
      return endpoint;
    }
    const { aliases: _ofReplacement, ...withdrawn } = endpoint;
    return served.has(endpoint.serviceId) ? withdrawn : { ...endpoint, isServing: true };
  });
}
