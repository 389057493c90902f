import { CONTAINERS } from './containers.ts';
import { BUILDS, IMAGES } from './images.ts';
import {
  differs,
  filters,
  honoured,
  noEffect,
  query,
  rejected,
  served,
  under,
  unserved,
  type Entry,
  type Row,
} from './rows.ts';
import { NETWORK_ENDPOINT } from './shared-fields.ts';
import { SECRETS, SERVICES, SWARM } from './swarm.ts';

const NETWORKS: readonly Entry[] = [
  served('GET /networks, GET /networks/', filters('dangling driver id label name scope type')),
  served('GET /networks/{id}', query('verbose scope')),
  served(
    'POST /networks/create',
    'Name Labels Internal Attachable Ingress Options',
    honoured(
      'Driver Scope',
      '`bridge` and `macvlan` are local, `overlay` has swarm scope; others are rejected',
    ),
    honoured('EnableIPv4 ConfigOnly', 'an overlay accepts only the defaults'),
    honoured('EnableIPv6', 'not for the ingress network'),
    noEffect('CheckDuplicate', 'names are always unique'),
    under('ConfigFrom', honoured('Network', 'rejected for an overlay')),
    under(
      'IPAM',
      honoured('Driver', '`default` only; others are rejected'),
      noEffect('Options', 'only stored'),
      under('Config[]', 'Subnet IPRange Gateway AuxiliaryAddresses'),
    ),
  ),
  served('POST /networks/{id}/connect', 'Container', under('EndpointConfig', NETWORK_ENDPOINT)),
  served(
    'POST /networks/{id}/disconnect',
    'Container',
    differs('Force', 'a container can be disconnected from a removed network without it'),
  ),
  served('POST /networks/prune', filters('until label label!')),
  served('DELETE /networks/{id}'),
];

const VOLUMES: readonly Entry[] = [
  served('GET /volumes', filters('dangling driver label name')),
  served(
    'POST /volumes/create',
    'Name DriverOpts Labels',
    honoured('Driver', '`local` or a [volume plugin](../volume-plugins.md)'),
    rejected('ClusterVolumeSpec', 'cluster volumes (CSI) are not available; use a local volume'),
  ),
  served('DELETE /volumes/{name}', query('force')),
  served('POST /volumes/prune', filters('all label label!')),
  served('GET /volumes/{name}'),
  unserved('PUT /volumes/{name}', 'cluster volumes (CSI) are not supported'),
];

const SYSTEM: readonly Entry[] = [
  served(
    'POST /auth',
    'username password auth serveraddress identitytoken registrytoken',
    noEffect('email', 'deprecated'),
  ),
  served(
    'GET /events',
    query('since until'),
    filters('config container daemon event image label network node plugin scope secret service type volume'),
  ),
  served('GET /system/df', query('type')),
  served('GET /_ping, GET /info, GET /version'),
  served(
    'GET /plugins',
    filters(noEffect('capability enable', 'the list is empty: as in Docker, it has only managed plugins')),
  ),
  unserved(
    `GET /plugins/privileges, POST /plugins/pull, POST /plugins/create, GET /plugins/{name*}/json,
     DELETE /plugins/{name*}, POST /plugins/{name*}/enable, POST /plugins/{name*}/disable,
     POST /plugins/{name*}/push, POST /plugins/{name*}/set, POST /plugins/{name*}/upgrade`,
    'managed plugins are not supported; run a volume plugin as a host service with a socket in /run/docker/plugins, such as "rclone serve docker"',
  ),
];

/** The status of every endpoint and request field of the Engine API, by section of docs/reference/docker-api.md. */
export const SUPPORT_TABLE: Readonly<Record<string, readonly Entry[]>> = {
  Containers: CONTAINERS,
  Images: IMAGES,
  Builds: BUILDS,
  Networks: NETWORKS,
  Volumes: VOLUMES,
  'Swarm and nodes': SWARM,
  'Services and tasks': SERVICES,
  'Secrets and configs': SECRETS,
  System: SYSTEM,
};

export const ENTRIES: readonly Entry[] = Object.values(SUPPORT_TABLE).flat();

export function rowsOf(endpoint: string): Row[] {
  return ENTRIES.filter(({ endpoints }) => endpoints.includes(endpoint)).flatMap(({ rows }) => rows);
}
