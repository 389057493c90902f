import type { Logger } from 'pino';

import { processTimers, withTimeout } from '@skep/io/timers';
import { SwarmError, errorMessage, isSwarmError, type Timers } from '@skep/kernel';

import type { ImageApi } from '../../engine/api/image-api.ts';
import type { ObtainImage } from '../../images/node-images.ts';
import {
  pullAuthenticated,
  type AuthenticatedPullPorts,
  type NeededImage,
  type GetPullCredentials,
} from './authenticated-pull.ts';
import { ExpiringKeys } from './expiring-keys.ts';

/** The minimum interval between registry checks for a local tag, and the timeout of one check. */
const FRESH_MS = 10_000;
const REVALIDATE_TIMEOUT_MS = 2_000;
/** The delay before the next check after a failed one. */
const UNREACHABLE_MS = 60_000;
/** A revision keeps the resolved digest, so this check waits longer before it settles for the local image. */
const RESOLVE_TIMEOUT_MS = 5_000;
const OUTAGE_CODES: ReadonlySet<string> = new Set(['unavailable', 'deadline_exceeded', 'resource_exhausted']);

type Images = Pick<ImageApi, 'has' | 'pull' | 'registryDigest' | 'repoDigest'>;

export interface ImagePullerOptions {
  readonly log: Logger;
  readonly nowMs: () => number;
  /** Defaults to the process timers. */
  readonly timers?: Timers;
  /** If absent, all pulls are anonymous. */
  readonly getCredentials?: GetPullCredentials;
  /** If absent, all images are pulled from their registry. */
  readonly obtain?: ObtainImage | undefined;
}

interface ActivePull {
  readonly done: Promise<void>;
  /** The service whose credentials the pull uses. */
  readonly serviceName: string;
}

/**
 * Ensures that a task's image is on this node, and deduplicates concurrent pulls. A local image with a digest is used
 * as is. A local tag is revalidated against the registry, and used anyway if that fails.
 */
export class ImagePuller {
  readonly #images: Images;
  readonly #log: Logger;
  readonly #nowMs: () => number;
  readonly #timers: Timers;
  readonly #getCredentials: GetPullCredentials;
  readonly #obtain: ObtainImage;
  readonly #pulling = new Map<string, ActivePull>();
  readonly #resolving = new Map<string, Promise<string>>();
  readonly #fresh = new ExpiringKeys();

  constructor(images: Images, options: ImagePullerOptions) {
    this.#images = images;
    this.#log = options.log;
    this.#nowMs = options.nowMs;
    this.#timers = options.timers ?? processTimers;
    this.#getCredentials = options.getCredentials ?? (() => Promise.resolve(undefined));
    this.#obtain = options.obtain ?? ((_image, pull) => pull());
  }

  /** @throws SwarmError if the image is not local and cannot be pulled. */
  async ensure(image: NeededImage): Promise<void> {
    const { reference } = image;
    const isLocal = await this.#images.has(reference);
    if (isLocal && reference.includes('@sha256:')) {
      return;
    }
    if (isLocal && this.#fresh.has(reference, this.#nowMs())) {
      return;
    }
    const active = this.#pulling.get(reference);
    if (active !== undefined) {
      await this.#join(active, image);
      return;
    }
    const done = this.#pull(image, isLocal).finally(() => this.#pulling.delete(reference));
    this.#pulling.set(reference, { done, serviceName: image.serviceName });
    await done;
  }

  /** See {@link ImageApi.repoDigest}. */
  repoDigest(reference: string, imageId: string): string | undefined {
    return this.#images.repoDigest(reference, imageId);
  }

  /**
   * Does what `ensure` does, and returns the current digest of the tag. Undefined for an image that only nodes have.
   * While the registry is unavailable, `fallback` takes precedence over the local tag, which may be older.
   */
  async resolve(image: NeededImage, fallback?: string): Promise<string | undefined> {
    const { reference } = image;
    let local: string | undefined;
    try {
      await this.ensure(image);
      local = this.#images.repoDigest(reference);
      // `ensure` does not wait for the download of a newer image.
      return local === undefined ? undefined : await this.#lookUp(image);
    } catch (error) {
      const digest =
        isSwarmError(error) && OUTAGE_CODES.has(error.code) ? (fallback ?? local) : (local ?? fallback);
      if (digest === undefined) {
        throw error;
      }
      this.#log.info(
        { image: reference, digest, err: errorMessage(error) },
        'failed to resolve a tag; using its last known digest',
      );
      return digest;
    }
  }

  /** The tasks of a service share one request. */
  #lookUp(image: NeededImage): Promise<string> {
    const key = `${image.serviceName} ${image.reference}`;
    const ports: AuthenticatedPullPorts<string> = {
      pull: (name, options) => this.#images.registryDigest(name, options),
      getCredentials: this.#getCredentials,
    };
    const lookup =
      this.#resolving.get(key) ??
      this.#orTimeout(pullAuthenticated(ports, image, true), RESOLVE_TIMEOUT_MS).finally(() =>
        this.#resolving.delete(key),
      );
    this.#resolving.set(key, lookup);
    return lookup;
  }

  /** Joins a pull in progress. If another service's credentials were rejected, retries with this service's. */
  async #join({ done, serviceName }: ActivePull, image: NeededImage): Promise<void> {
    try {
      await done;
    } catch (error) {
      if (serviceName === image.serviceName || !isSwarmError(error, 'unauthenticated')) {
        throw error;
      }
      await this.ensure(image);
    }
  }

  async #pull(image: NeededImage, isLocal: boolean): Promise<void> {
    const { reference } = image;
    const startMs = this.#nowMs();
    const pull = this.#obtain(reference, () =>
      pullAuthenticated(
        {
          pull: (name, options) => this.#images.pull(name, { ...options, isRegistryOnly: true }),
          getCredentials: this.#getCredentials,
        },
        image,
        isLocal,
      ),
    );
    try {
      const pulled = await (isLocal ? this.#orTimeout(pull, REVALIDATE_TIMEOUT_MS) : pull);
      if (pulled.isNew) {
        this.#log.info({ image: reference, durMs: this.#nowMs() - startMs }, 'pulled image');
      }
      this.#fresh.add(reference, { nowMs: this.#nowMs(), forMs: FRESH_MS });
    } catch (error) {
      if (!isLocal) {
        throw error instanceof SwarmError
          ? error
          : new SwarmError('internal', errorMessage(error), { cause: error });
      }
      this.#fresh.add(reference, { nowMs: this.#nowMs(), forMs: UNREACHABLE_MS });
      this.#log.info(
        { image: reference, err: errorMessage(error) },
        'failed to check the registry for a newer image; using the local image',
      );
    }
  }

  /** After the timeout the pull continues in the background, for the next task. */
  #orTimeout<T>(work: Promise<T>, timeoutMs: number): Promise<T> {
    const message = `timed out after ${String(timeoutMs)} ms`;
    return withTimeout(work, timeoutMs, message, this.#timers);
  }
}
