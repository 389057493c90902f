import type { Readable, Writable } from 'node:stream';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Below V8's external memory threshold for a full GC. */
const STEP_BYTES = 16 * 1024 * 1024;

let streamedBytes = 0;
let collect: NodeJS.GCFunction | undefined;

/**
 * Counts streamed bytes and periodically triggers a minor GC to free their buffers. Streaming allocates few JS objects,
 * so buffers would otherwise accumulate until they force a full GC, which takes longer than the rest of a pull.
 */
export function trackStreamedBytes(bytes: number): void {
  streamedBytes += bytes;
  if (streamedBytes >= STEP_BYTES) {
    streamedBytes = 0;
    collect ??= globalThis.gc ?? exposeGc();
    collect({ type: 'minor' });
  }
}

/**
 * Like {@link trackStreamedBytes}, for data that TLS, HTTP, WebSocket framing or CBOR copy. It triggers a minor GC every
 * 2 MB. With 4 MB, the copies still force full GCs in a process with a small heap.
 */
export function trackCopiedBytes(bytes: number): void {
  trackStreamedBytes(8 * bytes);
}

/** Like `source.pipe(target)`, with {@link trackCopiedBytes}. */
export function pipeTracked(source: Readable, target: Writable): void {
  source.pipe(target);
  source.on('data', (chunk: Buffer) => {
    trackCopiedBytes(chunk.length);
  });
}

/** The programs start without `--expose-gc`. The flag applies to new contexts. */
function exposeGc(): NodeJS.GCFunction {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as NodeJS.GCFunction;
}
