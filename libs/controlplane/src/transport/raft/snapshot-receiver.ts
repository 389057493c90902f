import { SwarmError } from '@skep/kernel';
import type { Message } from '@skep/raft';

import type { RaftFrame } from './raft-wire.ts';

export const SNAPSHOT_BYTES_MAX = 2 * 1024 * 1024 * 1024;

/** Reassembles a streamed snapshot. There is one per connection. */
export class SnapshotReceiver {
  #message: Message | undefined;
  #parts: Uint8Array[] = [];
  #sizeBytes = 0;
  #expectedBytes = 0;

  /**
   * Adds a frame. Returns the complete message after the last one.
   * @throws SwarmError `data_loss` for missing, unexpected or excess parts.
   */
  add(frame: Exclude<RaftFrame, { kind: 'messages' }>): Message | undefined {
    switch (frame.kind) {
      case 'snapshotBegin':
        this.#begin(frame.message, frame.sizeBytes);
        return undefined;
      case 'snapshotPart':
        this.#sizeBytes += frame.data.length;
        if (this.#message === undefined || this.#sizeBytes > this.#expectedBytes) {
          throw new SwarmError('data_loss', 'received a snapshot chunk out of order');
        }
        this.#parts.push(frame.data);
        return undefined;
      case 'snapshotEnd':
        return this.#end();
    }
  }

  #begin(message: Message, sizeBytes: number): void {
    if (sizeBytes > SNAPSHOT_BYTES_MAX || message.type !== 'snapshot') {
      throw new SwarmError('too_large', `a snapshot of ${String(sizeBytes)} bytes exceeds the size limit`);
    }
    this.#message = message;
    this.#parts = [];
    this.#sizeBytes = 0;
    this.#expectedBytes = sizeBytes;
  }

  #end(): Message {
    const message = this.#message;
    if (message?.type !== 'snapshot' || this.#sizeBytes !== this.#expectedBytes) {
      throw new SwarmError('data_loss', 'received an incomplete snapshot');
    }
    const data = Buffer.concat(this.#parts);
    this.#message = undefined;
    this.#parts = [];
    return { ...message, snapshot: { meta: message.snapshot.meta, data } };
  }
}
