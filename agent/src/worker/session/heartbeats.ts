/* The session thread loads this module, so it must not import schemas, which take much memory. */
import { every, type Timers } from '@skep/kernel/timers';
import type { HeartbeatFault } from '@skep/wire';

/** The connection counts as dead after this many heartbeats without a response. */
const MISSED_MAX = 3;
/** A response is late after this fraction of the interval. */
const LATE_AFTER = 0.5;

export interface HeartbeatPorts {
  readonly timers: Timers;
  readonly intervalMs: number;
  /** Sends a heartbeat. Returns false if it was left out, so that no response is due. */
  send(): boolean;
  report(fault: HeartbeatFault): void;
}

/** Sends the heartbeats of one connection, and reports missing responses. Any frame counts as a response. */
export class Heartbeats {
  readonly #ports: HeartbeatPorts;
  #missed = 0;
  #hasFault = false;
  readonly #stopTicks: () => void;
  #cancelDeadline: (() => void) | undefined;

  constructor(ports: HeartbeatPorts) {
    this.#ports = ports;
    this.#stopTicks = every(ports.timers, ports.intervalMs, () => this.#tick());
  }

  /** Call it for each frame. Returns true if a fault was reported since the previous one. */
  received(): boolean {
    const hadFault = this.#hasFault;
    this.#hasFault = false;
    this.#missed = 0;
    this.#cancelDeadline?.();
    return hadFault;
  }

  stop(): void {
    this.#stopTicks();
    this.#cancelDeadline?.();
  }

  #tick(): void {
    const { timers, intervalMs } = this.#ports;
    if (this.#missed === MISSED_MAX) {
      // The owner of the connection may be blocked, so the heartbeats continue until it reacts.
      this.#report('silent');
    }
    if (this.#ports.send()) {
      this.#missed += 1;
      this.#cancelDeadline?.();
      this.#cancelDeadline = timers.after(intervalMs * LATE_AFTER, () => this.#report('late'));
    }
  }

  #report(fault: HeartbeatFault): void {
    this.#hasFault = true;
    this.#ports.report(fault);
  }
}
