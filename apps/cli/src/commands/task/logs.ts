import type { LogsClientFrame } from '@skep/contract';
import { SwarmError, defined, parseDurationMs } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { ignoreNotFound } from '../../connection/errors.ts';
import { qualify } from '../../connection/project.ts';
import { parseCount } from '../../flags/parse.ts';
import type { ListOptions } from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import { ENDED_TASKS_MAX, printEndedTasks } from './ended-tasks.ts';
import { findTask, scaleDownHint } from './find-task.ts';
import { filterOf, searchLogs, type FilterOptions } from './log-search.ts';
import { streamLogs, type LineOptions } from './log-socket.ts';

export interface LogsOptions extends ListOptions, FilterOptions, LineOptions {
  readonly list?: boolean;
  readonly until?: string;
  readonly follow?: boolean;
  readonly tail?: string;
  readonly since?: string;
}

const LOGS_EXAMPLES = {
  service: [
    'swarm service logs --follow web',
    'swarm service logs --grep timeout --since 24h web',
    'swarm service logs --list web',
  ],
  stack: [
    'swarm stack logs --follow shop',
    'swarm stack logs --level error --tail 20 shop',
    'swarm stack logs --list shop',
  ],
  any: [
    'swarm logs --follow web',
    'swarm logs --grep timeout --since 24h web',
    "swarm logs --regex 'status=5\\d\\d' --follow web",
    'swarm logs --list',
    'swarm logs web.3',
  ],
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
    .option(
      '-n, --tail <lines>',
      'number of most recent lines to show per task, or in total with a filter (default: all)',
    )
    .option('--since <time>', 'show logs since a timestamp (2026-01-31T10:00:00Z) or for a duration (10m)')
    .option('--until <time>', 'show logs before a timestamp, or up to a duration ago')
    .option('-g, --grep <text>', 'show only lines that contain the text')
    .option('--regex <pattern>', 'show only lines that match a JavaScript regular expression')
    .option('--case-sensitive', 'match the case in --grep or --regex')
    .option('--level <debug|info|warn|error>', 'lowest level to show')
    .option('-t, --timestamps', 'show timestamps')
    .option('--raw', 'do not prefix lines with the task name');
}

export function printLogs(
  connection: Connection,
  select: StartFrame['select'],
  options: LogsOptions,
): Promise<void> {
  const start = { ...startFrame(options), select };
  const filter = filterOf(options);
  return filter === undefined
    ? streamLogs(connection, start, options)
    : searchLogs(connection, { ...start, filter }, options);
}

function assertCompatible(options: LogsOptions): void {
  const { list, follow, tail, quiet, format = 'table' } = options;
  if (list === true && filterOf(options) !== undefined) {
    throw new SwarmError('invalid_argument', '--list shows no log lines; omit --grep, --regex and --level');
  }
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
