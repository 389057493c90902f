/** Below V8's external memory threshold for a full GC. */
const STEP_BYTES = 16 * 1024 * 1024;

let streamedBytes = 0;

/**
 * Counts streamed bytes and periodically triggers a minor GC to free their buffers. Streaming allocates few JS objects,
 * so buffers would otherwise accumulate until they force a full GC, which takes longer than the rest of a pull. Does
 * nothing without `--expose-gc`.
 */
export function trackStreamedBytes(bytes: number): void {
  streamedBytes += bytes;
  if (streamedBytes >= STEP_BYTES) {
    streamedBytes = 0;
    globalThis.gc?.({ type: 'minor' });
  }
}
