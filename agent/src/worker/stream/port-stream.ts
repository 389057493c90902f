import { addAbortSignal } from 'node:stream';
import { finished } from 'node:stream/promises';

import { SwarmError, errorMessage } from '@skep/kernel';
import type { TaskStreamOpen } from '@skep/wire';

import type { ContainerApi } from '../../engine/api/container-api.ts';
import type { connectInNamespace } from '../../network/kernel/namespace-connect.ts';
import { inputOf, pump, type OpenStream } from './open-stream.ts';

export interface TaskStreamPorts {
  readonly containers: ContainerApi;
  readonly connect: typeof connectInNamespace | undefined;
}

/** Relays one TCP connection to a port of a container, until both directions are closed. */
export async function servePort(
  { containers, connect }: TaskStreamPorts,
  stream: OpenStream,
  {
    containerId,
    open,
  }: { readonly containerId: string; readonly open: Extract<TaskStreamOpen, { kind: 'connectPort' }> },
): Promise<void> {
  if (connect === undefined) {
    throw new SwarmError('unimplemented', 'this node cannot forward ports');
  }
  const { pid } = (await containers.inspect(containerId)).state;
  if (pid === 0) {
    throw new SwarmError('failed_precondition', `task ${open.taskId} is not running`);
  }
  const socket = await connect({ ...open, pid });
  if (socket === undefined) {
    const message = `connection refused: nothing listens on TCP port ${String(open.port)} in task ${open.taskId}`;
    stream.post({ error: { code: 'connection_refused', message } });
    return;
  }
  // The reader and `finished` receive the errors.
  socket.on('error', () => undefined);
  addAbortSignal(stream.abort.signal, socket);
  stream.post({ channel: 'stdout', data: new Uint8Array() });
  inputOf(stream).pipe(socket);
  try {
    await pump(stream, socket.iterator({ destroyOnReturn: false }), 'stdout');
    stream.post({ exitCode: 0 });
    await finished(socket, { readable: false });
  } catch (error) {
    throw new SwarmError('unavailable', `the task closed the connection: ${errorMessage(error)}`);
  }
}
