import { LOGS_PATH } from './logs.ts';
import type { Access } from './permission.ts';
import { STREAM_PATH } from './stream.ts';

/** The path and required access of each WebSocket. Paths are relative to `/api/v1`. */
export const SOCKETS = {
  stream: { path: STREAM_PATH, access: 'signed-in' },
  logs: { path: LOGS_PATH, access: 'task.logs' },
  /** Uses the frames of `logs`, with an empty `select`. */
  containerLogs: { path: '/nodes/:node/containers/:container/logs/stream', access: 'container.logs' },
  exec: { path: '/tasks/:task/exec', access: 'task.exec' },
  /** Uses the frames of `exec`. */
  containerExec: { path: '/nodes/:node/containers/:container/exec', access: 'container.exec' },
} as const satisfies Record<string, { readonly path: string; readonly access: Access }>;
