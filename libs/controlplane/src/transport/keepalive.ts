import type { WebSocket } from 'ws';

import { processTimers } from '@skep/io/timers';
import { every } from '@skep/kernel';

/** Any frame from the peer counts as a response to a ping. */
export const PING_INTERVAL_MS = 2_000;
/** A connection is terminated after this much silence. */
export const DEAD_AFTER_MS = 8_000;

/**
 * WebSocket keepalive. It terminates dead connections, which TCP would keep for many minutes. Silence is not counted
 * while `isPaused` returns true, because this side is not reading.
 */
export function startKeepalive(
  socket: WebSocket,
  options: { readonly pingMs?: number; readonly deadMs?: number; readonly isHeldBack?: () => boolean } = {},
): void {
  const { pingMs = PING_INTERVAL_MS, deadMs = DEAD_AFTER_MS, isHeldBack } = options;
  let silentMs = 0;
  const alive = (): void => {
    silentMs = 0;
  };
  socket.on('message', alive);
  socket.on('ping', alive);
  socket.on('pong', alive);
  const stopTimer = every(processTimers, pingMs, () => {
    if (isHeldBack?.() === true) {
      silentMs = 0;
      // This side cannot read the peer's pings. An unsolicited pong shows that it is alive (RFC 6455, section 5.5.3).
      if (socket.readyState === socket.OPEN) {
        socket.pong();
      }
      return;
    }
    silentMs += pingMs;
    if (silentMs >= deadMs) {
      socket.terminate();
    } else if (socket.readyState === socket.OPEN) {
      socket.ping();
    }
  });
  socket.once('close', () => {
    stopTimer();
  });
}
