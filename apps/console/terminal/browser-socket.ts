import { socketUrl } from '../api/http.ts';
import type { ExecSocket, ExecSocketHandlers } from './exec-session.ts';

/** Where a shell runs: in a task, in any container of a node, or in a new one-off task of a service. */
export type ShellTarget =
  | { readonly taskId: string }
  | { readonly container: string; readonly node: string }
  | { readonly serviceId: string; readonly commandLine: string };

function pathOf(target: ShellTarget): string {
  if ('serviceId' in target) {
    return `services/${encodeURIComponent(target.serviceId)}/run`;
  }
  return 'taskId' in target
    ? `tasks/${encodeURIComponent(target.taskId)}/exec`
    : `nodes/${encodeURIComponent(target.node)}/containers/${encodeURIComponent(target.container)}/exec`;
}

/** Opens the WebSocket of a target on the manager that served this page. */
export function connectExec(target: ShellTarget, handlers: ExecSocketHandlers): ExecSocket {
  const socket = new WebSocket(socketUrl(`/${pathOf(target)}`));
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
