import { randomBytes } from 'node:crypto';

import type { SolveRequest } from '@skep/buildkit';
import { newHexId } from '@skep/kernel';

import type { BuildRequest } from '../../engine/api/build-api.ts';
import { BuildLog } from './build-log.ts';
import { BuildProgress } from './build-progress.ts';

/** State of one build, from the Control.Solve request through the client's gateway calls to the response. */
export class BuildRun {
  readonly request: SolveRequest;
  /** The options of `POST /build`, which replace those of the frontend. */
  readonly overrides: Partial<BuildRequest>;
  readonly ref: string;
  readonly sessionId: string;
  readonly progress: BuildProgress;
  readonly log = new BuildLog();
  /** The first Status call reads the live progress. Later calls read the history. */
  isProgressClaimed = false;
  /** Aborts when the build is cancelled or has finished. */
  readonly signal: AbortSignal;
  /** IDs of the images sent to the client. Its Return call names the one to export. */
  readonly images = new Set<string>();
  /** IDs of the images that this build created. */
  readonly newImages = new Set<string>();
  /** `SOURCE_DATE_EPOCH` of each result, by image id. */
  readonly epochsMs = new Map<string, number | undefined>();
  readonly #abortController = new AbortController();
  readonly #returned = Promise.withResolvers<string | undefined>();

  constructor(request: SolveRequest, overrides: Partial<BuildRequest> = {}) {
    this.overrides = overrides;
    this.request = request;
    this.ref = request.ref;
    this.sessionId = request.session;
    this.signal = this.#abortController.signal;
    this.progress = new BuildProgress({
      nowMs: Date.now,
      newId: () => newHexId(randomBytes),
      onMessage: (message) => this.log.append(message),
    });
    // Avoids an unhandled rejection: a cancelled build may have no waiter.
    this.#returned.promise.catch(() => undefined);
  }

  /** Completes the build with the image to export, if any. */
  succeed(imageId: string | undefined): void {
    this.#returned.resolve(imageId);
  }

  fail(error: unknown): void {
    this.#returned.reject(error);
  }

  /** Resolves to the image to export, or to undefined if the client only inspected the build. */
  result(): Promise<string | undefined> {
    return this.#returned.promise;
  }

  /** Cancels all work in progress. */
  end(reason: unknown): void {
    this.fail(reason);
    this.#abortController.abort(reason);
    this.progress.close();
  }
}
