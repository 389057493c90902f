import { pipeline } from 'node:stream/promises';

import { SwarmError, defined } from '@skep/kernel';
import {
  familiarReference,
  formatPlatform,
  formatReference,
  parseReferenceParts,
  repositoryName,
  type ImageReference,
} from '@skep/oci';

import type { ImageApi } from '../../engine/api/image-api.ts';
import type { DockerApiContext } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';
import { ProgressStream } from '../http/progress-stream.ts';
import { route, type Route } from '../http/router.ts';
import { isRepository, localTags, targetName, withTagParameter } from './image-names.ts';
import { checkPulledPlatform, platformParameter, requirePlatform } from './image-platform.ts';
import { credentialsOf } from './registry-credentials.ts';

/** Routes that transfer images. They must precede those of images.ts, because `{name*}` is greedy. */
export function imageTransferRoutes(context: DockerApiContext): Route[] {
  return [
    route('POST /images/create', (exchange) => create(context, exchange)),
    route('POST /images/load', (exchange) => load(context, exchange)),
    route('GET /images/get', (exchange) => save(context, exchange)),
    route('GET /images/{name*}/get', (exchange) => save(context, exchange)),
    route('POST /images/{name*}/push', (exchange) => push(context, exchange)),
  ];
}

async function create({ engine: { images } }: DockerApiContext, exchange: Exchange): Promise<void> {
  const fromImage = exchange.text('fromImage');
  await (fromImage === undefined
    ? importRootfs(images, exchange)
    : pull(images, exchange, withTagParameter(fromImage, exchange)));
}

async function pull(images: ImageApi, exchange: Exchange, requested: ImageReference): Promise<void> {
  const name = familiarReference(requested);
  const options = defined({
    ...credentialsOf(exchange),
    platform: exchange.text('platform'),
    signal: exchange.signal,
  });
  const references = isRepository(requested)
    ? (await images.listTags(name, options)).map((tag) => ({ ...requested, tag }))
    : [requested];
  if (references.length === 0) {
    throw new SwarmError('not_found', `repository ${name} has no tags`);
  }
  const progress = new ProgressStream(exchange);
  await progress.run(async () => {
    let isNew = false;
    for (const reference of references) {
      let hasHeading = false;
      const pulled = await images.pull(familiarReference(reference), {
        ...options,
        onProgress: (step) => {
          if (!hasHeading) {
            hasHeading = true;
            progress.write({
              status: `Pulling from ${reference.path}`,
              id: reference.tag ?? formatReference(reference),
            });
          }
          // These lines are written below.
          if (!/^(Digest|Status): /.test(step.status)) {
            progress.onProgress(step);
          }
        },
      });
      progress.write({ status: `Digest: ${pulled.digest}` });
      isNew ||= pulled.isNew;
    }
    progress.write({
      status: `Status: ${isNew ? 'Downloaded newer image' : 'Image is up to date'} for ${name}`,
    });
    for (const reference of references) {
      await checkPulledPlatform(images, familiarReference(reference), options);
    }
  });
}

async function importRootfs(images: ImageApi, exchange: Exchange): Promise<void> {
  const url = importUrl(exchange.text('fromSrc') ?? '');
  // The image's comment must not contain the credentials or the query.
  const source = url === undefined ? '-' : `${url.origin}${url.pathname}`;
  const message = exchange.text('message') ?? `Imported from ${source}`;
  const platform = exchange.text('platform');
  const progress = new ProgressStream(exchange);
  await progress.run(async () => {
    const id = await images.importRootfs(
      url ?? exchange.body,
      defined({
        signal: exchange.signal,
        reference: targetName(exchange),
        message,
        platform,
        changes: exchange.query.getAll('changes').filter((change) => change !== ''),
      }),
    );
    progress.write({ status: id });
  });
}

/** Returns undefined for `-`, which is the request body. As in Docker, the default scheme is http. */
function importUrl(source: string): URL | undefined {
  if (source === '-') {
    return undefined;
  }
  const url = URL.parse(/^[./]|:\/\//.test(source) ? source : `http://${source}`);
  if (url === null || !['http:', 'https:'].includes(url.protocol)) {
    throw new SwarmError(
      'invalid_argument',
      'fromSrc: invalid source: use an http or https URL, or "-" for the request body',
    );
  }
  return url;
}

async function load({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const platform = platformParameter(exchange, 48);
  const progress = new ProgressStream(exchange, { isQuiet: exchange.flag('quiet') });
  await progress.run(async () => {
    // Like Docker, report a bad archive inside the stream.
    progress.open();
    const loaded = await engine.images.load(
      exchange.body,
      defined({
        onProgress: progress.onProgress,
        platform: platform === undefined ? undefined : formatPlatform(platform),
      }),
    );
    for (const { imageId, tags } of loaded) {
      const lines =
        tags.length === 0 ? [`Loaded image ID: ${imageId}`] : tags.map((tag) => `Loaded image: ${tag}`);
      for (const line of lines) {
        progress.write({ stream: `${line}\n` });
      }
    }
  });
}

async function save(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const named = exchange.param('name');
  const names = named === '' ? exchange.query.getAll('names').flatMap((text) => text.split(',')) : [named];
  const requested = names.filter((name) => name !== '');
  if (requested.length === 0) {
    throw new SwarmError('invalid_argument', 'no image specified: names is required');
  }
  const platform = platformParameter(exchange, 48);
  const { images } = context.engine;
  const refs: string[] = [];
  for (const name of requested) {
    const parsed = parseReferenceParts(name);
    const tags = parsed.ok && isRepository(parsed.value) ? await localTags(images, parsed.value) : [];
    refs.push(...(tags.length === 0 ? [name] : tags.map(familiarReference)));
  }
  for (const ref of refs) {
    await requirePlatform(context, ref, platform);
  }
  await pipeline(await images.save(refs), exchange.startStream('application/x-tar'));
}

async function push(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const { images } = context.engine;
  const requested = withTagParameter(exchange.param('name'), exchange);
  if (requested.digest !== undefined) {
    throw new SwarmError('invalid_argument', 'cannot push a digest reference');
  }
  const tags = await localTags(images, requested);
  const references = isRepository(requested) && tags.length > 0 ? tags : [requested];
  for (const reference of references) {
    await requirePlatform(context, familiarReference(reference), platformParameter(exchange, 46));
  }
  const progress = new ProgressStream(exchange);
  const options = { ...credentialsOf(exchange), onProgress: progress.onProgress, signal: exchange.signal };
  await progress.run(async () => {
    progress.write({ status: `The push refers to repository [${repositoryName(requested)}]` });
    for (const reference of references) {
      const { tag = 'latest' } = reference;
      if (tags.length > 0 && !tags.some((each) => each.tag === tag)) {
        throw new SwarmError('not_found', `tag does not exist: ${familiarReference(reference)}`);
      }
      const { digest, sizeBytes } = await images.push(familiarReference(reference), options);
      progress.write({ status: `${tag}: digest: ${digest} size: ${String(sizeBytes)}` });
      progress.write({ progressDetail: {}, aux: { Tag: tag, Digest: digest, Size: sizeBytes } });
    }
  });
}
