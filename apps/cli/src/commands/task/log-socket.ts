import {
  LOGS_PATH,
  LogReader,
  LogsServerFrame,
  type LogLine,
  type LogTask,
  type LogsClientFrame,
} from '@skep/contract';
import { SwarmError, isSwarmError } from '@skep/kernel';
import { millisecondsOf } from '@skep/model/log-search';

import type { Connection } from '../../connection/connection.ts';
import { controlOutputFlow } from '../../connection/output-flow.ts';
import { readFrame } from '../../connection/server-frames.ts';
import { note } from '../../terminal/output.ts';
import { sanitizeLine } from '../../terminal/sanitize.ts';

export interface LineOptions {
  readonly timestamps?: boolean;
  readonly raw?: boolean;
}

/** Prints the lines of a `start` frame, except for those that `isNew` rejects. */
export async function streamLogs(
  connection: Connection,
  start: LogsClientFrame,
  options: LineOptions,
  isNew: (line: LogLine) => boolean = () => true,
): Promise<void> {
  const reader = new LogReader();
  await readLogSocket(connection, start, (frame) => {
    for (const line of reader.read(frame).filter(isNew)) {
      printLine(line, options);
    }
    if (frame.t === 'src' && frame.state !== 'ended') {
      const subject = frame.taskIndex < 0 ? 'warning' : label(reader.task(frame.taskIndex));
      note(`${subject}: ${frame.message ?? frame.state}`);
    }
  });
}

/** Sends a request, and passes on the frames until the socket closes. Returns whether the user interrupted it. */
export function readLogSocket(
  connection: Connection,
  request: LogsClientFrame,
  onFrame: (frame: LogsServerFrame) => void,
): Promise<boolean> {
  const socket = connection.openSocket(LOGS_PATH);
  const acknowledge = controlOutputFlow(socket);
  let isInterrupted = false;
  const stop = (): void => {
    isInterrupted = true;
    socket.resume();
    socket.close();
  };
  process.once('SIGINT', stop);
  return new Promise<boolean>((resolve, reject) => {
    socket.on('open', () => socket.send(JSON.stringify(request)));
    socket.on('message', (data: Buffer) => {
      const frame = readFrame(LogsServerFrame, data, reject);
      if (frame === undefined) {
        socket.close();
        return;
      }
      try {
        onFrame(frame);
      } catch (error) {
        if (!isSwarmError(error)) {
          throw error;
        }
        reject(error);
        socket.close();
      }
      if (frame.t === 'end') {
        socket.close();
      } else if (frame.t === 'l') {
        acknowledge(data.length);
      }
    });
    socket.on('unexpected-response', (_request, response) => {
      reject(
        new SwarmError(
          response.statusCode === 503 ? 'unavailable' : 'failed_precondition',
          `the manager rejected the log request (HTTP ${String(response.statusCode)})`,
        ),
      );
    });
    socket.on('error', (error) =>
      reject(new SwarmError('unavailable', `the log stream failed: ${error.message}`)),
    );
    socket.on('close', () => resolve(isInterrupted));
  }).finally(() => process.off('SIGINT', stop));
}

export function printLine(line: LogLine, { timestamps, raw }: LineOptions): void {
  const atMs = millisecondsOf(line.tsNs);
  const time = timestamps === true ? `${new Date(atMs).toISOString()} ` : '';
  const origin = raw === true ? '' : `${label(line)} | `;
  (line.stream === 'stderr' ? process.stderr : process.stdout).write(`${time}${origin}${line.text}\n`);
}

function label({ taskId, service, slot, node }: LogTask): string {
  if (taskId === '') {
    return '?';
  }
  return sanitizeLine(`${service}.${slot > 0 ? `${String(slot)}.` : ''}${taskId.slice(0, 12)}@${node}`);
}
