import type { Prng } from '@skep/kernel';
import type { NodeRole } from '@skep/model';

import type { SimProcess } from '../core/sim-process.ts';
import type { ManagerProcess } from './manager-process.ts';
import type { SimAgent } from './sim-agent.ts';

/** Wall-clock time at simulated time zero. */
const EPOCH_MS = 1_750_000_000_000;

/** A host's wall clock. It drifts like the timers of its processes, and can jump in either direction. */
export class HostClock {
  readonly #process: SimProcess;
  #offsetMs = 0;

  constructor(process: SimProcess) {
    this.#process = process;
  }

  nowMs(): number {
    return EPOCH_MS + Math.floor(this.#process.monotonicMs()) + this.#offsetMs;
  }

  monotonicMs(): number {
    return this.#process.monotonicMs();
  }

  jump(random: Prng): void {
    this.#offsetMs += random.nextInt(30_000) - 15_000;
  }
}

/** One host of a simulated cluster. */
export interface SimHost {
  readonly number: number;
  readonly nodeId: string;
  readonly address: string;
  readonly clock: HostClock;
  readonly agent: SimAgent;
  readonly manager: ManagerProcess;
  /** The role in its certificate. */
  role: NodeRole;
}
