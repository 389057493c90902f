import type { StatsFs } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { join } from 'node:path';

import type { Logger } from 'pino';

import { pollTimers } from '@skep/io/timers';

import { GC_DEFAULTS, usedInodesPercent, usedPercent } from '../../engine/image/gc-policy.ts';
import type { NodeConditions } from '../../worker/report/node-conditions.ts';

const CHECK_MS = 2_000;
/** A large file system with this much left is not under pressure, whatever its percentage. */
const AMPLE = { space: 4 * 1024 ** 3, inodes: 100_000 };
/** Hysteresis: pressure ends this many points below the watermark, or with this multiple of the ample amount. */
const RELIEF_POINTS = 5;
const RELIEF_FACTOR = 1.25;

/** The result of statfs(2). */
export type DiskSample = Pick<StatsFs, 'bsize' | 'blocks' | 'bfree' | 'bavail' | 'files' | 'ffree'>;

interface Pressure {
  readonly resource: keyof typeof AMPLE;
  readonly percent: number;
}

/** The resource that a file system is short of. `wasShort` selects the thresholds at which pressure ends. */
function pressureOf(disk: DiskSample, highPercent: number, wasShort: boolean): Pressure | undefined {
  // A watermark of 0 only turns off image collection. Few file systems reach exactly 100%.
  const watermark = Math.min(99, highPercent === 0 ? GC_DEFAULTS.highPercent : highPercent);
  const usages = [
    { resource: 'space', percent: usedPercent(disk), free: disk.bavail * disk.bsize },
    { resource: 'inodes', percent: usedInodesPercent(disk), free: disk.ffree },
  ] as const;
  const short = usages.find(
    ({ resource, percent, free }) =>
      percent > 0 &&
      percent >= watermark - (wasShort ? RELIEF_POINTS : 0) &&
      free < AMPLE[resource] * (wasShort ? RELIEF_FACTOR : 1),
  );
  return short && { resource: short.resource, percent: Math.round(short.percent) };
}

export interface DiskMonitorOptions {
  readonly dataRoot: string;
  readonly imageGc: { readonly highPercent: number };
  readonly conditions: NodeConditions;
  readonly log: Pick<Logger, 'warn' | 'info'>;
  readonly measure?: (path: string) => Promise<DiskSample>;
}

/** Keeps the `diskPressure` condition up to date, for the data root and for the file systems of containers and volumes. */
export class DiskMonitor {
  readonly #options: DiskMonitorOptions;
  #reported: (Pressure & { readonly path: string }) | undefined;
  #cancel: (() => void) | undefined;

  constructor(options: DiskMonitorOptions) {
    this.#options = options;
  }

  /** Resolves after the first check, so that the first session already reports the result. */
  async start(): Promise<void> {
    await this.check();
    this.#schedule();
  }

  #schedule(): void {
    this.#cancel = pollTimers.after(
      CHECK_MS,
      () => void this.check().then(() => this.#cancel && this.#schedule()),
    );
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  async check(): Promise<void> {
    const { conditions, log } = this.#options;
    const before = this.#reported;
    const current = await this.#find();
    // Each report is a Raft entry, so usage that moves by one point is not reported.
    const isSame =
      current?.path === before?.path &&
      current?.resource === before?.resource &&
      Math.abs((current?.percent ?? 0) - (before?.percent ?? 0)) < 2;
    if (isSame) {
      return;
    }
    this.#reported = current;
    if (current === undefined) {
      log.info({ path: before?.path }, 'disk pressure ended');
      conditions.set('diskPressure', undefined);
      return;
    }
    log.warn(
      current,
      'disk pressure: no new tasks are scheduled on this node; remove unused data or enlarge the disk',
    );
    const name = current.resource === 'space' ? 'percent' : 'inodePercent';
    conditions.set('diskPressure', { path: current.path, [name]: String(current.percent) });
  }

  async #find(): Promise<(Pressure & { readonly path: string }) | undefined> {
    const { dataRoot, imageGc, measure = statfs } = this.#options;
    for (const path of [dataRoot, join(dataRoot, 'engine'), join(dataRoot, 'volumes')]) {
      const disk = await measure(path).catch(() => undefined);
      const pressure = disk && pressureOf(disk, imageGc.highPercent, this.#reported !== undefined);
      if (pressure !== undefined) {
        return { ...pressure, path };
      }
    }
    return undefined;
  }
}
