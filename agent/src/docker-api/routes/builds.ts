import {
  parseBuildOutputs,
  parseBuildUlimits,
  parseRegistryConfig,
  parseStringList,
  parseStringMap,
} from '@skep/docker-api';
import { SwarmError, defined } from '@skep/kernel';

import type { BuildRequest, BuildResources, BuildSource, NamedContext } from '../../engine/api/build-api.ts';
import type { ActiveBuilds } from '../buildkit/active-builds.ts';
import { matchesCacheFilters } from '../buildkit/cache-usage.ts';
import type { ClientSession } from '../buildkit/client-session.ts';
import { parseContextLocation, type ContextLocation } from '../buildkit/frontend-options.ts';
import { buildOverHttp, cancelBuild } from '../buildkit/http-build.ts';
import { saveFiles } from '../buildkit/image-exports.ts';
import type { DockerApiContext } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';
import { ProgressStream } from '../http/progress-stream.ts';
import { route, type Route } from '../http/router.ts';
import { pruneCutoff } from './prune.ts';
import { toCredentials } from './registry-credentials.ts';

const SHORT_ID_DIGITS = 12;
const CACHE_FILTERS = [
  'description',
  'id',
  'inuse',
  'label',
  'label!',
  'parent',
  'private',
  'shared',
  'type',
  'until',
  'unused-for',
];

export function buildRoutes(context: DockerApiContext, builds: ActiveBuilds): Route[] {
  return [
    route('POST /build', (exchange) => {
      rejectUnsupported(exchange);
      return exchange.text('version') === '2'
        ? buildOverHttp(context, builds, exchange, readRequest(exchange))
        : build(context, builds, exchange);
    }),
    route('POST /build/cancel', (exchange) => cancelBuild(builds, exchange)),
    route('POST /build/prune', (exchange) => prune(context, exchange)),
  ];
}

async function build({ engine }: DockerApiContext, builds: ActiveBuilds, exchange: Exchange): Promise<void> {
  const session = await sessionOf(builds, exchange);
  const request = { ...readRequest(exchange), ...sessionInputsOf(session, exchange) };
  const isQuiet = exchange.flag('q');
  // The swarm CLI sends no User-Agent. It gets stderr without colour, and always uses the local cache.
  const isDockerClient = exchange.header('user-agent') !== undefined;
  const progress = new ProgressStream(exchange);
  await progress.run(async () => {
    const { imageId, tags } = await engine.builds.build({
      ...request,
      skipsLocalCache: isDockerClient && (request.cacheFrom ?? []).length > 0,
      onAccepted: progress.open,
      onOutput: (text, stream) =>
        isQuiet
          ? undefined
          : progress.writeAll({
              stream: isDockerClient && stream === 'stderr' ? `\x1b[91m${text}\x1b[0m` : text,
            }),
      ...(isQuiet ? {} : { onProgress: progress.onProgress }),
      signal: exchange.signal,
    });
    if (session !== undefined && exchange.text('output') === 'tar') {
      const { signal } = exchange;
      await saveFiles(engine, imageId, { type: 'tar', call: session.saveFiles(0, signal), signal });
    }
    progress.write({ aux: { ID: imageId } });
    if (isQuiet) {
      progress.write({ stream: `${imageId}\n` });
      return;
    }
    const short = imageId.replace(/^sha256:/, '').slice(0, SHORT_ID_DIGITS);
    progress.write({ stream: `Successfully built ${short}\n` });
    for (const tag of tags) {
      progress.write({ stream: `Successfully tagged ${tag}\n` });
    }
  });
}

/** Returns the session through which `swarm build` provides secrets, SSH agents and named contexts. */
async function sessionOf(builds: ActiveBuilds, exchange: Exchange): Promise<ClientSession | undefined> {
  const id = exchange.text('session');
  return id === undefined ? undefined : builds.sessions.find(id, exchange.signal);
}

function sessionInputsOf(
  session: ClientSession | undefined,
  exchange: Exchange,
): Pick<BuildRequest, 'secret' | 'sshAgent' | 'contexts'> {
  if (session === undefined) {
    return {};
  }
  const locations = Object.entries(parseStringMap(exchange.text('contexts'), 'contexts'));
  return {
    secret: (id) => session.secret(id),
    sshAgent: (id) => session.sshAgent(id),
    contexts: Object.fromEntries(
      locations.map(([name, location]) => [
        name,
        contextOf(parseContextLocation(location), session, exchange.signal),
      ]),
    ),
  };
}

function contextOf(location: ContextLocation, session: ClientSession, signal: AbortSignal): NamedContext {
  switch (location.kind) {
    case 'upload':
      return { kind: 'archive', archive: session.upload(location.path, signal) };
    case 'local':
    case 'input':
      throw new SwarmError(
        'invalid_argument',
        `contexts: context type ${location.kind} is not supported by this endpoint`,
      );
    case 'git':
    case 'url':
    case 'image':
      return location;
  }
}

function rejectUnsupported(exchange: Exchange): void {
  const version = exchange.text('version') ?? '1';
  if (version !== '1' && version !== '2') {
    throw new SwarmError('invalid_argument', `invalid version "${version.slice(0, 20)}": use 1 or 2`);
  }
  if (version === '1' && parseBuildOutputs(exchange.text('outputs')).length > 0) {
    throw new SwarmError('unimplemented', 'outputs is not supported by the classic API: set version=2');
  }
  if (exchange.flag('squash')) {
    throw new SwarmError('invalid_argument', 'squash is only supported with experimental mode');
  }
}

function readRequest(exchange: Exchange): BuildRequest {
  const findAuth = parseRegistryConfig(exchange.header('x-registry-config'));
  const text = (name: string): string | undefined => exchange.text(name);
  return defined({
    source: sourceOf(exchange),
    dockerfile: text('dockerfile'),
    target: text('target'),
    platform: text('platform'),
    networkMode: text('networkmode'),
    tags: exchange.query.getAll('t').filter((tag) => tag !== ''),
    buildArgs: parseStringMap(text('buildargs'), 'buildargs'),
    labels: parseStringMap(text('labels'), 'labels'),
    extraHosts: exchange.query
      .getAll('extrahosts')
      .flatMap((hosts) => hosts.split(',').filter((host) => host !== '')),
    noCache: exchange.flag('nocache'),
    cacheFrom: parseStringList(text('cachefrom'), 'cachefrom'),
    // Only `swarm stack deploy` sends it.
    deployedImages: exchange.query.has('deployed')
      ? parseStringList(text('deployed'), 'deployed')
      : undefined,
    pull: exchange.flag('pull'),
    resources: resourcesOf(exchange),
    credentials: (registry) => {
      const auth = findAuth(registry);
      return auth === undefined ? undefined : toCredentials(auth);
    },
  });
}

function sourceOf(exchange: Exchange): BuildSource {
  const remote = exchange.text('remote');
  return remote === undefined
    ? { kind: 'archive', archive: exchange.body }
    : { kind: parseContextLocation(remote).kind === 'url' ? 'url' : 'git', url: remote };
}

function resourcesOf(exchange: Exchange): BuildResources {
  return defined({
    memoryBytes: exchange.integer('memory'),
    memorySwapBytes: exchange.integer('memswap'),
    cpuShares: exchange.integer('cpushares'),
    cpuPeriodUs: exchange.integer('cpuperiod'),
    cpuQuotaUs: exchange.integer('cpuquota'),
    shmBytes: exchange.integer('shmsize'),
    cpusetCpus: exchange.text('cpusetcpus'),
    cpusetMems: exchange.text('cpusetmems'),
    ulimits: parseBuildUlimits(exchange.text('ulimits')),
  });
}

async function prune({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const filters = exchange.filters(CACHE_FILTERS);
  const until = filters.get('until') ?? filters.get('unused-for');
  const cutoffMs = pruneCutoff(new Map(until === undefined ? [] : [['until', until]]), ['until'], Date.now());
  const ids = filters.get('id') ?? [];
  // Clients send 0 for unset limits.
  const limits = ['reserved-space', 'keep-storage', 'max-used-space'].map(
    (name) => exchange.integer(name) ?? 0,
  );
  const keepBytes = limits.find((bytes) => bytes > 0) ?? 0;
  const pruned = await engine.builds.pruneCache({
    all: exchange.flag('all'),
    keepBytes,
    isPrunable: (record) =>
      record.lastUsedAtMs < cutoffMs &&
      matchesCacheFilters(record, filters) &&
      (ids.length === 0 || ids.some((id) => record.id.startsWith(id))),
  });
  exchange.sendJson(200, {
    CachesDeleted: pruned.ids.length === 0 ? null : pruned.ids,
    SpaceReclaimed: pruned.reclaimedBytes,
  });
}
