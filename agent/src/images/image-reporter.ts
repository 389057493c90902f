import { backoffMs, isDeepEqual, type Timers } from '@skep/kernel';
import { sessionSupports } from '@skep/model';
import { type ImageReport, type NodeImage } from '@skep/wire';

/**
 * Reporting interval. It starts short, because a newly built image may be run on another node right away, and grows
 * while changes continue. A name that points to a new image is reported at once.
 */
const PACE_MS = { min: 100, max: 2_000 };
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
  #isWanted = false;
  #told: ImageReport | undefined;
  /** Cancels the timer of the current interval. Undefined if none is running. */
  #pause: (() => void) | undefined;
  #hasChanged = false;
  #paceMs = PACE_MS.min;
  #toldAtMs = Number.NEGATIVE_INFINITY;
  #awaiting: (() => void)[] = [];

  constructor(ports: ImageReporterPorts) {
    this.#ports = ports;
  }

  /** Starts reporting on a new session, if the manager's session level supports it. */
  connected(managerLevel: number): void {
    this.disconnected();
    this.#isWanted = sessionSupports(managerLevel, 'imageSharing');
    this.changed();
  }

  /** Resolves when all changes are reported, or the session has ended. */
  async told(): Promise<void> {
    if (this.#hasChanged) {
      await new Promise<void>((resolve) => this.#awaiting.push(resolve));
    }
  }

  disconnected(): void {
    this.#isWanted = false;
    this.#told = undefined;
    this.#pause?.();
    this.#pause = undefined;
    this.#settle();
  }

  /** Call when images were added, removed or retagged. */
  changed(): void {
    if (!this.#isWanted) {
      return;
    }
    if (this.#pause !== undefined && !this.#hasNewMeaning()) {
      this.#hasChanged = true;
      return;
    }
    this.#pause?.();
    this.#pause = undefined;
    this.#tell();
    this.#settle();
  }

  /** Whether a name points to a different image than in the last report. */
  #hasNewMeaning(): boolean {
    const told = new Set(this.#told?.images.flatMap(namesWithImage));
    const present = this.#ports.images().flatMap(namesWithImage);
    return present.some((name) => !told.has(name));
  }

  #settle(): void {
    this.#hasChanged = false;
    this.#awaiting.forEach((resolve) => {
      resolve();
    });
    this.#awaiting = [];
  }

  #tell(): void {
    const port = this.#ports.port();
    const images = this.#ports.images().slice(0, IMAGES_MAX);
    const report: ImageReport = { t: 'images', ...(port === undefined ? {} : { port }), images };
    if (isDeepEqual(report, this.#told)) {
      return;
    }
    this.#told = report;
    this.#ports.send(report);
    const nowMs = this.#ports.nowMs();
    const isQuiet = nowMs - this.#toldAtMs > 2 * PACE_MS.max;
    this.#paceMs = isQuiet ? PACE_MS.min : backoffMs(1, { baseMs: this.#paceMs, maxMs: PACE_MS.max });
    this.#toldAtMs = nowMs;
    this.#pause = this.#ports.timers.after(this.#paceMs, () => {
      this.#pause = undefined;
      if (this.#hasChanged) {
        this.changed();
      }
    });
  }
}

const namesWithImage = ({ names, manifest }: NodeImage): string[] =>
  names.map((name) => `${name} ${manifest}`);
