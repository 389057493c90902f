import type { Channel } from './channel.ts';

/** A connection that has not sent its request by then is closed. */
const REQUEST_TIMEOUT_MS = 10_000;

/** Serves a path on which each connection asks one question. `answer` must not reject: refusals are answers. */
export function answerOne(channel: Channel, answer: (frame: Uint8Array) => Promise<Uint8Array>): void {
  const timer = setTimeout(() => {
    channel.close(1008, 'timed out waiting for a request');
  }, REQUEST_TIMEOUT_MS);
  let isAsked = false;
  channel.onClose(() => {
    clearTimeout(timer);
  });
  channel.onFrame((frame) => {
    if (isAsked) {
      channel.close(1008, 'only one request at a time is allowed');
      return;
    }
    isAsked = true;
    clearTimeout(timer);
    void answer(frame).then((reply) => {
      channel.send(reply);
      channel.close();
    });
  });
}
