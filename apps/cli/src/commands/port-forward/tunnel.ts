import type { Socket } from 'node:net';

import type { WebSocket } from 'ws';

import { portForwardPath, PortForwardServerFrame } from '@skep/contract';
import { trackCopiedBytes } from '@skep/io/buffer-gc';
import { ERROR_CODES, SwarmError } from '@skep/kernel';

import { unreachable, type Connection } from '../../connection/connection.ts';
import { readFrame } from '../../connection/server-frames.ts';
import { socketRejection } from '../../connection/socket-rejection.ts';
import { onSilence } from '../task/process-relay.ts';

const BUFFERED_BYTES_MAX = 1024 * 1024;
/** A paused WebSocket cannot read the manager's pings, so it sends unsolicited pongs. */
const PONG_INTERVAL_MS = 5000;

/** Opens the WebSocket for one connection. @throws SwarmError if the manager rejects it. */
export function openTunnel(connection: Connection, taskId: string): Promise<WebSocket> {
  const socket = connection.openSocket(portForwardPath(taskId));
  return new Promise((resolve, reject) => {
    socket.on('open', () => resolve(socket));
    socket.on('error', (error) => reject(unreachable(connection.target, error)));
    socket.on('unexpected-response', (_request, response) => {
      void socketRejection(response).then((error) => {
        reject(error);
        socket.terminate();
      });
    });
  });
}

/**
 * Relays a local connection until both directions are closed. It reads nothing from `local` before `onConnected`, so a
 * failure until then can be retried.
 */
export function relayTunnel(
  socket: WebSocket,
  local: Socket,
  { port, onConnected }: { readonly port: number; readonly onConnected: () => void },
): Promise<void> {
  const pongs = setInterval(() => socket.isPaused && socket.pong(), PONG_INTERVAL_MS);
  let onLocalClose = (): void => undefined;
  return new Promise<void>((resolve, reject) => {
    let hasEof = false;
    const lost = (): void => reject(new SwarmError('unavailable', 'lost the connection to the manager'));
    // After a normal close, the last input may still be on its way to the task.
    onLocalClose = () => (local.readableEnded && local.writableFinished ? socket.resume() : resolve());
    local.once('close', onLocalClose);
    socket.on('message', (data: Buffer, isBinary: boolean) => {
      if (isBinary) {
        trackCopiedBytes(data.length);
        if (!local.write(data) && !socket.isPaused) {
          socket.pause();
        }
        return;
      }
      const frame = readFrame(PortForwardServerFrame, data, reject);
      if (frame?.t === 'started') {
        onConnected();
        local.on('drain', () => socket.resume());
        sendInput(local, socket);
      } else if (frame?.t === 'eof') {
        hasEof = true;
        // An ended socket emits no `drain`.
        local.end();
        socket.resume();
      } else if (frame?.t === 'err') {
        const code = ERROR_CODES.find((known) => known === frame.code) ?? 'failed_precondition';
        reject(new SwarmError(code, frame.message, { details: { code: frame.code } }));
      }
    });
    socket.on('close', () => (hasEof ? resolve() : lost()));
    onSilence(socket, lost);
    socket.send(JSON.stringify({ t: 'start', port }));
  }).finally(() => {
    clearInterval(pongs);
    local.off('close', onLocalClose);
    socket.terminate();
  });
}

function sendInput(local: Socket, socket: WebSocket): void {
  const sendEof = (): void => socket.send(JSON.stringify({ t: 'eof' }));
  local.on('data', (chunk: Buffer) => {
    trackCopiedBytes(chunk.length);
    socket.send(chunk, () => socket.bufferedAmount < BUFFERED_BYTES_MAX && local.resume());
    if (socket.bufferedAmount >= BUFFERED_BYTES_MAX) {
      local.pause();
    }
  });
  if (local.readableEnded) {
    sendEof();
  }
  local.on('end', sendEof).resume();
}
