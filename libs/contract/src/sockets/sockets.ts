import type { Access, Scope } from '../schemas/permission.ts';
import { LOGS_PATH } from './logs.ts';
import { STREAM_PATH } from './stream.ts';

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

/** The path and required access of each WebSocket. Paths are relative to `/api/v1`. */
export const SOCKETS = {
  stream: { path: STREAM_PATH, access: 'signed-in', scope: 'project' },
  logs: { path: LOGS_PATH, access: 'task.logs', scope: 'project' },
  /** Uses the frames of `logs`, with an empty `select`. */
  containerLogs: {
    path: '/nodes/:node/containers/:container/logs/stream',
    access: 'container.logs',
    scope: 'cluster',
  },
  exec: { path: '/tasks/:task/exec', access: 'task.exec', scope: 'project' },
  /** Uses the frames of `exec`. */
  containerExec: {
    path: '/nodes/:node/containers/:container/exec',
    access: 'container.exec',
    scope: 'cluster',
  },
  /** Uses the frames of `exec`, with its own `start`. */
  run: { path: '/services/:service/run', access: 'service.run', scope: 'project' },
  portForward: { path: '/tasks/:task/port-forward', access: 'task.exec', scope: 'project' },
} as const satisfies Record<
  string,
  { readonly path: string; readonly access: Access; readonly scope: Scope }
>;
