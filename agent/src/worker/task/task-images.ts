import { backoffMs, type Timers } from '@skep/kernel';
import { imagesOf, pinnedDigestOf } from '@skep/model';
import type { WireTask } from '@skep/wire';

import type { ContainerApi } from '../../engine/api/container-api.ts';
import type { ImagePuller } from '../pull/image-puller.ts';
import { withImage } from './task-reason.ts';

/** The leader may fail to store a digest, so the report is repeated. */
const REPEAT = { baseMs: 1_000, maxMs: 60_000 };

interface Ports {
  readonly puller: ImagePuller;
  readonly containers: Pick<ContainerApi, 'inspect'>;
  readonly timers: Timers;
}

interface Runner {
  readonly task: () => WireTask;
  /** Sends the task's status again, with {@link TaskImages.digest}. Returns false if the task has ended. */
  readonly report: () => boolean;
}

/** Pulls the images of one task, and reports which digest its tag resolved to. */
export class TaskImages {
  readonly #ports: Ports;
  readonly #runner: Runner;
  #digest: string | undefined;
  #cancelRepeat: (() => void) | undefined;

  constructor(ports: Ports, runner: Runner) {
    this.#ports = ports;
    this.#runner = runner;
  }

  /** The digest to report. Undefined once the leader has assigned one. */
  get digest(): string | undefined {
    return this.#hasDigest() ? undefined : this.#digest;
  }

  /** Returns false if the container cannot be created yet. The next assignment of the task then has its digest. */
  async pull(): Promise<boolean> {
    const { id: taskId, serviceName, spec, digestRequest } = this.#runner.task();
    const { puller } = this.#ports;
    const { image } = spec.container;
    for (const reference of imagesOf(spec.container)) {
      const needed = { reference, taskId, serviceName };
      try {
        if (reference === image && digestRequest?.mustWait === true) {
          this.#digest = await puller.resolve(needed, digestRequest.fallback);
        } else {
          await puller.ensure(needed);
        }
      } catch (error) {
        throw withImage(error, reference);
      }
    }
    if (digestRequest?.mustWait === true && this.#digest !== undefined) {
      this.#reportWhileRequested();
      return false;
    }
    return this.#runner.task().spec.container.image === image;
  }

  /** Records the image of the task's container, for the next status. */
  observe({ imageId }: { readonly imageId: string }): void {
    if (!this.#hasDigest()) {
      this.#digest = this.#ports.puller.repoDigest(this.#runner.task().spec.container.image, imageId);
    }
  }

  /** Reports the digest of a container that already runs, if the leader requests it. */
  async reportRunning(containerId: string): Promise<void> {
    if (this.#runner.task().digestRequest !== undefined) {
      const details = await this.#ports.containers.inspect(containerId).catch(() => undefined);
      if (details !== undefined) {
        this.observe(details);
        this.#reportWhileRequested();
      }
    }
  }

  close(): void {
    this.#cancelRepeat?.();
  }

  #hasDigest(): boolean {
    return pinnedDigestOf(this.#runner.task().spec.container.image) !== undefined;
  }

  #reportWhileRequested(attempt = 0): void {
    this.#cancelRepeat?.();
    if (
      this.#runner.task().digestRequest !== undefined &&
      this.digest !== undefined &&
      this.#runner.report()
    ) {
      this.#cancelRepeat = this.#ports.timers.after(backoffMs(attempt, REPEAT), () => {
        this.#reportWhileRequested(attempt + 1);
      });
    }
  }
}
