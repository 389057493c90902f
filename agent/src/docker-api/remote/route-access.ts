import type { DockerAccess, DockerAccessRequest } from '@skep/contract';

export type RouteAccess = Pick<DockerAccessRequest, 'access' | 'audit'>;

type Rule = readonly [access: DockerAccess, audit: RouteAccess['audit'], endpoints: string];

/**
 * These routes call the REST API with the client's identity, so the manager also checks host access, masks values and
 * audits changes. The routes for networks additionally require an administrator for a network that is local to the host.
 */
const CLUSTER: readonly Rule[] = [
  ['signed-in', 'none', 'GET /_ping, GET /version'],
  ['cluster.read', 'none', 'GET /info'],
  // The response contains the join tokens.
  ['joinToken.read', 'denial', 'GET /swarm'],
  ['unlockKey.read', 'denial', 'GET /swarm/unlockkey'],
  ['cluster.write', 'denial', 'POST /swarm/update'],
  ['node.read', 'none', 'GET /nodes, GET /nodes/{id}'],
  ['node.write', 'denial', 'POST /nodes/{id}/update, DELETE /nodes/{id}'],
  ['service.read', 'none', 'GET /services, GET /services/{id}'],
  ['service.write', 'denial', 'POST /services/create, POST /services/{id}/update, DELETE /services/{id}'],
  ['task.read', 'none', 'GET /tasks, GET /tasks/{id}'],
  ['task.logs', 'none', 'GET /services/{id}/logs, GET /tasks/{id}/logs'],
  ['secret.read', 'none', 'GET /secrets, GET /secrets/{id}'],
  ['secret.write', 'denial', 'POST /secrets/create, POST /secrets/{id}/update, DELETE /secrets/{id}'],
  ['config.read', 'none', 'GET /configs, GET /configs/{id}'],
  ['config.write', 'denial', 'POST /configs/create, POST /configs/{id}/update, DELETE /configs/{id}'],
  ['network.read', 'none', 'GET /networks, GET /networks/, GET /networks/{id}'],
  ['network.write', 'denial', 'POST /networks/create, DELETE /networks/{id}'],
];

/** These routes act on the host's engine. Each needs at least the permission of its counterpart in the REST API. */
const HOST: readonly Rule[] = [
  ['event.read', 'none', 'GET /events'],
  ['node.read', 'none', 'GET /containers/json, GET /containers/{name}/stats, GET /images/json, GET /plugins'],
  ['container.logs', 'none', 'GET /containers/{name}/logs'],
  // They reveal environment values, command lines or file names, as a shell would.
  [
    'container.exec',
    'none',
    `GET /containers/{name}/json, GET /containers/{name}/top, GET /containers/{name}/changes, GET /exec/{id}/json,
     HEAD /containers/{name}/archive, POST /containers/{name}/resize, POST /exec/{id}/resize`,
  ],
  [
    'container.exec',
    'all',
    `POST /containers/{name}/exec, POST /exec/{id}/start, POST /containers/{name}/attach,
     GET /containers/{name}/archive, PUT /containers/{name}/archive, GET /containers/{name}/export`,
  ],
  ['container.write', 'none', 'POST /containers/{name}/wait'],
  [
    'container.write',
    'all',
    `POST /containers/{name}/start, POST /containers/{name}/stop, POST /containers/{name}/restart,
     POST /containers/{name}/kill, POST /containers/{name}/pause, POST /containers/{name}/unpause,
     DELETE /containers/{name}, POST /containers/prune`,
  ],
  ['image.write', 'none', 'GET /images/{name*}/json, GET /images/{name*}/history'],
  ['image.write', 'all', 'DELETE /images/{name*}, POST /images/prune'],
  // The options of a volume may contain credentials.
  ['volume.read', 'none', 'GET /volumes, GET /volumes/{name}'],
  ['volume.write', 'all', 'DELETE /volumes/{name}, POST /volumes/prune'],
  // The REST API has no counterpart, or restricts it in ways that the engine does not.
  ['admin', 'none', 'GET /system/df, GET /images/search, GET /distribution/{name*}/json'],
  [
    'admin',
    'all',
    `POST /containers/create, POST /containers/{name}/update, POST /containers/{name}/rename,
     DELETE /containers/{name}/{alias}, POST /commit, POST /auth, POST /images/create, POST /images/load,
     GET /images/get, GET /images/{name*}/get, POST /images/{name*}/push, POST /images/{name*}/tag,
     POST /build, POST /build/cancel, POST /build/prune,
     POST /session, POST /grpc, POST /volumes/create, POST /networks/prune,
     POST /networks/{id}/connect, POST /networks/{id}/disconnect,
     POST /swarm/init, POST /swarm/join, POST /swarm/leave, POST /swarm/unlock`,
  ],
];

/** What a client with a certificate needs for each endpoint. An endpoint that is not listed is denied to every role. */
export const ROUTE_ACCESS: ReadonlyMap<string, RouteAccess> = new Map(
  [...CLUSTER, ...HOST].flatMap(([access, audit, endpoints]) =>
    endpoints.split(/,\s+/).map((endpoint) => [endpoint, { access, audit }] as const),
  ),
);
