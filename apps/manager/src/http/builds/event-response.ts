import { once } from 'node:events';
import type { ServerResponse } from 'node:http';

import type { BuildEvent } from '@skep/contract';
import { processTimers } from '@skep/io/timers';
import { SwarmError, every } from '@skep/kernel';

/** Below the idle timeouts of proxies, because a step can be silent for a long time. */
const KEEP_ALIVE_MS = 15_000;

/**
 * Sends events as lines of JSON, with backpressure. An error before the first event is thrown, so it becomes an error
 * response. A later one aborts the response. `open` gets a signal that aborts when the client disconnects.
 */
export async function sendEvents(
  response: ServerResponse,
  open: (signal: AbortSignal) => AsyncIterable<BuildEvent>,
): Promise<void> {
  const closed = new AbortController();
  const { signal } = closed;
  const abort = (): void => closed.abort(new SwarmError('cancelled', 'the client disconnected'));
  response.once('close', abort);
  if (response.destroyed) {
    abort();
  }
  let stopKeepAlive: (() => void) | undefined;
  try {
    for await (const event of open(signal)) {
      if (stopKeepAlive === undefined) {
        // The second header turns off the response buffer of nginx.
        response.writeHead(200, { 'content-type': 'application/x-ndjson', 'x-accel-buffering': 'no' });
        stopKeepAlive = every(processTimers, KEEP_ALIVE_MS, () => {
          if (!response.writableNeedDrain) {
            response.write('\n');
          }
        });
      }
      if (!response.write(`${JSON.stringify(event)}\n`)) {
        await once(response, 'drain', { signal });
      }
    }
    response.end();
  } catch (error: unknown) {
    if (stopKeepAlive === undefined && !signal.aborted) {
      throw error;
    }
    response.destroy();
  } finally {
    stopKeepAlive?.();
  }
}
