import { backoffMs, isDeepEqual, type Timers } from '@skep/kernel';
import { type ImageReport, type NodeImage } from '@skep/wire';

/**
 * Reporting interval. It starts short, because a newly built image may be run on another node right away, and grows
 * while changes continue. A change in how the leader resolves a name is reported at once.
 */
const INTERVAL_MS = { min: 100, max: 2_000 };
const IMAGES_MAX = 10_000;

export interface ImageReporterPorts {
  images(): readonly NodeImage[];
  /** Returns the port on which peers can pull images, or undefined if it is closed. */
  port(): number | undefined;
  send(report: ImageReport): void;
  readonly timers: Timers;
  readonly nowMs: () => number;
}

/** Reports this node's images to the managers, at the start of each session and after changes. */
export class ImageReporter {
  readonly #ports: ImageReporterPorts;
  #isConnected = false;
  #lastReport: ImageReport | undefined;
  /** Cancels the timer of the current interval. Undefined if none is running. */
  #cancelTimer: (() => void) | undefined;
  #hasChanged = false;
  #intervalMs = INTERVAL_MS.min;
  #reportedAtMs = Number.NEGATIVE_INFINITY;
  readonly #waiters: (() => void)[] = [];

  constructor(ports: ImageReporterPorts) {
    this.#ports = ports;
  }

  /** Starts reporting on a new session. */
  connected(): void {
    this.disconnected();
    this.#isConnected = true;
    this.changed();
  }

  /** Resolves when all changes are reported, or the session has ended. */
  async flushed(): Promise<void> {
    if (this.#hasChanged) {
      await new Promise<void>((resolve) => this.#waiters.push(resolve));
    }
  }

  disconnected(): void {
    this.#isConnected = false;
    this.#lastReport = undefined;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#settle();
  }

  /** Call when images were added, removed or retagged. */
  changed(): void {
    if (!this.#isConnected) {
      return;
    }
    if (this.#cancelTimer !== undefined && !this.#changesResolution()) {
      this.#hasChanged = true;
      return;
    }
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#report();
    this.#settle();
  }

  /** Whether a name points to another image than in the last report, or a local name was pushed or removed. */
  #changesResolution(): boolean {
    const reported = namesOf(this.#lastReport?.images ?? []);
    const present = namesOf(this.#ports.images());
    return (
      [...present.keys()].some((key) => !reported.has(key)) ||
      [...reported].some(([key, { isLocal }]) => isLocal && present.get(key)?.isLocal !== true)
    );
  }

  #settle(): void {
    this.#hasChanged = false;
    this.#waiters.splice(0).forEach((resolve) => resolve());
  }

  #report(): void {
    const port = this.#ports.port();
    const images = this.#ports.images().slice(0, IMAGES_MAX);
    const report: ImageReport = { t: 'images', ...(port === undefined ? {} : { port }), images };
    if (isDeepEqual(report, this.#lastReport)) {
      return;
    }
    this.#lastReport = report;
    this.#ports.send(report);
    const nowMs = this.#ports.nowMs();
    const isQuiet = nowMs - this.#reportedAtMs > 2 * INTERVAL_MS.max;
    this.#intervalMs = isQuiet
      ? INTERVAL_MS.min
      : backoffMs(1, { baseMs: this.#intervalMs, maxMs: INTERVAL_MS.max });
    this.#reportedAtMs = nowMs;
    this.#cancelTimer = this.#ports.timers.after(this.#intervalMs, () => {
      this.#cancelTimer = undefined;
      if (this.#hasChanged) {
        this.changed();
      }
    });
  }
}

/** Indexes the names by name and manifest. A name is local if the image has no digest in its repository. */
function namesOf(images: readonly NodeImage[]): Map<string, { readonly isLocal: boolean }> {
  return new Map(
    images.flatMap(({ names, manifest, digests }) =>
      names.map((name) => {
        const prefix = `${name.slice(0, name.lastIndexOf(':'))}@`;
        return [
          `${name} ${manifest}`,
          { isLocal: !digests.some((digest) => digest.startsWith(prefix)) },
        ] as const;
      }),
    ),
  );
}
