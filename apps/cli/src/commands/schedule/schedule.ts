import type { ServiceView } from '@skep/contract';
import { SwarmError, formatDurationMs } from '@skep/kernel';
import { splitCronZone, type JobRun, type ScheduleState } from '@skep/model';
import { SCHEDULE_LABELS } from '@skep/model/schedule-labels';
import { settingText } from '@skep/model/settings';
import { principalName } from '@skep/reasons';

import { parseCount } from '../../flags/parse.ts';
import { note, print, printList, type ListOptions } from '../../terminal/output.ts';
import { formatNextRun, formatZonedTime } from '../../terminal/schedule-text.ts';
import type { WaitFlags } from '../../wait/flags.ts';
import type { Command } from '../command.ts';
import { addLogsOptions, printLogs, type LogsOptions } from '../task/logs.ts';
import { waitForRun } from './wait-for-run.ts';

/** Registers `swarm schedule`. */
export function registerSchedule(program: Command): void {
  const schedule = program.command('schedule').description('manage scheduled jobs');
  registerLs(schedule);
  schedule
    .command('inspect <service...>')
    .description('show the settings, next runs and history of scheduled jobs')
    .examples('swarm schedule inspect report')
    .handleInspect(({ client }, name) => client.call('getSchedule', { params: { service: name } }));
  registerHistory(schedule);
  registerRunLogs(schedule);
  registerOperations(schedule);
}

function registerLs(parent: Command): void {
  parent
    .command('ls')
    .description('list scheduled jobs')
    .examples('swarm schedule ls')
    .listOptions()
    .handle<ListOptions>(async ({ connection, options }) => {
      const { items: services } = await connection.client.call('listServices');
      const nowMs = Date.now();
      printList(
        {
          items: services.filter(
            (service): service is ServiceView & { schedule: ScheduleState } => service.schedule !== undefined,
          ),
          header: ['NAME', 'SCHEDULE', 'TIME ZONE', 'NEXT RUN', 'LAST RUN'],
          row: ({ spec: { name, labels }, schedule }) => [
            name,
            labels?.[SCHEDULE_LABELS.cron] ?? '',
            splitCronZone(labels?.[SCHEDULE_LABELS.cron] ?? '').timeZone ??
              settingText(labels, SCHEDULE_LABELS.timeZone),
            formatNextRun(schedule, nowMs),
            schedule.runs[0] === undefined
              ? ''
              : `${String(schedule.runs[0].number)} (${schedule.runs[0].state})`,
          ],
          id: ({ spec }) => spec.name,
        },
        options,
      );
    });
}

function registerHistory(parent: Command): void {
  parent
    .command('history <service>')
    .description('list the runs of a scheduled job')
    .examples('swarm schedule history report')
    .listOptions()
    .handle<ListOptions>(async ({ connection, options, args }) => {
      const params = { service: args[0] ?? '' };
      const { runs, timeZone, nextTicksMs } = await connection.client.call('getSchedule', { params });
      const time = (atMs: number | undefined): string =>
        atMs === undefined ? '' : formatZonedTime(atMs, timeZone);
      const nowMs = Date.now();
      printList<JobRun>(
        {
          items: runs,
          header: ['RUN', 'TRIGGER', 'TIME', 'DURATION', 'STATE', 'EXIT CODES', 'ERROR'],
          row: ({
            number,
            trigger,
            by,
            tickMs,
            lastTickMs,
            startedAtMs,
            endedAtMs = nowMs,
            state,
            tasks = [],
            error,
          }) => [
            String(number),
            by === undefined ? trigger : `${trigger} (${principalName(by)})`,
            time(startedAtMs ?? tickMs) + (lastTickMs === undefined ? '' : ` to ${time(lastTickMs)}`),
            startedAtMs === undefined ? '' : formatDurationMs(Math.max(0, endedAtMs - startedAtMs)),
            state,
            tasks
              .flatMap(({ exitCode }) => exitCode ?? [])
              .toReversed()
              .join(','),
            error ?? '',
          ],
          id: ({ number }) => String(number),
        },
        options,
      );
      if ((options.format ?? 'table') === 'table' && options.quiet !== true) {
        note(`Next runs (${timeZone}): ${nextTicksMs.map(time).join(', ') || 'none'}`);
      }
    });
}

function registerRunLogs(parent: Command): void {
  const command = parent
    .command('logs <service>')
    .description('show the logs of a run')
    .examples('swarm schedule logs report', 'swarm schedule logs --run 12 report')
    .option('--run <number>', 'number of the run (default: the last run that has tasks)');
  addLogsOptions(command).handle<LogsOptions & { readonly run?: string }>(
    async ({ connection, options, args }) => {
      const [name = ''] = args;
      const number = parseCount('--run', options.run);
      const { runs } = await connection.client.call('getSchedule', { params: { service: name } });
      const run = runs.find((each) =>
        number === undefined ? (each.taskCount ?? 0) > 0 : each.number === number,
      );
      const { tasks = [], taskCount = 0 } = run ?? {};
      if (tasks.length === 0) {
        const which = number === undefined ? 'no run' : `no run ${String(number)}`;
        throw new SwarmError(
          'not_found',
          `${name} has ${which} with tasks; see "swarm schedule history ${name}"`,
        );
      }
      if (taskCount > tasks.length) {
        note(
          `Showing ${String(tasks.length)} of ${String(taskCount)} tasks. For all of them, run "swarm service logs ${name}".`,
        );
      }
      await printLogs(connection, { tasks: tasks.map(({ id }) => id), previous: true }, options);
    },
  );
}

const SWITCHES = [
  ['suspend', 'suspendSchedule', 'suspend schedules; runs in progress continue'],
  ['resume', 'resumeSchedule', 'resume schedules at their next scheduled time'],
] as const;

function registerOperations(parent: Command): void {
  parent
    .command('run <service>')
    .description('run a scheduled job now')
    .examples('swarm schedule run report')
    .waitOptions('for the run to end')
    .handle<WaitFlags>(async ({ connection, options, args }) => {
      const [name = ''] = args;
      const { item } = await connection.client.call('runSchedule', { params: { service: name } });
      const number = item.runs[0]?.number ?? 0;
      print(String(number));
      if (options.detach !== true) {
        await waitForRun(connection, { name, number }, options);
      }
    });
  parent
    .command('cancel <service>')
    .description('stop the runs of a scheduled job that are in progress')
    .examples('swarm schedule cancel report', 'swarm schedule cancel --run 12 report')
    .option('--run <number>', 'number of the run (default: all runs in progress)')
    .handle<{ readonly run?: string }>(async ({ connection, options, args }) => {
      const [name = ''] = args;
      const query = { run: parseCount('--run', options.run) };
      await connection.client.call('cancelSchedule', { params: { service: name }, query });
      print(name);
    });
  for (const [verb, operation, description] of SWITCHES) {
    parent
      .command(`${verb} <service...>`)
      .description(description)
      .examples(`swarm schedule ${verb} report`)
      .handle(async ({ connection, args }) => {
        for (const name of args) {
          await connection.client.call(operation, { params: { service: name } });
          print(name);
        }
      });
  }
}
