import { SwarmError, errorMessage, unwrap } from '@skep/kernel';
import {
  RegistryClient,
  parseImageConfig,
  parseReference,
  repositoryName,
  type ImageHistory,
  type ImageManifest,
  type Platform,
} from '@skep/oci';

import { readRemoteImage } from '../../image/remote-config.ts';
import { readInlineCache } from '../cache/inline-cache.ts';
import type { Layer, StepResult } from '../cache/step-result.ts';
import type { Build } from '../session/build.ts';
import { layersOf } from '../session/snapshot.ts';
import { findLocalImage, findProjectImage } from '../sources/project-images.ts';

const METADATA_TIMEOUT_MS = 30_000;

interface CacheImage {
  readonly manifest: ImageManifest;
  readonly configBytes: Buffer;
}

/** The steps of the `--cache-from` images. A layer is downloaded only when a step needs it. */
export class CacheImport {
  readonly #build: Build;
  readonly #results = new Map<string, StepResult>();
  /** By the digest of a layer. */
  readonly #clients = new Map<string, RegistryClient>();
  readonly #histories: (readonly ImageHistory[])[] = [];

  constructor(build: Build) {
    this.#build = build;
  }

  /** An image that cannot be used causes a warning: the first build of a pipeline has no cache yet. */
  async add(name: string, platform: Platform): Promise<void> {
    const { context, progress, signal } = this.#build;
    let isUsed = false;
    try {
      const local = (await findProjectImage(this.#build, name)) ?? findLocalImage(this.#build, name);
      if (local !== undefined) {
        isUsed = this.#index({ ...local, configBytes: await context.images.content.readDocument(local.id) });
      }
      // A name without a slash would be an official image, which has no cache metadata.
      if (name.includes('/')) {
        const read = (): Promise<CacheImage> => this.#readRemote(name, platform);
        isUsed ||= this.#index(await progress.internal(`importing cache manifest from ${name}`, read));
      } else if (local === undefined) {
        throw new SwarmError('not_found', 'it is not on this host; pull it first');
      }
      if (!isUsed) {
        throw new SwarmError(
          'not_found',
          'it has no cache metadata from Skep; build and push it with Skep first',
        );
      }
    } catch (error: unknown) {
      signal.throwIfAborted();
      await progress.warn(`--cache-from ${name} was skipped: ${errorMessage(error)}`);
    }
  }

  find(key: string): StepResult | undefined {
    const result = this.#results.get(key);
    // The step cache stores a result under its own keys, which the author of the image could take from another scope.
    return result === undefined || this.#build.request.cacheScope === undefined
      ? result
      : { ...result, contentKey: key, definitionKey: key };
  }

  forget({ contentKey, definitionKey }: StepResult): void {
    this.#results.delete(contentKey);
    this.#results.delete(definitionKey);
  }

  /** Whether the history of an imported image starts with these entries. */
  hasHistory(entries: readonly ImageHistory[]): boolean {
    return this.#histories.some((history) =>
      entries.every(({ createdBy }, index) => history[index]?.createdBy === createdBy),
    );
  }

  /** Downloads the archive of a layer unless the store has it. Returns false if no registry is known for it. */
  async fetch(layer: Layer): Promise<boolean> {
    const { context, signal } = this.#build;
    const client = this.#clients.get(layer.digest);
    if (client !== undefined) {
      await context.images.content.ingest(layer, (offset) => client.openBlob(layer.digest, offset, signal));
      await context.images.layers.disk.sync();
    }
    return (await context.images.content.size(layer.digest)) === layer.size;
  }

  #index({ manifest, configBytes }: CacheImage): boolean {
    const config = parseImageConfig(configBytes);
    if (!config.ok) {
      return false;
    }
    const layers = layersOf({ manifest, config: config.value });
    const results = readInlineCache(JSON.parse(configBytes.toString()), layers);
    for (const result of results ?? []) {
      this.#results.set(result.contentKey, result).set(result.definitionKey, result);
    }
    this.#histories.push(config.value.history);
    return results !== undefined;
  }

  async #readRemote(name: string, platform: Platform): Promise<CacheImage> {
    const { request, registries, workspace, signal } = this.#build;
    const reference = unwrap(parseReference(name));
    const client = new RegistryClient(
      reference,
      registries,
      (await request.credentials?.(reference.domain, repositoryName(reference))) ?? {},
    );
    workspace.defer(() => client.close());
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(METADATA_TIMEOUT_MS)]);
    const image = await readRemoteImage(client, reference, platform, deadline);
    image.manifest.layers.forEach(({ digest }) => this.#clients.set(digest, client));
    return image;
  }
}
