import type { WireEndpoint } from '@skep/wire';

/**
 * Returns the endpoints as the data path uses them. A lost task keeps its traffic and its names while its service has no
 * other endpoint: it may still run, and a withdrawal would only break its connections. A task that waits for its port then
 * serves too, because its other ports may work, and it may need their traffic before it listens. So does a
 * spare task of a staged update.
 */
export function effectiveEndpoints(assigned: ReadonlyMap<string, WireEndpoint>): WireEndpoint[] {
  const endpoints = [...assigned.values()];
  if (!endpoints.some(({ isLost, isAwaitingPort, role }) => isLost ?? isAwaitingPort ?? role === 'spare')) {
    return endpoints;
  }
  const served = new Set(endpoints.filter(({ isServing }) => isServing).map(({ serviceId }) => serviceId));
  return endpoints.map((endpoint) => {
    if (endpoint.isLost !== true) {
      return (endpoint.isAwaitingPort === true || endpoint.role === 'spare') &&
        !served.has(endpoint.serviceId)
        ? { ...endpoint, isServing: true }
        : endpoint;
    }
    const { aliases: _ofReplacement, ...withdrawn } = endpoint;
    return served.has(endpoint.serviceId) ? withdrawn : { ...endpoint, isServing: true };
  });
}
