import {
  DockerVolumeCreate,
  booleanFilter,
  isAtLeast,
  lacksLabels,
  matchesExactly,
  matchesLabels,
  matchesPattern,
  parseBody,
} from '@skep/docker-api';

import type { DockerApiContext } from '../context.ts';
import { volumeLabels, volumeToDocker } from '../convert/volume-json.ts';
import type { Exchange } from '../http/exchange.ts';
import { route, type Route } from '../http/router.ts';
import { withFilterTimeout } from './filter-timeout.ts';
import { assertUnbound, neededVolumes } from './volume-protection.ts';

/** `docker compose down --volumes` always sets `force`, so that is not a decision of the user. */
const COMPOSE_USER_AGENT = /\bcompose\//;

export function volumeRoutes(context: DockerApiContext): Route[] {
  const { volumes } = context.engine;
  return [
    route('GET /volumes', (exchange) => list(context, exchange)),
    route('POST /volumes/create', (exchange) => create(context, exchange)),
    route('POST /volumes/prune', (exchange) => prune(context, exchange)),
    route('GET /volumes/{name}', async (exchange) => {
      const volume = await volumes.inspect(exchange.param('name'));
      exchange.sendJson(200, volumeToDocker(context.remote?.shortVolume(volume) ?? volume));
    }),
    route('DELETE /volumes/{name}', (exchange) => remove(context, exchange)),
  ];
}

async function list({ engine, remote }: DockerApiContext, exchange: Exchange): Promise<void> {
  const filters = exchange.filters(['dangling', 'driver', 'label', 'name']);
  const isDangling = booleanFilter(filters, 'dangling');
  const found = (await engine.volumes.list()).map((volume) => remote?.shortVolume(volume) ?? volume);
  const problems = engine.volumes.pluginProblems();
  exchange.sendJson(200, {
    Volumes: withFilterTimeout(filters, () =>
      found.filter(
        (volume) =>
          (isDangling === undefined || isDangling === (volume.usedBy.length === 0)) &&
          matchesExactly(filters, 'driver', volume.driver) &&
          matchesPattern(filters, 'name', [volume.name]) &&
          matchesLabels(filters, volumeLabels(volume)),
      ),
    ).map((volume) => volumeToDocker(volume)),
    Warnings: problems.length === 0 ? null : problems,
  });
}

async function create({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const body = parseBody(DockerVolumeCreate, (await exchange.json()) ?? {});
  const volume = await engine.volumes.create({
    ...(body.Name ? { name: body.Name } : {}),
    ...(body.Driver ? { driver: body.Driver } : {}),
    ...(body.DriverOpts === undefined ? {} : { options: body.DriverOpts }),
    ...(body.Labels === undefined ? {} : { labels: body.Labels }),
  });
  exchange.sendJson(201, volumeToDocker(volume));
}

async function remove(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const name = exchange.param('name');
  const force = exchange.flag('force');
  if (!force || COMPOSE_USER_AGENT.test(exchange.header('user-agent') ?? '')) {
    await assertUnbound(context, name);
  }
  await context.engine.volumes.remove(name, { force });
  exchange.sendEmpty(204);
}

async function prune(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const filters = exchange.filters(['label', 'label!', 'all']);
  // Since API 1.42, only anonymous volumes are pruned unless `all` is set.
  const isAll = booleanFilter(filters, 'all') ?? !isAtLeast(exchange.version, 42);
  const isNeeded = await neededVolumes(context);
  const pruned = await context.engine.volumes.prune({
    all: isAll,
    isPrunable: (volume) => {
      const labels = volumeLabels(volume);
      return !isNeeded(volume) && matchesLabels(filters, labels) && lacksLabels(filters, labels);
    },
  });
  exchange.sendJson(200, {
    VolumesDeleted: pruned.names,
    SpaceReclaimed: pruned.reclaimedBytes,
  });
}
