import { backoffMs, isDeepEqual, type Timers } from '@skep/kernel';
import { sessionSupports } from '@skep/model';
import { type ImageReport, type NodeImage } from '@skep/wire';

/**
 * Changes within this time are told in one. It begins short, since somebody may run on another node what was just built,
 * and grows while changes go on. A name that means another image is told at once: who has just built it will use it.
 */
const PACE_MS = { min: 100, max: 2_000 };
const IMAGES_MAX = 10_000;

export interface ImageReporterPorts {
  images(): readonly NodeImage[];
  /** Where other nodes get them; undefined: nowhere. */
  port(): number | undefined;
  send(report: ImageReport): void;
  readonly timers: Timers;
  readonly nowMs: () => number;
}

/** Tells the managers which images are here: at the begin of each session, and after changes. */
export class ImageReporter {
  readonly #ports: ImageReporterPorts;
  #isWanted = false;
  #told: ImageReport | undefined;
  /** Undefined when nothing has been told within the pace. */
  #pause: (() => void) | undefined;
  #hasChanged = false;
  #paceMs = PACE_MS.min;
  #toldAtMs = Number.NEGATIVE_INFINITY;
  #awaiting: (() => void)[] = [];

  constructor(ports: ImageReporterPorts) {
    this.#ports = ports;
  }

  /** A session is there, with a manager that understands so much. */
  connected(managerLevel: number): void {
    this.disconnected();
    this.#isWanted = sessionSupports(managerLevel, 'imageSharing');
    this.changed();
  }

  /** Resolves when the managers know all that is here now, or nobody is there to be told. */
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

  /** Images came or went, or got other names. */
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

  /** Whether a name leads to an image to which it did not lead when the managers were told last. */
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
