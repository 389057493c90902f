import {
  DockerContainerCreate,
  booleanFilter,
  isAtLeast,
  lacksLabels,
  matchesLabels,
  parseBody,
  parseFilters,
  orOmit,
  type Filters,
} from '@skep/docker-api';
import { SwarmError, defined } from '@skep/kernel';
import { shortDigest } from '@skep/oci';

import type { ImageSummary, CommitConfig } from '../../engine/api/image-api.ts';
import type { DockerApiContext } from '../context.ts';
import { healthcheckOf } from '../convert/container-config.ts';
import {
  imageHistoryToDocker,
  imageRemovalToDocker,
  imageSummaryToDocker,
  imageToDocker,
} from '../convert/image-json.ts';
import { checkExposed } from '../convert/port.ts';
import { matchesReference } from '../convert/reference-pattern.ts';
import type { Exchange } from '../http/exchange.ts';
import { route, type Route } from '../http/router.ts';
import { imageInPath, targetName } from './image-names.ts';
import { checkPlatform, platformParameter, requirePlatform } from './image-platform.ts';
import { imagesToKeep, neededImages } from './prune-protection.ts';
import { pruneCutoff } from './prune.ts';
import { credentialsOf } from './registry-credentials.ts';

/** Routes of the local image store. Transfers are in image-transfer.ts. */
export function imageRoutes(context: DockerApiContext): Route[] {
  const { images } = context.engine;
  return [
    route('GET /images/json', (exchange) => list(context, exchange)),
    route('POST /images/prune', (exchange) => prune(context, exchange)),
    route('GET /images/{name*}/json', async (exchange) => {
      const name = imageInPath(exchange);
      const image = await images.inspect(name);
      const platform = platformParameter(exchange, 49);
      if (platform !== undefined) {
        checkPlatform(image, name, platform);
      }
      exchange.sendJson(200, {
        ...imageToDocker(image, exchange.version),
        ...(exchange.flag('manifests') ? { Descriptor: { digest: image.manifestDigest } } : {}),
      });
    }),
    route('GET /images/{name*}/history', async (exchange) => {
      const name = imageInPath(exchange);
      await requirePlatform(context, name, platformParameter(exchange, 48));
      const history = await images.history(name);
      exchange.sendJson(200, history.map(imageHistoryToDocker));
    }),
    route('POST /images/{name*}/tag', async (exchange) => {
      const target = targetName(exchange);
      if (target === undefined) {
        throw new SwarmError('invalid_argument', 'repository name must have at least one component');
      }
      await images.tag(imageInPath(exchange), target);
      exchange.sendEmpty(201);
    }),
    route('DELETE /images/{name*}', async (exchange) => {
      const name = imageInPath(exchange);
      await requirePlatform(context, name, platformParameter(exchange, 50, 'platforms'));
      if (!exchange.flag('force')) {
        await assertNotNeeded(context, name);
      }
      const removal = await images.remove(name, { force: exchange.flag('force') });
      exchange.sendJson(200, imageRemovalToDocker(removal));
    }),
    route('GET /distribution/{name*}/json', (exchange) => distribution(context, exchange)),
    route('POST /commit', (exchange) => commit(context, exchange)),
  ];
}

const LIST_FILTERS = ['before', 'dangling', 'label', 'reference', 'since', 'until'];

async function list({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const filters = new Map(exchange.filters(LIST_FILTERS));
  const legacyName = isAtLeast(exchange.version, 41) ? undefined : exchange.text('filter');
  if (legacyName !== undefined) {
    filters.set('reference', [...(filters.get('reference') ?? []), legacyName]);
  }
  const images = await engine.images.list();
  const counts = exchange.flag('shared-size') ? (await engine.diskUsage()).images : [];
  const shared = new Map(counts.map(({ id, sharedBytes }) => [id, sharedBytes]));
  const selected = await selectImages(images, filters, (ref) => engine.images.inspect(ref));
  exchange.sendJson(
    200,
    selected.map((image) => {
      const summary = imageSummaryToDocker(image, exchange.version);
      return shared.size === 0 ? summary : { ...summary, SharedSize: shared.get(image.id) ?? 0 };
    }),
  );
}

async function selectImages(
  images: readonly ImageSummary[],
  filters: Filters,
  inspect: (ref: string) => Promise<ImageSummary>,
): Promise<ImageSummary[]> {
  const timesOf = (key: string): Promise<number[]> =>
    Promise.all((filters.get(key) ?? []).map(async (ref) => (await inspect(ref)).createdAtMs));
  const beforeMs = Math.min(...(await timesOf('before')));
  const sinceMs = Math.max(...(await timesOf('since')));
  const cutoffMs = pruneCutoff(filters, LIST_FILTERS, Date.now());
  const isDangling = booleanFilter(filters, 'dangling');
  const references = filters.get('reference') ?? [];
  return images
    .filter(
      (image) =>
        (isDangling === undefined || isDangling === (image.tags.length === 0)) &&
        image.createdAtMs < beforeMs &&
        image.createdAtMs > sinceMs &&
        image.createdAtMs < cutoffMs &&
        matchesLabels(filters, image.labels),
    )
    .flatMap((image) => withReferences(image, references))
    .toSorted((a, b) => b.createdAtMs - a.createdAtMs || (a.id < b.id ? -1 : 1));
}

/** Applies a `reference` filter: keeps only the matching names, and drops an image that has none. */
function withReferences(image: ImageSummary, references: readonly string[]): ImageSummary[] {
  if (references.length === 0) {
    return [image];
  }
  const matches = (name: string): boolean => references.some((pattern) => matchesReference(pattern, name));
  const tags = image.tags.filter(matches);
  const digests = image.digests.filter(matches);
  return tags.length + digests.length === 0 ? [] : [{ ...image, tags, digests }];
}

/** @throws SwarmError with status 409 if the removal would delete an image that the cluster needs. */
async function assertNotNeeded(context: DockerApiContext, name: string): Promise<void> {
  const { id, tags, digests, containers } = await context.engine.images.inspect(name);
  // The engine then only removes a name, or reports the conflict itself.
  if (containers > 0 || tags.length > (digests.includes(name) ? 0 : 1)) {
    return;
  }
  const reason = (await neededImages(context, [id])).get(id);
  if (reason !== undefined) {
    const message = `conflict: unable to delete ${shortDigest(id)} (must be forced) - ${reason}`;
    throw new SwarmError('failed_precondition', message, { details: { dockerStatus: 409 } });
  }
}

async function prune(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const { engine } = context;
  const filters = parseFilters(exchange.text('filters'));
  const cutoffMs = pruneCutoff(filters, ['dangling', 'label', 'label!', 'until'], Date.now());
  const isDanglingOnly = booleanFilter(filters, 'dangling') ?? true;
  const unused = (await engine.images.list())
    .filter(
      (image) =>
        image.containers === 0 &&
        (!isDanglingOnly || image.tags.length === 0) &&
        image.createdAtMs < cutoffMs &&
        matchesLabels(filters, image.labels) &&
        lacksLabels(filters, image.labels),
    )
    .map(({ id }) => id);
  const needed = await imagesToKeep(context, unused);
  const prunable = new Set(unused.filter((id) => !needed.has(id)));
  const removal = await engine.images.prune({
    all: !isDanglingOnly,
    isPrunable: ({ id }) => prunable.has(id),
  });
  const deletions = imageRemovalToDocker(removal);
  exchange.sendJson(200, {
    ImagesDeleted: deletions.length === 0 ? null : deletions,
    SpaceReclaimed: removal.reclaimedBytes,
  });
}

async function distribution({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const found = await engine.images.resolveDigest(exchange.param('name'), {
    ...credentialsOf(exchange),
    isForAllNodes: true,
    signal: exchange.signal,
  });
  exchange.sendJson(200, {
    Descriptor: { mediaType: found.mediaType, digest: found.digest, size: found.sizeBytes },
    Platforms: found.platforms.map(({ architecture, os, variant }) => ({
      architecture,
      os,
      ...(variant === '' ? {} : { variant }),
    })),
  });
}

async function commit({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const container = exchange.text('container');
  if (container === undefined) {
    throw new SwarmError('invalid_argument', 'no container specified: container is required');
  }
  const config = commitConfigOf(parseBody(DockerContainerCreate, (await exchange.json()) ?? {}));
  const comment = exchange.text('comment');
  const author = exchange.text('author');
  const id = await engine.images.commit(
    container,
    defined({
      reference: targetName(exchange),
      config,
      message: comment,
      author,
      changes: exchange.query.getAll('changes').filter((change) => change !== ''),
      pause: exchange.flag('pause', isAtLeast(exchange.version, 13)),
    }),
  );
  exchange.sendJson(201, { Id: id });
}

/** Converts the body of `POST /commit`. Its other fields describe a container and are not part of an image. */
function commitConfigOf(body: DockerContainerCreate): CommitConfig {
  return defined<CommitConfig>({
    cmd: orOmit(body.Cmd),
    entrypoint: body.Entrypoint,
    env: body.Env,
    labels: body.Labels,
    user: orOmit(body.User),
    workingDir: orOmit(body.WorkingDir),
    stopSignal: orOmit(body.StopSignal),
    exposedPorts: body.ExposedPorts && checkExposed(Object.keys(body.ExposedPorts)),
    volumes: body.Volumes && Object.keys(body.Volumes),
    healthcheck: body.Healthcheck && healthcheckOf(body.Healthcheck),
    shell: orOmit(body.Shell),
    onBuild: orOmit(body.OnBuild),
  });
}
