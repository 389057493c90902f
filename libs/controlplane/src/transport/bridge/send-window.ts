import { HIGH_WATER_BYTES } from '../channel.ts';

/** Above this many unsent bytes on all channels, each gets only the narrow window. */
export const SHARED_BYTES_MAX = 16 * 1024 * 1024;
export const NARROW_WINDOW_BYTES = 64 * 1024;
/** The batch size of acknowledgements for sent bytes. It stays below the threshold at which a narrow window reopens. */
export const SENT_ACK_BYTES = NARROW_WINDOW_BYTES / 4;

/**
 * The backpressure of one channel. A single channel gets a wide window for its throughput. If all nodes download their
 * assignments at once, wide windows would take 500 MB.
 */
export class SendWindow {
  readonly #shared: { unsentBytes: number };
  #unsentBytes = 0;
  #isBlocked = false;

  /** `shared` is the sum of all channels. */
  constructor(shared: { unsentBytes: number }) {
    this.#shared = shared;
  }

  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  /** Counts a frame. Returns false if the sender must wait. */
  add(bytes: number): boolean {
    this.#count(bytes);
    this.#isBlocked ||= this.#unsentBytes > this.#limitBytes;
    return !this.#isBlocked;
  }

  /** Counts bytes that were written or discarded. Returns true if a sender that waits may continue. */
  remove(bytes: number): boolean {
    this.#count(-bytes);
    const isDrained = this.#isBlocked && this.#unsentBytes <= this.#limitBytes / 2;
    this.#isBlocked &&= !isDrained;
    return isDrained;
  }

  get #limitBytes(): number {
    return this.#shared.unsentBytes > SHARED_BYTES_MAX ? NARROW_WINDOW_BYTES : HIGH_WATER_BYTES;
  }

  #count(bytes: number): void {
    this.#unsentBytes += bytes;
    this.#shared.unsentBytes += bytes;
  }
}
