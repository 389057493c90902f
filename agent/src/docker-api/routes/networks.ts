import {
  DockerNetworkConnect,
  DockerNetworkCreate,
  DockerNetworkDisconnect,
  lacksLabels,
  matchesExactly,
  matchesLabels,
  matchesPattern,
  networkSpecFromDocker,
  networkToDocker,
  parseBody,
  parseFilters,
  booleanFilter,
  type DockerNetwork,
  type Filters,
} from '@skep/docker-api';
import { SwarmError, isSwarmError } from '@skep/kernel';
import { parseBooleanOption } from '@skep/model';

import type { DockerApiContext } from '../context.ts';
import { attachmentOf } from '../convert/network-config.ts';
import { isSwarmScoped, localNetworkSpecOf, unusedSubnetWarning } from '../convert/network-create.ts';
import { localNetworkToDocker, servicesToDocker } from '../convert/network-json.ts';
import type { Exchange } from '../http/exchange.ts';
import { route, type Route } from '../http/router.ts';
import { checkEndpoints, checkNetworkMode } from './endpoint-checks.ts';
import { withFilterTimeout } from './filter-timeout.ts';
import { IN_ALL_PROJECTS, listScope } from './other-projects.ts';
import { pruneCutoff } from './prune.ts';
import { onManager } from './swarm-access.ts';

export function networkRoutes(context: DockerApiContext): Route[] {
  return [
    route('GET /networks', (exchange) => list(context, exchange)),
    // docker-py and other clients add the trailing slash.
    route('GET /networks/', (exchange) => list(context, exchange)),
    route('POST /networks/create', (exchange) => create(context, exchange)),
    route('POST /networks/prune', (exchange) => prune(context, exchange)),
    route('GET /networks/{id}', (exchange) => inspect(context, exchange)),
    route('DELETE /networks/{id}', (exchange) => remove(context, exchange)),
    route('POST /networks/{id}/connect', async (exchange) => {
      const body = parseBody(DockerNetworkConnect, await exchange.requiredJson());
      const [network, container] = [exchange.param('id'), body.Container ?? ''];
      await checkNetworkMode(context, { network, container });
      checkEndpoints(context, { [network]: body.EndpointConfig });
      const attachment = attachmentOf(network, body.EndpointConfig ?? {});
      await context.engine.containers.connectNetwork(container, attachment);
      exchange.sendEmpty(200);
    }),
    route('POST /networks/{id}/disconnect', async (exchange) => {
      const body = parseBody(DockerNetworkDisconnect, await exchange.requiredJson());
      const [network, container] = [exchange.param('id'), body.Container ?? ''];
      await checkNetworkMode(context, { network, container });
      await context.engine.containers.disconnectNetwork(container, network, { force: body.Force ?? false });
      exchange.sendEmpty(200);
    }),
  ];
}

/** Returns the cluster networks, or none if they cannot be listed, so that local networks are still shown. */
async function swarmNetworks(
  { node, swarm }: DockerApiContext,
  headers: Readonly<Record<string, string>> = {},
): Promise<readonly DockerNetwork[]> {
  const { state, isManager } = await node.info();
  if (state !== 'active' || !isManager) {
    return [];
  }
  try {
    return (await swarm.call('listNetworks', { headers })).items.map(networkToDocker);
  } catch (error) {
    if (isSwarmError(error)) {
      return [];
    }
    throw error;
  }
}

/** Merges local and cluster networks by ID. The manager's record wins, except for the local containers and peers. */
async function allNetworks(
  context: DockerApiContext,
  withContainers: boolean,
  headers = IN_ALL_PROJECTS,
): Promise<DockerNetwork[]> {
  const byId = new Map<string, DockerNetwork>();
  for (const network of context.networks.listNetworks()) {
    byId.set(network.id, localNetworkToDocker(network, withContainers));
  }
  for (const network of await swarmNetworks(context, headers)) {
    const local = byId.get(network.Id);
    byId.set(
      network.Id,
      local === undefined
        ? network
        : {
            ...network,
            Containers: local.Containers,
            ...(local.Peers === undefined ? {} : { Peers: local.Peers }),
          },
    );
  }
  return [...byId.values()];
}

const BUILT_IN = ['bridge', 'host', 'none'];
const LIST_FILTERS = ['dangling', 'driver', 'id', 'label', 'name', 'scope', 'type'];

async function list(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const filters = exchange.filters(LIST_FILTERS);
  for (const type of filters.get('type') ?? []) {
    if (type !== 'builtin' && type !== 'custom') {
      throw new SwarmError('invalid_argument', `invalid filter: 'type'='${type}'`);
    }
  }
  const isDangling = booleanFilter(filters, 'dangling');
  const networks = await allNetworks(context, isDangling !== undefined, listScope(filters).headers ?? {});
  exchange.sendJson(
    200,
    withFilterTimeout(filters, () => networks.filter((network) => isListed(network, filters, isDangling))),
  );
}

function isListed(network: DockerNetwork, filters: Filters, isDangling: boolean | undefined): boolean {
  const isBuiltIn = BUILT_IN.includes(network.Name);
  const isUnused = !isBuiltIn && network.Scope === 'local' && Object.keys(network.Containers).length === 0;
  return (
    matchesPattern(filters, 'name', [network.Name]) &&
    matchesPattern(filters, 'id', [network.Id]) &&
    matchesExactly(filters, 'driver', network.Driver) &&
    matchesExactly(filters, 'scope', network.Scope) &&
    matchesExactly(filters, 'type', isBuiltIn ? 'builtin' : 'custom') &&
    (isDangling === undefined || isDangling === isUnused) &&
    matchesLabels(filters, network.Labels)
  );
}

/** Finds a network by full ID, then by name, then by ID prefix. */
function findNetwork(networks: readonly DockerNetwork[], ref: string): DockerNetwork {
  const stages: readonly [how: string, matches: (network: DockerNetwork) => boolean][] = [
    ['ID', (network) => network.Id === ref],
    ['name', (network) => network.Name === ref],
    ['ID prefix', (network) => network.Id.startsWith(ref)],
  ];
  for (const [criterion, matches] of stages) {
    const found = networks.filter(matches);
    const [first] = found;
    if (found.length > 1) {
      throw new SwarmError(
        'invalid_argument',
        `network ${ref} is ambiguous (${String(found.length)} matches found based on ${criterion})`,
      );
    }
    if (first !== undefined) {
      return first;
    }
  }
  throw new SwarmError('not_found', `network ${ref} not found`);
}

async function inspect(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const verbose = exchange.text('verbose') || 'false';
  const isVerbose = parseBooleanOption(verbose);
  if (isVerbose === undefined) {
    throw new SwarmError('invalid_argument', `invalid value for verbose: ${verbose}; use true or false`);
  }
  const scope = exchange.text('scope') || undefined;
  const networks = await allNetworks(context, true);
  const inScope = scope === undefined ? networks : networks.filter((network) => network.Scope === scope);
  const reference = exchange.param('id');
  const predefined = scope === 'swarm' ? await predefinedInSwarm(context, networks, reference) : [];
  try {
    const network = findNetwork([...inScope, ...predefined], reference);
    const services = isVerbose ? (context.networks.listServices?.(network.Id) ?? []) : [];
    exchange.sendJson(
      200,
      services.length === 0 ? network : { ...network, Services: servicesToDocker(services) },
    );
  } catch (error) {
    // Compose looks up an external network before it creates a container on it.
    const network =
      isSwarmError(error, 'not_found') && scope !== 'local'
        ? await context.findClusterNetwork?.(reference)
        : undefined;
    if (network === undefined) {
      throw error;
    }
    exchange.sendJson(200, localNetworkToDocker(network, true));
  }
}

/**
 * Returns the predefined network `name` in the swarm scope, where `docker service create --network host` looks for it.
 * Its ID is its name, as in a service's spec, because `--network-rm` compares the two.
 */
async function predefinedInSwarm(
  { node }: DockerApiContext,
  networks: readonly DockerNetwork[],
  name: string,
): Promise<DockerNetwork[]> {
  const matches = BUILT_IN.includes(name) ? networks.filter(({ Name }) => Name === name) : [];
  // A stored cluster network with such a name takes precedence.
  if (matches.length === 0 || matches.some(({ Scope }) => Scope === 'swarm')) {
    return [];
  }
  const { state, isManager } = await node.info();
  return state === 'active' && isManager
    ? matches.map((network) => ({ ...network, Id: name, Scope: 'swarm', Containers: {} }))
    : [];
}

async function create(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const body = parseBody(DockerNetworkCreate, await exchange.requiredJson());
  const name = body.Name ?? '';
  if (name.trim() === '') {
    throw new SwarmError('invalid_argument', 'network name cannot be empty');
  }
  if ([...BUILT_IN, 'default'].includes(name)) {
    throw new SwarmError('permission_denied', `operation is not permitted on predefined ${name} network`);
  }
  const isClusterNetwork = isSwarmScoped(body);
  const existing = context.networks.listNetworks().find((network) => network.name === name);
  if (existing !== undefined) {
    throw new SwarmError('name_conflict', `network with name ${name} already exists`);
  }
  if (isClusterNetwork) {
    const spec = networkSpecFromDocker(body);
    const created = await onManager(context, { kind: 'network', ref: name }, (swarm) =>
      swarm.call('createNetwork', { body: spec }),
    );
    exchange.sendJson(201, { Id: created.item.id, Warning: (created.warnings ?? []).join('\n') });
    return;
  }
  await context.remote?.requireAdmin(`POST /networks/create?name=${name}`);
  const network = await context.networks.createLocalNetwork(localNetworkSpecOf(body));
  publishNetworkEvent(context, 'create', { Id: network.id, Name: network.name, Driver: network.driver });
  exchange.sendJson(201, { Id: network.id, Warning: unusedSubnetWarning(network) });
}

async function remove(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const network = findNetwork(await allNetworks(context, false), exchange.param('id'));
  if (network.Scope === 'swarm') {
    await onManager(context, { kind: 'network', ref: network.Name }, (swarm) =>
      swarm.call('removeNetwork', { params: { network: network.Id } }),
    );
    exchange.sendEmpty(204);
    return;
  }
  await context.remote?.requireAdmin(`DELETE /networks/${network.Name}`);
  try {
    await context.networks.removeLocalNetwork(network.Id);
  } catch (error) {
    // Docker responds with 403 where the engine reports a failed precondition.
    throw isSwarmError(error, 'failed_precondition')
      ? new SwarmError('permission_denied', withRemovalPrefix(error.message), { cause: error })
      : error;
  }
  publishNetworkEvent(context, 'destroy', network);
  exchange.sendEmpty(204);
}

/** Adds Docker's message prefix unless it is already there. */
function withRemovalPrefix(message: string): string {
  const prefix = 'error while removing network: ';
  return message.startsWith(prefix) ? message : prefix + message;
}

function publishNetworkEvent(
  { engine }: DockerApiContext,
  action: 'create' | 'destroy',
  { Id, Name, Driver }: Pick<DockerNetwork, 'Id' | 'Name' | 'Driver'>,
): void {
  engine.events.publish({
    kind: 'network',
    action,
    actorId: Id,
    attributes: { name: Name, type: Driver },
  });
}

async function prune(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const { networks, engine } = context;
  const filters = parseFilters(exchange.text('filters'));
  const cutoffMs = pruneCutoff(filters, ['label', 'label!', 'until'], Date.now());
  const matches = ({ Created, Labels }: DockerNetwork): boolean =>
    Date.parse(Created) < cutoffMs && matchesLabels(filters, Labels) && lacksLabels(filters, Labels);
  const local = networks.listNetworks('local');
  const names = await networks.pruneLocalNetworks((network) => matches(localNetworkToDocker(network, false)));
  for (const network of local.filter(({ name }) => names.includes(name))) {
    publishNetworkEvent(context, 'destroy', localNetworkToDocker(network, false));
  }
  for (const network of await swarmNetworks(context)) {
    if (!network.Ingress && matches(network) && (await removeIfUnused(context, network.Id))) {
      names.push(network.Name);
    }
  }
  engine.events.publish({ kind: 'network', action: 'prune', actorId: '', attributes: { reclaimed: '0' } });
  exchange.sendJson(200, { NetworksDeleted: names.length === 0 ? null : names });
}

/** Removes a cluster network. Returns false if it is in use or already removed. */
async function removeIfUnused({ swarm }: DockerApiContext, network: string): Promise<boolean> {
  try {
    await swarm.call('removeNetwork', { params: { network } });
    return true;
  } catch (error) {
    if (isSwarmError(error, 'failed_precondition') || isSwarmError(error, 'not_found')) {
      return false;
    }
    throw error;
  }
}
