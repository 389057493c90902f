/** Delivery pauses when this many bytes are delivered but not yet applied. */
const WINDOW_BYTES = 32 * 1024 * 1024;

/** Flow control for committed entries: tracks what the application has not applied yet. */
export class ApplyWindow {
  #items: { readonly logIndex: number; readonly sizeBytes: number }[] = [];
  #sizeBytes = 0;
  #applied = 0;

  get applied(): number {
    return this.#applied;
  }

  get isFull(): boolean {
    return this.#sizeBytes > WINDOW_BYTES;
  }

  add(logIndex: number, sizeBytes: number): void {
    this.#items.push({ logIndex, sizeBytes });
    this.#sizeBytes += sizeBytes;
  }

  onApplied(logIndex: number): void {
    this.#applied = Math.max(this.#applied, logIndex);
    const firstPending = this.#items.findIndex((item) => item.logIndex > logIndex);
    const done = this.#items.splice(0, firstPending < 0 ? this.#items.length : firstPending);
    this.#sizeBytes -= done.reduce((sum, item) => sum + item.sizeBytes, 0);
  }
}
