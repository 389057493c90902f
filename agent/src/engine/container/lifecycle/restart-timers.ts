/** The pending restarts of containers, and the backoff that each container last had. */
export class RestartTimers {
  readonly #timers = new Map<string, NodeJS.Timeout>();
  readonly #backoffs = new Map<string, number>();

  schedule(containerId: string, backoffMs: number, restart: () => void): void {
    this.#backoffs.set(containerId, backoffMs);
    const timer = setTimeout(() => {
      this.#timers.delete(containerId);
      restart();
    }, backoffMs);
    this.#timers.set(containerId, timer.unref());
  }

  isDue(containerId: string): boolean {
    return this.#timers.has(containerId);
  }

  /** Returns 0 if the container has not been restarted. */
  lastBackoffMs(containerId: string): number {
    return this.#backoffs.get(containerId) ?? 0;
  }

  cancel(containerId: string): void {
    clearTimeout(this.#timers.get(containerId));
    this.#timers.delete(containerId);
  }

  /** Cancels the container's restart, and resets its backoff. */
  forget(containerId: string): void {
    this.cancel(containerId);
    this.#backoffs.delete(containerId);
  }

  close(): void {
    for (const timer of this.#timers.values()) {
      clearTimeout(timer);
    }
  }
}
