import type { BuildChannel } from '../../builds/running-build.ts';
import { DATA_PART_BYTES, inputOf, type OpenStream } from './open-stream.ts';

/** Adapts a stream to a build. Each message is one line of JSON. */
export function buildChannelOf(stream: OpenStream): BuildChannel {
  return {
    input: inputOf(stream),
    signal: stream.abort.signal,
    send: async (message) => {
      const line = Buffer.from(`${JSON.stringify(message)}\n`);
      // All parts are posted before the first wait, so the lines of concurrent writers do not mix.
      const writes: Promise<void>[] = [];
      for (let offset = 0; offset < line.length; offset += DATA_PART_BYTES) {
        const data = new Uint8Array(line.subarray(offset, offset + DATA_PART_BYTES));
        writes.push(stream.write({ channel: 'stdout', data }, data.length));
      }
      await Promise.all(writes);
    },
  };
}
