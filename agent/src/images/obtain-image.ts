import { SwarmError, isSwarmError } from '@skep/kernel';
import type { ImageSource, RpcRequest, RpcResponse } from '@skep/wire';

/** Limit on failed attempts for one image. */
const FAILURES_MAX = 20;

/** The operations by which an image is located and downloaded. */
export interface ImageSources<T> {
  /** Queries the leader. Returns undefined if it is unavailable. */
  locate(request: RpcRequest<'findImage'>): Promise<RpcResponse<'findImage'> | undefined>;
  /** Pulls from peers, and calls `failed` for each one that fails. */
  fetch(manifest: string, sources: readonly ImageSource[], failed: (nodeId: string) => void): Promise<T>;
  pull(): Promise<T>;
  pause(durationMs: number): Promise<void>;
}

/**
 * Obtains an image from the source that the leader chooses: peers that have it, or the registry once this node holds
 * the pull lease. Reports each failure and tries the next source. Without a leader, uses the registry.
 * `registryFailure` is set if a registry pull has already failed.
 * @throws the registry's error if it was tried, else the last error from the peers.
 */
export async function obtainImage<T>(
  image: string,
  ports: ImageSources<T>,
  registryFailure?: { readonly cause: unknown },
): Promise<T> {
  return new ImageSearch(image, ports, registryFailure).run();
}

class ImageSearch<T> {
  readonly #image: string;
  readonly #ports: ImageSources<T>;
  readonly #failedNodes = new Set<string>();
  /** Set once the registry pull has failed. */
  #registryFailure: { readonly cause: unknown } | undefined;
  #failures = 0;
  #lastFailure: unknown;

  constructor(
    image: string,
    ports: ImageSources<T>,
    registryFailure: { readonly cause: unknown } | undefined,
  ) {
    this.#image = image;
    this.#ports = ports;
    this.#registryFailure = registryFailure;
  }

  async run(): Promise<T> {
    while (this.#failures < FAILURES_MAX) {
      const found = await this.#follow(await this.#locate());
      if (found !== undefined) {
        return found.image;
      }
    }
    throw this.#registryFailure === undefined ? this.#lastFailure : this.#registryFailure.cause;
  }

  async #locate(): Promise<RpcResponse<'findImage'> | undefined> {
    try {
      return await this.#ports.locate({
        image: this.#image,
        failedNodes: [...this.#failedNodes],
        hasRegistryFailed: this.#registryFailure !== undefined,
        canRelay: true,
      });
    } catch (error) {
      // For a tag that no node has, only the registry's error explains why the image is missing.
      const isForRegistry = isSwarmError(error, 'not_found') && !this.#image.includes('@');
      throw this.#registryFailure !== undefined && (isForRegistry || hasReason(this.#registryFailure.cause))
        ? this.#registryFailure.cause
        : error;
    }
  }

  /** Returns undefined if the leader must be queried again. */
  async #follow(response: RpcResponse<'findImage'> | undefined): Promise<{ readonly image: T } | undefined> {
    if (response?.t === 'wait') {
      await this.#ports.pause(response.afterMs);
      return undefined;
    }
    if (response?.t === 'nodes') {
      const sources = response.sources.filter(({ nodeId }) => !this.#failedNodes.has(nodeId));
      if (sources.length > 0) {
        return this.#try(() => this.#fetch(response.manifest, sources));
      }
    }
    if (this.#registryFailure !== undefined) {
      throw this.#registryFailure.cause;
    }
    return response?.t === 'registry' ? this.#try(() => this.#pull()) : { image: await this.#ports.pull() };
  }

  async #try(attempt: () => Promise<T>): Promise<{ readonly image: T } | undefined> {
    try {
      return { image: await attempt() };
    } catch (error) {
      if (isLocalFailure(error)) {
        throw error;
      }
      this.#failures += 1;
      this.#lastFailure = error;
      return undefined;
    }
  }

  async #fetch(manifest: string, sources: readonly ImageSource[]): Promise<T> {
    const before = this.#failedNodes.size;
    try {
      return await this.#ports.fetch(manifest, sources, (nodeId) => this.#failedNodes.add(nodeId));
    } catch (error) {
      if (this.#failedNodes.size === before) {
        sources.forEach(({ nodeId }) => this.#failedNodes.add(nodeId));
      }
      throw error;
    }
  }

  async #pull(): Promise<T> {
    try {
      return await this.#ports.pull();
    } catch (cause) {
      this.#registryFailure = { cause };
      throw cause;
    }
  }
}

/** Whether an error tells the user what to do, such as logging in. */
function hasReason(error: unknown): boolean {
  return error instanceof SwarmError && error.details['reason'] !== undefined;
}

/** Whether no other source would help: the disk is full or the request was cancelled. */
function isLocalFailure(error: unknown): boolean {
  return (
    isSwarmError(error, 'cancelled') ||
    (isSwarmError(error, 'resource_exhausted') && error.details['noSpace'] === true)
  );
}
