import type { ExecSocket, ExecSocketHandlers } from './exec-session.ts';

/** Where a shell runs: in a task, or in any container of a node. */
export type ShellTarget = { readonly taskId: string } | { readonly container: string; readonly node: string };

/** Opens the exec WebSocket of a task or container on the manager that served this page. */
export function connectExec(target: ShellTarget, handlers: ExecSocketHandlers): ExecSocket {
  const path =
    'taskId' in target
      ? `tasks/${encodeURIComponent(target.taskId)}`
      : `nodes/${encodeURIComponent(target.node)}/containers/${encodeURIComponent(target.container)}`;
  const url = new URL(`/api/v1/${path}/exec`, window.location.href);
  url.protocol = url.protocol === 'https:' ? 'wss:' : 'ws:';
  const socket = new WebSocket(url);
  socket.binaryType = 'arraybuffer';
  socket.addEventListener('open', handlers.onOpen);
  socket.addEventListener('close', handlers.onClose);
  socket.addEventListener('message', ({ data }: MessageEvent<string | ArrayBuffer>) => {
    if (typeof data === 'string') {
      handlers.onText(data);
    } else {
      handlers.onBytes(new Uint8Array(data));
    }
  });
  return {
    send: (data) => {
      socket.send(data);
    },
    close: () => {
      socket.close();
    },
  };
}
