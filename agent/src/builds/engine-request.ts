import { createReadStream } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';

import { SwarmError, defined } from '@skep/kernel';
import type { BuildOptions, BuildQuota } from '@skep/model';

import type { BuildRequest, BuildSource, NamedContext } from '../engine/api/build-api.ts';

const IMAGE_SCHEME = 'docker-image://';
const CPU_PERIOD_US = 100_000;

/**
 * Converts the options and the uploaded archives of a build to a request for the engine. The builder reads named
 * contexts in any order, so their archives are written to `scratch` first.
 */
export async function toEngineRequest(
  options: BuildOptions,
  input: Readable,
  scratch: string,
  { nanoCpus, memoryBytes }: Pick<BuildQuota, 'nanoCpus' | 'memoryBytes'> = {},
): Promise<BuildRequest> {
  const { remote, contexts = [], secrets = {}, network, shmBytes, ulimits } = options;
  const { dockerfile, dockerfileText, buildArgs, labels, target, platform } = options;
  const { extraHosts, cacheFrom, noCache, pull } = options;
  const named: [string, NamedContext][] = [];
  for (const [index, context] of contexts.entries()) {
    if ('url' in context) {
      const { name, url } = context;
      const isImage = url.startsWith(IMAGE_SCHEME);
      named.push([
        name,
        isImage ? { kind: 'image', reference: url.slice(IMAGE_SCHEME.length) } : remoteSource(url),
      ]);
    } else {
      const path = join(scratch, String(index));
      await mkdir(scratch, { recursive: true, mode: 0o700 });
      await writeFile(path, take(input, context));
      named.push([
        context.name,
        { kind: 'archive', archive: Readable.from(readLater(path), { objectMode: false }) },
      ]);
    }
  }
  const values = new Map(Object.entries(secrets).map(([id, base64]) => [id, Buffer.from(base64, 'base64')]));
  return defined<BuildRequest>({
    source: remote === undefined ? { kind: 'archive', archive: input } : remoteSource(remote),
    contexts: Object.fromEntries(named),
    secret: (id) => Promise.resolve(values.get(id)),
    networkMode: network,
    resources: defined({
      ...{ shmBytes, ulimits, memoryBytes },
      memorySwapBytes: memoryBytes,
      cpuPeriodUs: nanoCpus && CPU_PERIOD_US,
      cpuQuotaUs: nanoCpus && Math.round((nanoCpus / 1e9) * CPU_PERIOD_US),
    }),
    isSerial: (nanoCpus ?? memoryBytes) === undefined ? undefined : true,
    ...{
      dockerfile,
      dockerfileText,
      buildArgs,
      labels,
      target,
      platform,
      extraHosts,
      cacheFrom,
      noCache,
      pull,
    },
  });
}

/** Any text that is not an HTTP URL of an archive must be a Git URL, which the builder validates. */
function remoteSource(url: string): BuildSource {
  const isDownload = /^https?:\/\//.test(url) && !/^[^#?]*\.git(?:[#?]|$)/.test(url);
  return { kind: isDownload ? 'url' : 'git', url };
}

/** Opens the file only if a step reads the context. */
async function* readLater(path: string): AsyncGenerator<Buffer> {
  yield* createReadStream(path) as AsyncIterable<Buffer>;
}

/** Yields the archive of a context, and leaves the rest of the input unread. */
async function* take(
  input: Readable,
  { name, sizeBytes }: { readonly name: string; readonly sizeBytes: number },
): AsyncGenerator<Buffer> {
  let remainingBytes = sizeBytes;
  for await (const chunk of input.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    if (chunk.length >= remainingBytes) {
      input.unshift(chunk.subarray(remainingBytes));
      yield chunk.subarray(0, remainingBytes);
      return;
    }
    remainingBytes -= chunk.length;
    yield chunk;
  }
  throw new SwarmError(
    'invalid_argument',
    `the upload ended ${String(remainingBytes)} bytes before the end of the context ${name}; check its sizeBytes`,
  );
}
