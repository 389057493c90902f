import { SwarmError, isSwarmError } from '@skep/kernel';
import type { ImageSource, RpcRequest, RpcResponse } from '@skep/wire';

/** Of an image that the leader keeps naming, so many ways are tried. */
const FAILURES_MAX = 20;

/** How an image comes to this node. */
export interface ImageWays<T> {
  /** Undefined: there is nobody to ask. */
  ask(question: RpcRequest<'findImage'>): Promise<RpcResponse<'findImage'> | undefined>;
  /** `failed` is told of nodes that did not give what they should. */
  fetch(manifest: string, sources: readonly ImageSource[], failed: (nodeId: string) => void): Promise<T>;
  /** From its registry. */
  pull(): Promise<T>;
  pause(durationMs: number): Promise<void>;
}

/**
 * Brings an image here by the way that the leader names: from nodes that have it, or from the registry when it is this node's
 * turn. What has failed is told, and the next way is tried. With nobody to ask it is the registry.
 * `refusal` is why the registry has not given it already.
 * @throws what the registry said, if it was asked; else what kept the nodes from giving it.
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
  /** Why the registry does not give it. */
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
      // Of a tag that no node has, the registry alone can say why there is no such image.
      const isForRegistry = isSwarmError(error, 'not_found') && !this.#image.includes('@');
      throw this.#refusal !== undefined && (isForRegistry || hasReason(this.#refusal.cause))
        ? this.#refusal.cause
        : error;
    }
  }

  /** Undefined: the leader is asked again. */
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

/** Whether an error says what people can do, such as to log in. */
function hasReason(error: unknown): boolean {
  return error instanceof SwarmError && error.details['reason'] !== undefined;
}

/** Whether no other way would help: the disk is full, or whoever asked has gone. */
function isOurs(error: unknown): boolean {
  return (
    isSwarmError(error, 'cancelled') ||
    (isSwarmError(error, 'resource_exhausted') && error.details['noSpace'] === true)
  );
}
