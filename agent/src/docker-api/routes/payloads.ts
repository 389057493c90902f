import type { BodyOf, ResponseOf } from '@skep/contract';
import {
  DockerPayloadSpec,
  matchesExactly,
  matchesLabels,
  matchesPrefix,
  parseBody,
  payloadFromDocker,
  payloadToDocker,
  type Filters,
  type PayloadObject,
} from '@skep/docker-api';
import { SwarmError, defined, decodeBase64, encodeBase64 } from '@skep/kernel';

import type { DockerApiContext } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';
import { route, type Route } from '../http/router.ts';
import type { SwarmApi } from '../swarm/swarm-api.ts';
import { listScope } from './other-projects.ts';
import { onManager } from './swarm-access.ts';
import { versionParameter } from './version-parameter.ts';

/** The manager calls for secrets or configs, which share their route handlers. */
interface PayloadCalls {
  readonly kind: 'secret' | 'config';
  readonly list: (swarm: SwarmApi, filters: Filters) => Promise<readonly PayloadObject[]>;
  readonly get: (swarm: SwarmApi, ref: string) => Promise<PayloadObject>;
  readonly create: (swarm: SwarmApi, body: BodyOf<'createConfig'>) => Promise<ResponseOf<'createSecret'>>;
  readonly update: (
    swarm: SwarmApi,
    ref: string,
    change: BodyOf<'patchSecret'> & { readonly version: number },
  ) => Promise<unknown>;
  readonly remove: (swarm: SwarmApi, ref: string) => Promise<unknown>;
}

const SECRETS: PayloadCalls = {
  kind: 'secret',
  list: (swarm, filters) => swarm.call('listSecrets', listScope(filters)).then(({ items }) => items),
  get: (swarm, secret) => swarm.call('getSecret', { params: { secret } }),
  create: (swarm, body) => swarm.call('createSecret', { body }),
  update: (swarm, secret, { version, ...body }) =>
    swarm.call('patchSecret', { params: { secret }, query: { version }, body }),
  remove: (swarm, secret) => swarm.call('removeSecret', { params: { secret } }),
};

const CONFIGS: PayloadCalls = {
  kind: 'config',
  list: (swarm, filters) => swarm.call('listConfigs', listScope(filters)).then(({ items }) => items),
  get: async (swarm, config) => {
    const { data, ...entry } = await swarm.call('getConfig', { params: { config } });
    return { ...entry, data: decodeBase64(data, 'data') };
  },
  create: (swarm, body) => swarm.call('createConfig', { body }),
  update: (swarm, config, { version, ...body }) =>
    swarm.call('patchConfig', { params: { config }, query: { version }, body }),
  remove: (swarm, config) => swarm.call('removeConfig', { params: { config } }),
};

/** Routes of secrets and configs. */
export function payloadRoutes(context: DockerApiContext): Route[] {
  return [SECRETS, CONFIGS].flatMap((calls) => routesOf(context, calls));
}

function routesOf(context: DockerApiContext, calls: PayloadCalls): Route[] {
  const { kind } = calls;
  const base = `/${kind}s`;
  return [
    route(`GET ${base}`, (exchange) => list(context, calls, exchange)),
    route(`POST ${base}/create`, (exchange) => create(context, calls, exchange)),
    route(`GET ${base}/{id}`, async (exchange) => {
      const ref = exchange.param('id');
      const payload = await onManager(context, { kind, ref }, (swarm) => calls.get(swarm, ref));
      exchange.sendJson(200, payloadToDocker(payload));
    }),
    route(`POST ${base}/{id}/update`, (exchange) => update(context, calls, exchange)),
    route(`DELETE ${base}/{id}`, async (exchange) => {
      const ref = exchange.param('id');
      await onManager(context, { kind, ref }, (swarm) => calls.remove(swarm, ref));
      exchange.sendEmpty(204);
    }),
  ];
}

function isListed(payload: PayloadObject, filters: Filters): boolean {
  return (
    matchesPrefix(filters, 'id', payload.id) &&
    matchesPrefix(filters, 'name', payload.spec.name) &&
    matchesExactly(filters, 'names', payload.spec.name) &&
    matchesLabels(filters, payload.spec.labels)
  );
}

async function list(context: DockerApiContext, calls: PayloadCalls, exchange: Exchange): Promise<void> {
  const filters = exchange.filters(['id', 'label', 'name', 'names']);
  const payloads = await onManager(context, { kind: calls.kind }, (swarm) => calls.list(swarm, filters));
  const listed = payloads.filter((payload) => isListed(payload, filters));
  await exchange.sendList(listed, (payload) => payloadToDocker(payload));
}

async function create(context: DockerApiContext, calls: PayloadCalls, exchange: Exchange): Promise<void> {
  const body = parseBody(DockerPayloadSpec, await exchange.requiredJson());
  const { name, labels, data, templating } = payloadFromDocker(body, calls.kind);
  const { item } = await onManager(context, { kind: calls.kind, ref: name }, (swarm) =>
    calls.create(swarm, defined({ name, labels, data: encodeBase64(data), templating })),
  );
  exchange.sendJson(201, { ID: item.id });
}

async function update(context: DockerApiContext, calls: PayloadCalls, exchange: Exchange): Promise<void> {
  const { kind } = calls;
  const body = parseBody(DockerPayloadSpec, await exchange.requiredJson());
  const version = versionParameter(exchange, kind);
  const ref = exchange.param('id');
  // Clients send back what they read, and a secret is read without its data. Missing data therefore means unchanged.
  const data = body.Data === undefined ? undefined : encodeBase64(decodeBase64(body.Data, 'Data'));
  await onManager(context, { kind, ref }, async (swarm) => {
    if (body.Name !== undefined && body.Name !== (await calls.get(swarm, ref)).spec.name) {
      throw new SwarmError('invalid_argument', 'only updates to Labels are allowed');
    }
    await calls.update(swarm, ref, defined({ labels: body.Labels ?? {}, data, version }));
  });
  exchange.sendEmpty(200);
}
