import type { QueuedMessage } from '@skep/model';

const MESSAGES_PER_CHANNEL_MAX = 50;
/** The queue and the alert records must fit in one log entry. */
const BYTES_MAX = 512 * 1024;

/** Drops the oldest messages of each channel that exceeds its length, or its share of the size limit. */
export function limitQueue(queue: readonly QueuedMessage[]): QueuedMessage[] {
  const channels = Map.groupBy(queue, ({ channel }) => channel);
  const kept = new Set<QueuedMessage>();
  for (const messages of channels.values()) {
    let freeBytes = BYTES_MAX / channels.size;
    for (const message of messages.slice(-MESSAGES_PER_CHANNEL_MAX).reverse()) {
      const sizeBytes = Buffer.byteLength(message.body);
      if (sizeBytes <= freeBytes) {
        freeBytes -= sizeBytes;
        kept.add(message);
      }
    }
  }
  return queue.filter((message) => kept.has(message));
}
