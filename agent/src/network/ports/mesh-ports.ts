import type { HostPorts } from './host-ports.ts';

const OWNER = 'routing mesh';
/** The kernel does not notify when a port is released, so a port in use is polled. */
const RETRY_MS = 500;

/** Reserves the ports of the routing mesh, and takes over a port as soon as it is available. */
export class MeshPorts {
  /** The ports that Docker's routing mesh forwards. They are left to Docker. */
  dockerPorts: ReadonlySet<string> = new Set();
  readonly #ports: Pick<HostPorts, 'reserveExactly'>;
  readonly #onAcquired: () => Promise<void>;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  /** `onAcquired` runs a reconcile pass after a retry has reserved a port that was in use. */
  constructor(ports: Pick<HostPorts, 'reserveExactly'>, onAcquired: () => Promise<void>) {
    this.#ports = ports;
    this.#onAcquired = onAcquired;
  }

  /** Sets the desired ports (`tcp/8080`), and returns those that are in use. */
  reserve(desired: ReadonlySet<string>): ReadonlySet<string> {
    const available = new Set([...desired].filter((port) => !this.dockerPorts.has(port)));
    const inUse = this.#ports.reserveExactly(OWNER, available);
    this.#scheduleRetry(available, inUse.size);
    return new Set([...desired].filter((port) => inUse.has(port) || !available.has(port)));
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #scheduleRetry(ports: ReadonlySet<string>, inUse: number): void {
    clearTimeout(this.#timer);
    if (inUse > 0 && !this.#isClosed) {
      this.#timer = setTimeout(() => {
        if (this.#countInUse(ports) === inUse) {
          this.#scheduleRetry(ports, inUse);
        } else {
          // A failed pass logs its error and is retried.
          this.#onAcquired().catch(() => undefined);
        }
      }, RETRY_MS).unref();
    }
  }

  /** Returns undefined after an error, which the next reconcile pass repeats and reports. */
  #countInUse(ports: ReadonlySet<string>): number | undefined {
    try {
      return this.#ports.reserveExactly(OWNER, ports).size;
    } catch {
      return undefined;
    }
  }
}
