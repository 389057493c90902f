import { LOGS_PATH, LogReader, LogsServerFrame, type LogTask, type LogsClientFrame } from '@skep/contract';
import { SwarmError, defined, isSwarmError, parseDurationMs } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { ignoreNotFound } from '../../connection/errors.ts';
import { controlOutputFlow } from '../../connection/output-flow.ts';
import { qualify } from '../../connection/project.ts';
import { readFrame } from '../../connection/server-frames.ts';
import { parseCount } from '../../flags/parse.ts';
import { note, type ListOptions } from '../../terminal/output.ts';
import { sanitizeLine } from '../../terminal/sanitize.ts';
import type { Command } from '../command.ts';
import { ENDED_TASKS_MAX, printEndedTasks } from './ended-tasks.ts';
import { findTask, scaleDownHint } from './find-task.ts';

export interface LogsOptions extends ListOptions {
  readonly list?: boolean;
  readonly until?: string;
  readonly follow?: boolean;
  readonly tail?: string;
  readonly since?: string;
  readonly timestamps?: boolean;
  readonly raw?: boolean;
}

const LOGS_EXAMPLES = {
  service: ['swarm service logs --follow web', 'swarm service logs --list web'],
  stack: ['swarm stack logs --follow shop', 'swarm stack logs --list shop'],
  any: ['swarm logs --follow web', 'swarm logs --list', 'swarm logs web.3'],
} as const;

/** A task ID, or its prefix as lists show it. */
const TASK_ID = /^[a-z\d]{12,}$/;

/** Registers `logs` for a service or a stack. The top-level command also accepts a task. */
export function registerLogs(parent: Command, kind: 'service' | 'stack' | 'any'): void {
  const command = parent
    .command(kind === 'any' ? 'logs [service-or-task]' : `logs <${kind}>`)
    .description(`show the logs of a ${kind === 'any' ? 'service or task' : kind}`)
    .examples(...LOGS_EXAMPLES[kind]);
  addLogsOptions(command)
    .option('--list', 'list the ended tasks that have logs')
    .listOptions()
    .handle<LogsOptions>(async ({ connection, options, args }) => {
      const [name] = args;
      assertCompatible(options);
      if (options.list === true) {
        const names = name === undefined ? {} : { [kind === 'stack' ? 'stack' : 'service']: [name] };
        const tasks = kind === 'any' && name !== undefined && TASK_ID.test(name) ? { task: [name] } : {};
        await printEndedTasks(connection, { ...names, ...tasks, ...rangeOf(options) }, options);
        return;
      }
      if (name === undefined) {
        throw new SwarmError(
          'invalid_argument',
          'name a service or task, or use --list to list the ended tasks',
        );
      }
      const select = kind === 'any' ? await selectAny(connection, name) : { [`${kind}s`]: [name] };
      await printLogs(connection, select, options);
    });
}

export function addLogsOptions(command: Command): Command {
  return command
    .option('-f, --follow', 'follow the log output')
    .option('-n, --tail <lines>', 'number of most recent lines to show per task (default: all)')
    .option('--since <time>', 'show logs since a timestamp (2026-01-31T10:00:00Z) or for a duration (10m)')
    .option('--until <time>', 'show logs before a timestamp, or up to a duration ago')
    .option('-t, --timestamps', 'show timestamps')
    .option('--raw', 'do not prefix lines with the task name');
}

export function printLogs(
  connection: Connection,
  select: StartFrame['select'],
  options: LogsOptions,
): Promise<void> {
  return streamLogs(connection, { ...startFrame(options), select }, options);
}

function assertCompatible({ list, follow, tail, quiet, format = 'table' }: LogsOptions): void {
  if (list === true && (follow === true || tail !== undefined)) {
    throw new SwarmError('invalid_argument', '--list shows no log lines; omit --follow and --tail');
  }
  if (list !== true && (quiet === true || format !== 'table')) {
    throw new SwarmError('invalid_argument', '--format and --quiet require --list');
  }
}

/** Selects the service with this name, or else a task. Either may have been removed. */
async function selectAny(connection: Connection, name: string): Promise<StartFrame['select']> {
  const { client } = connection;
  if (await client.call('getService', { params: { service: name } }).catch(ignoreNotFound)) {
    return { services: [name] };
  }
  const task = await findTask(connection, name, { isRunning: false }).catch(ignoreNotFound);
  if (task !== undefined) {
    return task.serviceName === qualify(connection, name)
      ? { services: [task.serviceId] }
      : { tasks: [task.id], previous: true };
  }
  const [, service = name, slot] = /^(.+)\.(\d+)$/.exec(name) ?? [];
  const query = { service: [service], limit: slot === undefined ? 1 : ENDED_TASKS_MAX };
  // An older manager has no retained logs.
  const { items = [], missing = [] } =
    (await client.call('listEndedTasks', { query }).catch(ignoreNotFound)) ?? {};
  if (slot === undefined) {
    return items.length === 0 && TASK_ID.test(name) ? { tasks: [name] } : { services: [name] };
  }
  const ended = items.find((each) => each.slot === Number(slot));
  if (ended !== undefined) {
    return { tasks: [ended.id] };
  }
  const hint = (await scaleDownHint(connection, name)) ?? '"swarm logs --list" lists the ended tasks';
  const nodes = missing.map(({ node }) => node).join(', ');
  const reason =
    nodes === ''
      ? 'its logs, if any, have expired'
      : `its logs may be on a node that does not respond (${nodes})`;
  throw new SwarmError('not_found', `no task "${name}", and ${reason}; ${hint}`);
}

type StartFrame = Extract<LogsClientFrame, { t: 'start' }>;

function startFrame(options: LogsOptions): Omit<StartFrame, 'select'> {
  const { follow, tail } = options;
  const lines = tail === 'all' ? undefined : parseCount('--tail', tail);
  return defined({ t: 'start', follow: follow === true, tail: lines, ...rangeOf(options) });
}

function rangeOf({ since, until }: LogsOptions): { sinceMs?: number; untilMs?: number } {
  return defined({
    sinceMs: since === undefined ? undefined : parseTime('--since', since),
    untilMs: until === undefined ? undefined : parseTime('--until', until),
  });
}

function parseTime(flag: string, text: string): number {
  const duration = parseDurationMs(text);
  const time = duration.ok ? Date.now() - duration.value : Date.parse(text);
  if (Number.isNaN(time)) {
    throw new SwarmError(
      'invalid_argument',
      `invalid ${flag} "${text}"; use a duration such as 10m, or a timestamp such as 2026-01-31T10:00:00Z`,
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
      const frame = readFrame(LogsServerFrame, data, reject);
      if (frame === undefined) {
        socket.close();
        return;
      }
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
    const subject = frame.taskIndex < 0 ? 'warning' : label(reader.task(frame.taskIndex));
    note(`${subject}: ${frame.message ?? frame.state}`);
  }
}

function label({ taskId, service, slot, node }: LogTask): string {
  if (taskId === '') {
    return '?';
  }
  return sanitizeLine(`${service}.${slot > 0 ? `${String(slot)}.` : ''}${taskId.slice(0, 12)}@${node}`);
}
