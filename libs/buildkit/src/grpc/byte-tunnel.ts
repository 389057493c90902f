import { Duplex } from 'node:stream';

import { CONTROL } from '../messages/control.ts';
import type { MessageStream } from './message-stream.ts';

/** A call whose messages contain only bytes. */
export interface TunnelCall extends MessageStream {
  /** Closes the sending side. */
  readonly end?: () => void;
  readonly cancel?: () => void;
}

/** Wraps a call as a byte stream, to tunnel another protocol or a file through it. */
export function openTunnel({ messages, send, end, cancel }: TunnelCall): Duplex {
  const incoming = messages[Symbol.asyncIterator]();
  let isReading = false;
  const tunnel = new Duplex({
    read() {
      if (!isReading) {
        isReading = true;
        void pump();
      }
    },
    write(chunk: Buffer, _encoding, done) {
      send(CONTROL.bytes.encode({ data: chunk })).then(
        () => done(),
        (error: unknown) => done(error instanceof Error ? error : new Error(String(error))),
      );
    },
    final(done) {
      end?.();
      done();
    },
    destroy(error, done) {
      cancel?.();
      done(error);
    },
  });
  async function pump(): Promise<void> {
    try {
      for (;;) {
        const next = await incoming.next();
        if (next.done === true) {
          tunnel.push(null);
          return;
        }
        const bytes = CONTROL.bytes.decode(next.value).data;
        if (bytes.length > 0 && !tunnel.push(bytes)) {
          isReading = false;
          return;
        }
      }
    } catch (error) {
      tunnel.destroy(error instanceof Error ? error : new Error(String(error)));
    }
  }
  return tunnel;
}
