import {
  LOGS_PATH,
  LogReader,
  type LogTask,
  type LogsClientFrame,
  type LogsServerFrame,
} from '@skep/contract';
import { SwarmError, defined, isSwarmError, parseDurationMs } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { ignoreNotFound } from '../../connection/errors.ts';
import { controlOutputFlow } from '../../connection/output-flow.ts';
import { parseCount } from '../../flags/parse.ts';
import { note } from '../../terminal/output.ts';
import { sanitizeLine } from '../../terminal/sanitize.ts';
import type { Command } from '../command.ts';
import { findTask } from './find-task.ts';

interface LogsOptions {
  readonly follow?: boolean;
  readonly tail?: string;
  readonly since?: string;
  readonly timestamps?: boolean;
  readonly raw?: boolean;
}

const LOGS_EXAMPLES = {
  service: 'swarm service logs --follow web',
  stack: 'swarm stack logs --follow shop',
  any: 'swarm logs --follow web',
};

/** Registers `logs` for a service or a stack. The top-level command also accepts a task. */
export function registerLogs(parent: Command, kind: 'service' | 'stack' | 'any'): void {
  parent
    .command(`logs <${kind === 'any' ? 'service-or-task' : kind}>`)
    .description(`show the logs of a ${kind === 'any' ? 'service or task' : kind}`)
    .examples(LOGS_EXAMPLES[kind])
    .option('-f, --follow', 'follow the log output')
    .option('-n, --tail <lines>', 'number of most recent lines to show per task (default: all)')
    .option('--since <time>', 'show logs since a timestamp (2026-01-31T10:00:00Z) or for a duration (10m)')
    .option('-t, --timestamps', 'show timestamps')
    .option('--raw', 'do not prefix lines with the task name')
    .handle<LogsOptions>(async ({ connection, options, args }) => {
      const [name = ''] = args;
      const select = kind === 'any' ? await selectAny(connection, name) : { [`${kind}s`]: [name] };
      await streamLogs(connection, { ...startFrame(options), select }, options);
    });
}

/** Selects the service with this name, or else a task, which may have terminated. */
async function selectAny(connection: Connection, name: string): Promise<StartFrame['select']> {
  const service = await connection.client
    .call('getService', { params: { service: name } })
    .catch(ignoreNotFound);
  return service === undefined
    ? { tasks: [(await findTask(connection, name, { isRunning: false })).id], previous: true }
    : { services: [name] };
}

type StartFrame = Extract<LogsClientFrame, { t: 'start' }>;

function startFrame({ follow, tail, since }: LogsOptions): Omit<StartFrame, 'select'> {
  const lines = tail === 'all' ? undefined : parseCount('--tail', tail);
  return defined({
    t: 'start',
    follow: follow === true,
    tail: lines,
    sinceMs: since === undefined ? undefined : parseSince(since),
  });
}

function parseSince(text: string): number {
  const duration = parseDurationMs(text);
  const time = duration.ok ? Date.now() - duration.value : Date.parse(text);
  if (Number.isNaN(time)) {
    throw new SwarmError(
      'invalid_argument',
      `invalid --since "${text}"; use a duration such as 10m, or a timestamp such as 2026-01-31T10:00:00Z`,
    );
  }
  return Math.max(0, Math.round(time));
}

function streamLogs(connection: Connection, start: StartFrame, options: LogsOptions): Promise<void> {
  const socket = connection.openSocket(LOGS_PATH);
  const reader = new LogReader();
  const acknowledge = controlOutputFlow(socket);
  const stop = (): void => {
    socket.resume();
    socket.close();
  };
  process.once('SIGINT', stop);
  return new Promise<void>((resolve, reject) => {
    socket.on('open', () => socket.send(JSON.stringify(start)));
    socket.on('message', (data: Buffer) => {
      const frame = JSON.parse(data.toString()) as LogsServerFrame;
      try {
        printFrame(frame, reader, options);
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
    socket.on('close', () => resolve());
  }).finally(() => process.off('SIGINT', stop));
}

function printFrame(frame: LogsServerFrame, reader: LogReader, { timestamps, raw }: LogsOptions): void {
  for (const line of reader.read(frame)) {
    const atMs = Number(BigInt(line.tsNs) / 1_000_000n);
    const time = timestamps === true ? `${new Date(atMs).toISOString()} ` : '';
    const origin = raw === true ? '' : `${label(line)} | `;
    (line.stream === 'stderr' ? process.stderr : process.stdout).write(`${time}${origin}${line.text}\n`);
  }
  if (frame.t === 'src' && frame.state !== 'ended') {
    note(`${label(reader.task(frame.taskIndex))}: ${frame.message ?? frame.state}`);
  }
}

function label({ taskId, service, slot, node }: LogTask): string {
  if (taskId === '') {
    return '?';
  }
  return sanitizeLine(`${service}.${slot > 0 ? `${String(slot)}.` : ''}${taskId.slice(0, 12)}@${node}`);
}
