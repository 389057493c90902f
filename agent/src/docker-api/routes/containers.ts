import {
  DockerContainerCreate,
  DockerContainerUpdate,
  isAtLeast,
  lacksLabels,
  matchesLabels,
  parseBody,
  parseFilters,
  readAsGo,
} from '@skep/docker-api';
import { SwarmError, defined, errorMessage } from '@skep/kernel';

import type { StopOptions, WaitCondition } from '../../engine/api/container-api.ts';
import type { ContainerConfig } from '../../engine/api/container-config.ts';
import type { DockerApiContext } from '../context.ts';
import { containerConfigOf } from '../convert/container-config.ts';
import { checkContainerFilters, selectContainers } from '../convert/container-filter.ts';
import { containerSummaryToDocker, containerToDocker } from '../convert/container-json.ts';
import { discardWarnings } from '../convert/create-checks.ts';
import { containerUpdateOf } from '../convert/resource-config.ts';
import type { Exchange } from '../http/exchange.ts';
import { route, type Route } from '../http/router.ts';
import { removalRoutes } from './container-removal.ts';
import { checkEndpoints } from './endpoint-checks.ts';
import { withFilterTimeout } from './filter-timeout.ts';
import { pruneCutoff } from './prune.ts';
import { addVolumesFrom } from './volumes-from.ts';

/** Lifecycle routes of containers. Streaming routes are in container-streams.ts. */
export function containerRoutes(context: DockerApiContext): Route[] {
  return [
    ...stateRoutes(context),
    ...removalRoutes(context),
    route('GET /containers/json', (exchange) => list(context, exchange)),
    route('POST /containers/create', (exchange) => create(context, exchange)),
    route('POST /containers/prune', (exchange) => prune(context, exchange)),
    route('POST /containers/{name}/wait', (exchange) => wait(context, exchange)),
    route('POST /containers/{name}/rename', (exchange) => rename(context, exchange)),
    route('POST /containers/{name}/update', (exchange) => update(context, exchange)),
    route('POST /containers/{name}/resize', (exchange) => resize(context, exchange)),
    route('GET /containers/{name}/top', (exchange) => top(context, exchange)),
    route('GET /containers/{name}/changes', (exchange) => changes(context, exchange)),
  ];
}

/** Routes that inspect or change the state of a container. */
function stateRoutes({ engine: { containers } }: DockerApiContext): Route[] {
  return [
    route('GET /containers/{name}/json', async (exchange) => {
      const details = await containers.inspect(exchange.param('name'), {
        withSizes: exchange.flag('size'),
      });
      exchange.sendJson(200, containerToDocker(details));
    }),
    route('POST /containers/{name}/start', async (exchange) => {
      const isStarted = await containers.start(exchange.param('name'));
      exchange.sendEmpty(isStarted ? 204 : 304);
    }),
    route('POST /containers/{name}/stop', async (exchange) => {
      const isStopped = await containers.stop(exchange.param('name'), stopOptions(exchange));
      exchange.sendEmpty(isStopped ? 204 : 304);
    }),
    route('POST /containers/{name}/restart', async (exchange) => {
      await containers.restart(exchange.param('name'), stopOptions(exchange));
      exchange.sendEmpty(204);
    }),
    route('POST /containers/{name}/kill', async (exchange) => {
      await containers.kill(exchange.param('name'), exchange.text('signal'));
      exchange.sendEmpty(204);
    }),
    route('POST /containers/{name}/pause', async (exchange) => {
      await containers.pause(exchange.param('name'));
      exchange.sendEmpty(204);
    }),
    route('POST /containers/{name}/unpause', async (exchange) => {
      await containers.unpause(exchange.param('name'));
      exchange.sendEmpty(204);
    }),
  ];
}

function stopOptions(exchange: Exchange): StopOptions {
  return defined({ signal: exchange.text('signal'), timeoutSeconds: exchange.integer('t') });
}

async function list({ engine, remote }: DockerApiContext, exchange: Exchange): Promise<void> {
  const filters = parseFilters(exchange.text('filters'));
  checkContainerFilters(filters);
  const summaries = await engine.containers.list({ all: true, withSizes: exchange.flag('size') });
  // Masking comes first, so that a filter cannot confirm a guess.
  const visible = summaries.map((summary) => remote?.maskContainer(summary) ?? summary);
  const selection = {
    filters,
    imageIds: await descendantImages(engine.images, filters.get('ancestor') ?? []),
    all: exchange.flag('all'),
    limit: Math.max(0, exchange.integer('limit') ?? 0),
  };
  const selected = withFilterTimeout(filters, () => selectContainers(visible, selection));
  const nowMs = Date.now();
  exchange.sendJson(
    200,
    selected.map((summary) => containerSummaryToDocker(summary, nowMs)),
  );
}

/** The IDs of the named images and of the images that add layers to them. */
async function descendantImages(
  images: DockerApiContext['engine']['images'],
  references: readonly string[],
): Promise<ReadonlySet<string>> {
  const ids = new Set<string>();
  const all = references.length === 0 ? [] : await images.list();
  for (const reference of references) {
    if (await images.has(reference)) {
      const ancestor = await images.inspect(reference);
      const top = ancestor.chain.at(-1)?.chainId;
      const descendants = all.filter(({ chain }) =>
        chain.slice(0, -1).some(({ chainId }) => chainId === top),
      );
      [ancestor, ...descendants].forEach(({ id }) => ids.add(id));
    }
  }
  return ids;
}

/** How long a prepared start is kept, as long as the client stays connected. */
const PREPARED_START_TTL_MS = 1_000;
const PERMANENT_NETWORKS: ReadonlySet<string> = new Set(['bridge', 'default', 'none']);

async function create(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const json = await exchange.requiredJson();
  const body = parseBody(DockerContainerCreate, json);
  checkEndpoints(context, body.NetworkingConfig?.EndpointsConfig);
  const config = containerConfigOf(body, {
    name: exchange.text('name'),
    platform: exchange.text('platform'),
    version: exchange.version,
    echo: readAsGo(DockerContainerCreate, json),
  });
  const { containers } = context.engine;
  const created = await containers.create(
    await addVolumesFrom(context.engine, config, body.HostConfig?.VolumesFrom ?? []),
  );
  const privileged = body.HostConfig?.Privileged === true ? ', privileged' : '';
  exchange.audited = {
    container: config.name ?? created.id,
    detail: `image ${config.image}, ID ${created.id}${privileged}`,
  };
  exchange.sendJson(201, {
    Id: created.id,
    Warnings: [...created.warnings, ...portWarnings(body), ...discardWarnings(body.HostConfig)],
  });
  if (shouldPrepareStart(config)) {
    // The start request runs into the same error and reports it.
    containers.prepare(created.id, exchange.connectionSignal(PREPARED_START_TTL_MS)).catch(() => undefined);
  }
}

/**
 * Returns whether to prepare the start in advance. That requires a likely `docker run --rm`, whose start follows within
 * milliseconds. It must not hold anything that blocks others if no start follows: a port or a removable network.
 */
function shouldPrepareStart({ autoRemove, network = {} }: ContainerConfig): boolean {
  const { mode = 'bridge', attachments = [], publications = [], publishAllPorts } = network;
  const names = [mode, ...attachments.map((attachment) => attachment.network)];
  return (
    autoRemove === true &&
    publications.length === 0 &&
    publishAllPorts !== true &&
    names.every((name) => PERMANENT_NETWORKS.has(name))
  );
}

/** Publishing ports has no effect in host network mode. */
function portWarnings({ HostConfig: host = {} }: DockerContainerCreate): string[] {
  const isDiscarded = host.NetworkMode === 'host' && Object.keys(host.PortBindings ?? {}).length > 0;
  return isDiscarded ? ['Published ports are discarded when using host network mode'] : [];
}

const WAIT_CONDITIONS: readonly string[] = ['not-running', 'next-exit', 'removed'];

async function wait({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const condition = exchange.text('condition') ?? 'not-running';
  if (!WAIT_CONDITIONS.includes(condition)) {
    throw new SwarmError('invalid_argument', `invalid condition: "${condition}"`);
  }
  const recent = engine.containers.recentExit(exchange.param('name'));
  if (recent !== undefined) {
    exchange.sendJson(200, { StatusCode: recent.exitCode });
    return;
  }
  const id = engine.containers.resolve(exchange.param('name'));
  const pending = engine.containers.wait(id, condition as WaitCondition, exchange.signal);
  if (!isAtLeast(exchange.version, 30)) {
    const status = await pending;
    exchange.sendJson(200, { StatusCode: status.exitCode });
    return;
  }
  // Send the headers now: clients start the container only after the wait has begun.
  const stream = exchange.startStream('application/json');
  try {
    const status = await pending;
    // The start request reports a start failure. A wait for removal still succeeds.
    const hasFailed = status.error !== '' && condition !== 'removed';
    const failure = hasFailed ? { Error: { Message: status.error } } : {};
    stream.end(`${JSON.stringify({ StatusCode: status.exitCode, ...failure })}\n`);
  } catch (error) {
    if (!exchange.signal.aborted) {
      stream.end(`${JSON.stringify({ StatusCode: 125, Error: { Message: errorMessage(error) } })}\n`);
    }
  }
}

async function rename({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const name = exchange.text('name');
  if (name === undefined) {
    throw new SwarmError('invalid_argument', 'Neither old nor new names may be empty');
  }
  await engine.containers.rename(exchange.param('name'), name.replace(/^\//, ''));
  exchange.sendEmpty(204);
}

async function update({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const body = parseBody(DockerContainerUpdate, await exchange.requiredJson());
  const result = await engine.containers.update(exchange.param('name'), containerUpdateOf(body));
  exchange.sendJson(200, { Warnings: result.warnings.length === 0 ? null : result.warnings });
}

/** Parses the terminal size. @throws SwarmError `invalid_argument`. */
export function sizeParameters(exchange: Exchange): { readonly rows: number; readonly columns: number } {
  const rows = exchange.integer('h') ?? 0;
  const columns = exchange.integer('w') ?? 0;
  for (const [name, value] of [
    ['height', rows],
    ['width', columns],
  ] as const) {
    if (value < 0 || value > 65_535) {
      throw new SwarmError('invalid_argument', `invalid resize ${name} "${String(value)}"`);
    }
  }
  return { rows, columns };
}

async function resize({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const { rows, columns } = sizeParameters(exchange);
  await engine.containers.resize(exchange.param('name'), rows, columns);
  exchange.sendEmpty(200);
}

async function top({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const table = await engine.containers.top(exchange.param('name'), exchange.text('ps_args'));
  exchange.sendJson(200, { Titles: table.titles, Processes: table.processes });
}

const CHANGE_KINDS = { modified: 0, added: 1, deleted: 2 } as const;

async function changes({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const diff = await engine.containers.diff(exchange.param('name'));
  exchange.sendJson(
    200,
    diff.map(({ path, kind }) => ({ Path: path, Kind: CHANGE_KINDS[kind] })),
  );
}

async function prune({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const filters = parseFilters(exchange.text('filters'));
  const cutoffMs = pruneCutoff(filters, ['label', 'label!', 'until'], Date.now());
  const pruned = await engine.containers.prune(
    (summary) =>
      summary.createdAtMs < cutoffMs &&
      matchesLabels(filters, summary.labels) &&
      lacksLabels(filters, summary.labels),
  );
  exchange.sendJson(200, {
    ContainersDeleted: pruned.ids.length === 0 ? null : pruned.ids,
    SpaceReclaimed: pruned.reclaimedBytes,
  });
}
