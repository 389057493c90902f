import { parseRoutes } from '@skep/model/route-labels';
import type { WireEndpoint, WireRoutes } from '@skep/wire';

import type { ProxyAssignment } from '../plan/proxy-input.ts';

/** Returns the routes of a service with these labels, whose keys follow `skep.domain`. */
export function owner(id: string, labels: Readonly<Record<string, string>>): WireRoutes {
  const parsed = parseRoutes({
    labels: Object.fromEntries(Object.entries(labels).map(([key, value]) => [`skep.domain${key}`, value])),
  });
  if (!parsed.ok) {
    throw new Error(parsed.problem);
  }
  return { id, createdAtMs: 1, routes: [...parsed.routes] };
}

export function endpoint(serviceId: string, address: string, nodeId = 'self'): WireEndpoint {
  const taskId = `${serviceId}@${address}`;
  return {
    id: taskId,
    taskId,
    taskName: taskId,
    serviceId,
    nodeId,
    networkId: 'ingress',
    address,
    isServing: true,
  };
}

export function assignment(parts: Partial<ProxyAssignment> = {}): ProxyAssignment {
  return {
    settings: { httpPort: 80, httpsPort: 443, trustedProxies: [] },
    owners: [],
    users: new Map(),
    certificates: [],
    endpoints: [],
    peers: [],
    managers: [],
    self: { nodeId: 'self', dataPathAddr: '127.0.0.1' },
    publishedPorts: new Set(),
    ...parts,
  };
}
