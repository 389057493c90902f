import { isSwarmError } from '@skep/kernel';

import type { BuildEvent } from '../../engine/api/build-api.ts';
import type { TransferProgress } from '../../engine/api/image-api.ts';
import { toGrpcError } from './build-failure.ts';
import type { ProgressStep, BuildProgress } from './build-progress.ts';

/** Translates builder events into BuildKit progress steps. */
export class StepReporter {
  readonly #progress: BuildProgress;
  readonly #running = new Map<number, ProgressStep>();
  #latest: ProgressStep | undefined;

  constructor(progress: BuildProgress) {
    this.#progress = progress;
  }

  handleEvent(event: BuildEvent): void {
    switch (event.kind) {
      case 'step':
        this.#latest = this.#progress.begin(event.name);
        this.#running.set(event.step, this.#latest);
        return;
      case 'cached':
        return this.#running.get(event.step)?.markCached();
      case 'output':
        return this.#running.get(event.step)?.log(event.stream, event.text);
      case 'done':
        this.#running.get(event.step)?.end(describe(event.error));
        this.#running.delete(event.step);
        return;
      case 'warning': {
        const step = this.#progress.begin('[internal] warning');
        step.warn(event.text);
        step.end();
      }
    }
  }

  /** Base images are pulled one at a time, so a transfer belongs to the latest step. */
  transfer({ id, status, currentBytes, totalBytes }: TransferProgress): void {
    if (id !== '' && currentBytes !== undefined) {
      this.#latest?.transfer(`${id} ${status.toLowerCase()}`, currentBytes, totalBytes);
    }
  }

  end(error?: unknown): void {
    this.#running.forEach((step) => step.end(describe(error)));
    this.#running.clear();
  }
}

function describe(error: unknown): string | undefined {
  if (error === undefined) {
    return undefined;
  }
  // Clients show a step with exactly this message as cancelled instead of failed.
  return isSwarmError(error, 'cancelled') ? 'context canceled' : toGrpcError(error).message;
}
