import type { QueryOf, ServiceView } from '@skep/contract';
import {
  DockerServiceSpec,
  matchesExactly,
  matchesLabels,
  matchesPrefix,
  parseBody,
  isDeclarativeUpdate,
  isManualScale,
  serviceSpecFromDocker,
  serviceToDocker,
  withServiceDefaults,
  withoutDefaultOrder,
  carryOverNativeFields,
  type Filters,
} from '@skep/docker-api';
import { SwarmError, isSwarmError } from '@skep/kernel';
import { isNetworkMode, isPredefinedNetwork, type ServiceSpec } from '@skep/model';

import type { RegistryCredentials } from '../../engine/api/image-api.ts';
import type { DockerApiContext } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';
import { route, type Route } from '../http/router.ts';
import type { SwarmApi } from '../swarm/swarm-api.ts';
import { listScope } from './other-projects.ts';
import { randomName } from './random-name.ts';
import { credentialsOf } from './registry-credentials.ts';
import { onManager } from './swarm-access.ts';
import { streamSwarmLogs } from './swarm-logs.ts';
import { versionParameter } from './version-parameter.ts';

/** The Docker CLI waits for the tasks of every new job. */
const SCHEDULE_WARNING =
  'the job is scheduled and does not run now; without --detach, docker waits for its first run';

export function serviceRoutes(context: DockerApiContext): Route[] {
  return [
    route('GET /services', (exchange) => list(context, exchange)),
    route('POST /services/create', (exchange) => create(context, exchange)),
    route('GET /services/{id}', async (exchange) => {
      const ref = exchange.param('id');
      const found = await onManager(context, { kind: 'service', ref }, (swarm) =>
        swarm.call('getService', { params: { service: ref } }),
      );
      const service = exchange.flag('insertDefaults')
        ? { ...found, spec: withServiceDefaults(found.spec) }
        : found;
      exchange.sendJson(200, serviceToDocker(service));
    }),
    route('POST /services/{id}/update', (exchange) => update(context, exchange)),
    route('DELETE /services/{id}', async (exchange) => {
      const ref = exchange.param('id');
      await onManager(context, { kind: 'service', ref }, (swarm) =>
        swarm.call('removeService', { params: { service: ref } }),
      );
      exchange.sendEmpty(200);
    }),
    route('GET /services/{id}/logs', async (exchange) => {
      const ref = exchange.param('id');
      const service = await onManager(context, { kind: 'service', ref }, (swarm) =>
        swarm.call('getService', { params: { service: ref } }),
      );
      await streamSwarmLogs(context, exchange, {
        services: [service.id],
        hasTerminal: service.spec.task.container.tty === true,
      });
    }),
  ];
}

/** Longer filters would not fit in the request URL, so they are only applied locally. */
const PUSHDOWN_LENGTH_MAX = 500;

/** Returns the filters to push down to the managers. A stack has a few services, while a cluster can have thousands. */
function selectionOf(filters: Filters): QueryOf<'listServices'> {
  const entries = (['id', 'name', 'label'] as const).flatMap((key) => {
    const values = filters.get(key) ?? [];
    return values.length === 0 || values.join().length > PUSHDOWN_LENGTH_MAX ? [] : [[key, values] as const];
  });
  return Object.fromEntries(entries);
}

async function list(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const filters = exchange.filters(['id', 'label', 'mode', 'name', 'runtime']);
  const withStatus = exchange.flag('status');
  const services = await onManager(context, { kind: 'service' }, (swarm) =>
    swarm
      .call('listServices', { query: selectionOf(filters), ...listScope(filters) })
      .then(({ items }) => items),
  );
  const isListed = (service: ServiceView): boolean =>
    matchesPrefix(filters, 'id', service.id) &&
    matchesPrefix(filters, 'name', service.spec.name) &&
    matchesExactly(filters, 'mode', service.spec.mode.type) &&
    matchesExactly(filters, 'runtime', 'container') &&
    matchesLabels(filters, service.spec.labels);
  await exchange.sendList(services.filter(isListed), (service) =>
    serviceToDocker(
      service,
      withStatus
        ? {
            RunningTasks: service.tasks.running,
            DesiredTasks: service.tasks.desired,
            CompletedTasks: service.tasks.completed ?? 0,
          }
        : undefined,
    ),
  );
}

/** Resolves networks to cluster IDs. @throws SwarmError `not_found`, or `permission_denied` for a local network. */
async function withNetworkIds(
  { networks }: DockerApiContext,
  swarm: SwarmApi,
  spec: ServiceSpec,
): Promise<ServiceSpec> {
  if (spec.task.networks === undefined) {
    return spec;
  }
  const resolved = [];
  for (const attachment of spec.task.networks) {
    resolved.push({ ...attachment, target: await networkId(attachment.target) });
  }
  return { ...spec, task: { ...spec.task, networks: resolved } };

  async function networkId(target: string): Promise<string> {
    // A stored cluster network may have such a name, so the managers resolve it.
    if (isNetworkMode(target)) {
      return target;
    }
    try {
      return (await swarm.call('getNetwork', { params: { network: target } })).id;
    } catch (error) {
      if (!isSwarmError(error, 'not_found')) {
        throw error;
      }
    }
    const local = networks.listNetworks().find(({ id, name }) => id === target || name === target);
    if (local === undefined) {
      throw new SwarmError('not_found', `network ${target} not found`);
    }
    // Clients refer to a predefined network by the ID of the local one.
    if (isPredefinedNetwork(local.name)) {
      return local.name;
    }
    throw new SwarmError(
      'permission_denied',
      `The network ${local.name} cannot be used with services. Only networks scoped to the swarm can be used, ` +
        'such as those created with the overlay driver.',
    );
  }
}

/** Returns the credentials from `--with-registry-auth`, for the nodes that will run the service. */
function registryLoginOf(exchange: Exchange): { readonly registryLogin?: RegistryCredentials } {
  const { credentials } = credentialsOf(exchange);
  return credentials === undefined ? {} : { registryLogin: credentials };
}

async function create(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const body = parseBody(DockerServiceSpec, await exchange.requiredJson());
  const spec = serviceSpecFromDocker(body.Name ? body : { ...body, Name: randomName(Math.random) });
  const created = await onManager(context, { kind: 'service', ref: spec.name }, async (swarm) => {
    const resolvedSpec = await withNetworkIds(context, swarm, spec);
    return swarm.call('createService', { body: { ...resolvedSpec, ...registryLoginOf(exchange) } });
  });
  const warnings = [
    ...(created.warnings ?? []),
    ...(created.item.schedule === undefined ? [] : [SCHEDULE_WARNING]),
  ];
  exchange.sendJson(201, {
    ID: created.item.id,
    ...(warnings.length === 0 ? {} : { Warnings: warnings }),
  });
}

async function update(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const body = parseBody(DockerServiceSpec, await exchange.requiredJson());
  const version = versionParameter(exchange, 'service');
  // An update without credentials keeps those of both specs, so this parameter has no effect.
  const authFrom = exchange.text('registryAuthFrom');
  if (authFrom !== undefined && authFrom !== 'spec' && authFrom !== 'previous-spec') {
    throw new SwarmError('invalid_argument', `invalid registryAuthFrom '${authFrom}'`);
  }
  const rollback = exchange.text('rollback') ?? 'none';
  if (rollback !== 'none' && rollback !== 'previous') {
    throw new SwarmError('invalid_argument', `unrecognized rollback option ${rollback}`);
  }
  const ref = exchange.param('id');
  const response = await onManager(context, { kind: 'service', ref }, async (swarm) => {
    const service = { params: { service: ref }, query: { version } };
    if (rollback === 'previous') {
      return swarm.call('rollbackService', { ...service, body: { previous: true } });
    }
    const stored = await swarm.call('getService', { params: { service: ref } });
    const sent = await withNetworkIds(context, swarm, serviceSpecFromDocker(body));
    const spec = carryOverNativeFields(withoutDefaultOrder(sent, stored), stored.spec);
    const query = {
      version,
      ...(isManualScale(body.Labels, sent) ? { scale: true } : {}),
      ...(isDeclarativeUpdate(body.Labels, stored.spec) ? { declarative: true } : {}),
    };
    return swarm.call('putService', { ...service, query, body: { ...spec, ...registryLoginOf(exchange) } });
  });
  const { warnings = [] } = response;
  exchange.sendJson(200, { Warnings: warnings.length === 0 ? null : warnings });
}
