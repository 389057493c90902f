import { SwarmError, isSwarmError } from '@skep/kernel';
import type { ImageSource, RpcRequest, RpcResponse } from '@skep/wire';

/** Limit on failed attempts for one image. */
const FAILURES_MAX = 20;

/** The operations by which an image is located and downloaded. */
export interface ImageWays<T> {
  /** Queries the leader. Returns undefined if it is unavailable. */
  ask(question: RpcRequest<'findImage'>): Promise<RpcResponse<'findImage'> | undefined>;
  /** Pulls from peers, and calls `failed` for each one that fails. */
  fetch(manifest: string, sources: readonly ImageSource[], failed: (nodeId: string) => void): Promise<T>;
  /** Pulls from the registry. */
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
  ways: ImageWays<T>,
  refusal?: { readonly cause: unknown },
): Promise<T> {
  return new Search(image, ways, refusal).run();
}

class Search<T> {
  readonly #image: string;
  readonly #ways: ImageWays<T>;
  readonly #failedNodes = new Set<string>();
  /** Set once the registry pull has failed. */
  #refusal: { readonly cause: unknown } | undefined;
  #failures = 0;
  #lastFailure: unknown;

  constructor(image: string, ways: ImageWays<T>, refusal: { readonly cause: unknown } | undefined) {
    this.#image = image;
    this.#ways = ways;
    this.#refusal = refusal;
  }

  async run(): Promise<T> {
    while (this.#failures < FAILURES_MAX) {
      const found = await this.#follow(await this.#ask());
      if (found !== undefined) {
        return found.image;
      }
    }
    throw this.#refusal === undefined ? this.#lastFailure : this.#refusal.cause;
  }

  async #ask(): Promise<RpcResponse<'findImage'> | undefined> {
    try {
      return await this.#ways.ask({
        image: this.#image,
        failedNodes: [...this.#failedNodes],
        hasRegistryFailed: this.#refusal !== undefined,
      });
    } catch (error) {
      // For a tag that no node has, only the registry's error explains why the image is missing.
      const isForRegistry = isSwarmError(error, 'not_found') && !this.#image.includes('@');
      throw this.#refusal !== undefined && (isForRegistry || hasReason(this.#refusal.cause))
        ? this.#refusal.cause
        : error;
    }
  }

  /** Returns undefined if the leader must be queried again. */
  async #follow(answer: RpcResponse<'findImage'> | undefined): Promise<{ readonly image: T } | undefined> {
    if (answer?.t === 'wait') {
      await this.#ways.pause(answer.afterMs);
      return undefined;
    }
    if (answer?.t === 'nodes') {
      const sources = answer.sources.filter(({ nodeId }) => !this.#failedNodes.has(nodeId));
      if (sources.length > 0) {
        return this.#try(() => this.#fetch(answer.manifest, sources));
      }
    }
    if (this.#refusal !== undefined) {
      throw this.#refusal.cause;
    }
    return answer?.t === 'registry' ? this.#try(() => this.#pull()) : { image: await this.#ways.pull() };
  }

  async #try(way: () => Promise<T>): Promise<{ readonly image: T } | undefined> {
    try {
      return { image: await way() };
    } catch (error) {
      if (isOurs(error)) {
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
      return await this.#ways.fetch(manifest, sources, (nodeId) => this.#failedNodes.add(nodeId));
    } catch (error) {
      if (this.#failedNodes.size === before) {
        sources.forEach(({ nodeId }) => this.#failedNodes.add(nodeId));
      }
      throw error;
    }
  }

  async #pull(): Promise<T> {
    try {
      return await this.#ways.pull();
    } catch (cause) {
      this.#refusal = { cause };
      throw cause;
    }
  }
}

/** Whether an error tells the user what to do, such as logging in. */
function hasReason(error: unknown): boolean {
  return error instanceof SwarmError && error.details['reason'] !== undefined;
}

/** Whether no other source would help: the disk is full or the request was cancelled. */
function isOurs(error: unknown): boolean {
  return (
    isSwarmError(error, 'cancelled') ||
    (isSwarmError(error, 'resource_exhausted') && error.details['noSpace'] === true)
  );
}
