import { join } from 'node:path';

import { SwarmError, defined, isSwarmError, unwrap } from '@skep/kernel';
import { parseReference, type StoredImage } from '@skep/oci';

import type { BuildRequest, NamedContext } from '../api/build-api.ts';
import type { ImageApi } from '../api/image-api.ts';
import type { EngineContext } from '../state/engine-context.ts';
import type { KeyedMutex } from '../state/keyed-mutex.ts';
import { writeImageDirectory } from './base-images.ts';
import { openSource } from './build-context.ts';
import { contextName } from './build-needs.ts';
import type { BuilderStorage } from './builder-storage.ts';
import type { BaseUse, Dockerfile } from './dockerfile.ts';
import { DEFAULT_SHELL, EMPTY_SETTING, assignmentOf } from './dockerfile-variables.ts';
import { contextId, type Provided } from './rewrite-scope.ts';

export interface BuildParts {
  readonly context: EngineContext;
  readonly images: ImageApi;
  readonly storage: BuilderStorage;
  /** One build after the other of the same Dockerfile: side by side each would make its first steps anew. */
  readonly turns: KeyedMutex;
}

export interface Build {
  readonly id: string;
  readonly request: BuildRequest;
  readonly work: string;
  /** What the builder calls an image or a context by -> name in the Dockerfile. */
  readonly names: Map<string, string>;
  /** What must stay until the build has ended. */
  readonly pins: (() => void)[];
}

/** What a Dockerfile takes from outside, ready for the builder. */
export interface BroughtBases {
  /** By the names in the Dockerfile. */
  readonly provided: ReadonlyMap<string, Provided>;
  readonly images: readonly StoredImage[];
  /** Directories of contexts by the ids that the builder has for them. */
  readonly directories: ReadonlyMap<string, string>;
}

/**
 * Makes sure that each image that the Dockerfile is based on is in the store, and in the builder's storage under its id;
 * a context of the same name takes its place.
 */
export async function bringBases(
  parts: BuildParts,
  build: Build,
  wanted: {
    readonly dockerfile: Dockerfile;
    readonly needed: ReadonlySet<number>;
    readonly contexts: ReadonlyMap<string, NamedContext>;
  },
): Promise<BroughtBases> {
  const provided = new Map<string, Provided>();
  const directories = new Map<string, string>();
  const images = new Map<string, StoredImage>();
  for (const use of wanted.dockerfile.uses.filter(({ stage }) => wanted.needed.has(stage))) {
    if (provided.has(use.name)) {
      continue;
    }
    const context = wanted.contexts.get(contextName(use.name));
    if (context !== undefined && context.kind !== 'image') {
      const id = contextId(contextName(use.name));
      if (!directories.has(id)) {
        const root = join(build.work, `context-${String(directories.size)}`);
        const place = { root, pool: parts.context.pool, signal: build.request.signal };
        directories.set(id, (await openSource(context, place)).directory);
      }
      provided.set(use.name, { id, isDirectory: true, setting: EMPTY_SETTING });
      build.names.set(id, use.name);
      continue;
    }
    const image = await at(wanted.dockerfile, use, () =>
      findBase(parts, build.request, context?.reference ?? use.name),
    );
    images.set(image.id, image);
    provided.set(use.name, providedBy(image));
    build.names.set(hexOf(image.id), use.name);
    build.pins.push(
      parts.context.images.pin([image.id, ...image.manifest.layers.map(({ digest }) => digest)]),
    );
  }
  await handOver(parts, build, [...images.values()]);
  return { provided, images: [...images.values()], directories };
}

function providedBy({ id, config }: StoredImage): Provided {
  const env = config.env.map(assignmentOf).map(({ name, value = '' }) => [name, value] as const);
  const shell = config.shell.length === 0 ? DEFAULT_SHELL : config.shell;
  const workingDir = config.workingDir === '' ? '/' : config.workingDir;
  const setting = { ...EMPTY_SETTING, env: Object.fromEntries(env), shell, workingDir };
  return { id: hexOf(id), isDirectory: false, setting, triggers: config.onBuild };
}

/** A failure that has to do with an image says which line wants it. */
async function at<T>({ stages }: Dockerfile, use: BaseUse, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error: unknown) {
    const instruction = stages[use.stage]?.instructions.find(
      ({ start, end }) => start <= use.start && use.end <= end,
    );
    if (!isSwarmError(error) || instruction === undefined) {
      throw error;
    }
    const { code, message, details, fields, temporary } = error;
    const lines = [instruction.line, instruction.lastLine];
    throw new SwarmError(code, message, { cause: error, fields, temporary, details: { ...details, lines } });
  }
}

async function findBase(
  { context, images }: BuildParts,
  request: BuildRequest,
  name: string,
): Promise<StoredImage> {
  if (name === '') {
    throw new SwarmError(
      'invalid_argument',
      'base name should not be blank: a variable of FROM has no value',
    );
  }
  const local = context.images.find(name);
  // An id is in no registry.
  if (local !== undefined && (request.pull !== true || hexOf(local.id).startsWith(hexOf(name)))) {
    return local;
  }
  const reference = unwrap(parseReference(name));
  const credentials = await request.credentials?.(reference.domain);
  const pulled = await images.pull(
    name,
    defined({
      credentials,
      platform: request.platform,
      onProgress: request.onProgress,
      signal: request.signal,
    }),
  );
  return context.images.get(pulled.imageId);
}

/** Brings images into the builder's storage. */
async function handOver(parts: BuildParts, build: Build, images: readonly StoredImage[]): Promise<void> {
  const { context, storage } = parts;
  const known = new Set((await storage.images()).map((image) => image.id));
  for (const [index, image] of images.entries()) {
    if (!known.has(hexOf(image.id))) {
      const directory = join(build.work, `base-${String(index)}`);
      await writeImageDirectory(context.images, image, directory);
      const policy = `--signature-policy=${storage.configurationPath('policy.json')}`;
      await storage.ask(build.id, ['pull', '--quiet', policy, `dir:${directory}`], build.request.signal);
    }
  }
}

export function hexOf(imageId: string): string {
  return imageId.replace(/^sha256:/, '');
}
