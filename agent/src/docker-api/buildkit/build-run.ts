import { randomBytes } from 'node:crypto';

import type { SolveRequest } from '@skep/buildkit';
import { newHexId } from '@skep/kernel';

import { BuildLog } from './build-log.ts';
import { ProgressBoard } from './progress-board.ts';

/** One build as its client drives it: from `Solve` over what the client does meanwhile to the answer. */
export class BuildRun {
  readonly request: SolveRequest;
  readonly ref: string;
  readonly sessionId: string;
  readonly board: ProgressBoard;
  readonly log = new BuildLog();
  /** The first Status call reads the board. Later calls read the history. */
  isBoardTaken = false;
  /** Fires when the build is given up, or over. */
  readonly signal: AbortSignal;
  /** Images that the client was told of: it hands back the id of the one that it wants. */
  readonly images = new Set<string>();
  /** Those that were not there before. */
  readonly newImages = new Set<string>();
  /** `SOURCE_DATE_EPOCH` of each result, by image id. */
  readonly epochsMs = new Map<string, number | undefined>();
  readonly #end = new AbortController();
  readonly #returned: Promise<string | undefined>;
  #settle: { resolve(imageId: string | undefined): void; reject(error: unknown): void } | undefined;

  constructor(request: SolveRequest) {
    this.request = request;
    this.ref = request.ref;
    this.sessionId = request.session;
    this.signal = this.#end.signal;
    this.board = new ProgressBoard({
      nowMs: Date.now,
      newId: () => newHexId(randomBytes),
      onMessage: (message) => this.log.append(message),
    });
    this.#returned = new Promise((resolve, reject) => {
      this.#settle = { resolve, reject };
    });
    // Whoever waits for it is told; a build that was given up may have nobody left.
    this.#returned.catch(() => undefined);
  }

  /** The client has its result, or nothing to export. */
  succeed(imageId: string | undefined): void {
    this.#settle?.resolve(imageId);
  }

  fail(error: unknown): void {
    this.#settle?.reject(error);
  }

  /** The image that the client wants exported; undefined when it only asked what there is. */
  result(): Promise<string | undefined> {
    return this.#returned;
  }

  /** Stops what is under way. */
  end(reason: unknown): void {
    this.fail(reason);
    this.#end.abort(reason);
    this.board.close();
  }
}
