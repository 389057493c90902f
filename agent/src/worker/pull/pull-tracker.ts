import { resolvesWithin } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';
import type { HostResponse } from '@skep/wire';

import type {
  ImageApi,
  PullResult,
  RegistryCredentials,
  TransferProgress,
} from '../../engine/api/image-api.ts';
import type { ObtainImage } from '../../images/node-images.ts';
import { tryCredentials } from './try-credentials.ts';

/** Long-poll timeout. It must stay below the 30 s that a manager waits for a forwarded request. */
const POLL_TIMEOUT_MS = 10_000;
/** Clients poll again immediately. An older result is discarded, because the image may have changed since. */
const RESULT_TTL_MS = 60_000;
/** Limit for pulls in progress plus results that were not collected. */
const PULLS_MAX = 100;

type PullStatus = HostResponse<'pullImage'>;

interface Pull {
  readonly layers: Map<string, TransferProgress>;
  status: string;
  endedAtMs: number | undefined;
  readonly done: Promise<void>;
}

/** Tags the pulled image. */
export interface Tagging {
  readonly tag: string;
  /** Ensures that the image exists under the tag. Calls `fetch` if it is missing. */
  readonly ensure: (fetch: () => Promise<PullResult>) => Promise<void>;
}

/** Tracks the pulls that users request. A pull continues in the background, and clients long-poll for its progress. */
export class PullTracker {
  readonly #pull: ImageApi['pull'];
  readonly #pollTimeoutMs: number;
  readonly #nowMs: () => number;
  readonly #obtain: ObtainImage;
  readonly #pulls = new Map<string, Pull>();

  /** Without `obtain`, all images are pulled from their registry. */
  constructor(
    pull: ImageApi['pull'],
    pollTimeoutMs = POLL_TIMEOUT_MS,
    nowMs = Date.now,
    obtain: ObtainImage = (_image, fromRegistry) => fromRegistry(),
  ) {
    this.#pull = pull;
    this.#obtain = obtain;
    this.#pollTimeoutMs = pollTimeoutMs;
    this.#nowMs = nowMs;
  }

  /** Starts a pull or joins the one in progress. @throws SwarmError once, if the pull failed. */
  async follow(
    image: string,
    logins: readonly RegistryCredentials[],
    tagging?: Tagging,
  ): Promise<PullStatus> {
    this.#evictExpired();
    const key = tagging === undefined ? image : `${image} ${tagging.tag}`;
    const pull = this.#pulls.get(key) ?? this.#start(key, image, logins, tagging);
    const hasEnded = await resolvesWithin(Promise.allSettled([pull.done]), this.#pollTimeoutMs);
    if (!hasEnded) {
      return { isDone: false, status: pull.status, ...bytesOf(pull.layers.values()) };
    }
    this.#pulls.delete(key);
    await pull.done;
    return { isDone: true, status: pull.status };
  }

  #start(key: string, image: string, logins: readonly RegistryCredentials[], tagging?: Tagging): Pull {
    if (this.#pulls.size >= PULLS_MAX) {
      throw new SwarmError(
        'resource_exhausted',
        'too many image pulls are in progress on this node; try again later',
      );
    }
    const layers = new Map<string, TransferProgress>();
    const onProgress = (progress: TransferProgress): void => {
      if (progress.id === '') {
        pull.status = progress.status;
      } else {
        layers.set(progress.id, progress);
      }
    };
    const fromRegistry = (): Promise<PullResult> =>
      tryCredentials(logins, (login) => this.#pull(image, { ...login, onProgress, isRegistryOnly: true }));
    const fetch = (): Promise<PullResult> => this.#obtain(image, fromRegistry, { onProgress });
    const pull: Pull = {
      layers,
      status: 'Pulling',
      endedAtMs: undefined,
      done: tagging?.ensure(fetch) ?? fetch().then(() => undefined),
    };
    const ended = (): void => {
      pull.endedAtMs = this.#nowMs();
    };
    // The next poll reports a failure.
    pull.done.then(ended, ended);
    this.#pulls.set(key, pull);
    return pull;
  }

  #evictExpired(): void {
    const oldMs = this.#nowMs() - RESULT_TTL_MS;
    for (const [key, { endedAtMs }] of this.#pulls) {
      if (endedAtMs !== undefined && endedAtMs < oldMs) {
        this.#pulls.delete(key);
      }
    }
  }
}

/** Sums the progress of the layers whose size is known. */
function bytesOf(layers: Iterable<TransferProgress>): Pick<PullStatus, 'currentBytes' | 'totalBytes'> {
  const sized = [...layers].filter(({ totalBytes }) => totalBytes !== undefined);
  const sum = (of: (layer: TransferProgress) => number): number =>
    sized.reduce((total, layer) => total + of(layer), 0);
  return sized.length === 0
    ? {}
    : {
        currentBytes: sum(({ currentBytes = 0 }) => currentBytes),
        totalBytes: sum(({ totalBytes = 0 }) => totalBytes),
      };
}
