import type { StallProbe } from '../../../transport/raft/stall-probe.ts';
import { STALL_GRACE_TICKS, STALL_PROBE_TICKS } from './raft-timing.ts';

/** Decides when a follower pauses its election timer to wait for a stalled leader. A slower timer is always safe. */
export class LeaderStall {
  readonly #probeLeader: () => StallProbe | undefined;
  #probe: StallProbe | undefined;
  #silentTicks = 0;

  /** `probeLeader` returns undefined unless this member follows a leader. */
  constructor(probeLeader: () => StallProbe | undefined) {
    this.#probeLeader = probeLeader;
  }

  /** Called for each heartbeat, and when the leader changes. */
  reset(): void {
    this.#silentTicks = 0;
    this.#closeProbe();
  }

  /** Returns whether the election timer skips this tick. */
  tick(): boolean {
    this.#silentTicks += 1;
    if (this.#silentTicks === STALL_PROBE_TICKS) {
      this.#probe = this.#probeLeader();
    } else if (this.#silentTicks >= STALL_PROBE_TICKS + STALL_GRACE_TICKS) {
      this.#closeProbe();
    }
    return this.#probe?.isStalled() === true;
  }

  #closeProbe(): void {
    this.#probe?.close();
    this.#probe = undefined;
  }
}
