/**
 * The WebSocket close codes of a manager. Exec and log sockets first get the message in an `err` or `error` frame. A
 * browser cannot see why an upgrade was rejected, so its connection is accepted and then closed.
 */
export const SOCKET_CLOSE = {
  /** The session or token is no longer valid, or the user is disabled. The client must sign in again. */
  signedOut: 4401,
  /** The role lacks the permission or has changed. The client can reconnect with its current permissions. */
  forbidden: 4403,
  /** Too many sockets are open. */
  full: 4429,
} as const;
