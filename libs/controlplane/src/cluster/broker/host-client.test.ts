import { setImmediate as yieldToEventLoop } from 'node:timers/promises';

import { SwarmError } from '@skep/kernel';
import { expect, test } from 'vitest';

import { HostClient } from './host-client.ts';
import type { StreamChannel } from './stream-api.ts';

/** A node stream that never produces output. */
class SilentStream implements StreamChannel {
  isClosed = false;
  end: (error?: SwarmError) => void = () => undefined;

  onItem(): void {
    // No output.
  }

  onClose(callback: (error?: SwarmError) => void): void {
    this.end = callback;
  }

  onDrain(): void {
    // Never full.
  }

  send(): boolean {
    return true;
  }

  pause(): void {
    // No output.
  }

  resume(): void {
    // No output.
  }

  close(): void {
    this.isClosed = true;
  }
}

test('closes a stream that opens after the request has timed out', async () => {
  const stream = new SilentStream();
  let open: (channel: StreamChannel) => void = () => undefined;
  const client = new HostClient({
    openStream: () =>
      new Promise((resolve) => {
        open = resolve;
      }),
  });
  await expect(client.request('n1', { ask: 'containers' }, 1)).rejects.toMatchObject({
    code: 'deadline_exceeded',
  });
  open(stream);
  await yieldToEventLoop();
  expect(stream.isClosed).toBe(true);
});

test('fails only the stream when its node disconnects before it has a reader', async () => {
  const stream = new SilentStream();
  const client = new HostClient({ openStream: () => Promise.resolve(stream) });
  const content = await client.read('n1', { kind: 'readFile', volume: 'data', path: '/a', asTar: false });
  stream.end(new SwarmError('unavailable', 'the node is gone'));
  // An unhandled error event would crash the manager here.
  await yieldToEventLoop();
  expect(content.errored).toMatchObject({ message: 'the node is gone' });
});
