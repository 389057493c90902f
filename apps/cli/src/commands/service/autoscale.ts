import type { Client, ResponseOf } from '@skep/contract';
import { SwarmError, formatDurationMs } from '@skep/kernel';
import type { AutoscaleDecision, AutoscaleMetricStatus } from '@skep/model';
import { isAutoscaleLabel } from '@skep/model/autoscale-labels';
import {
  autoscaleReason,
  autoscaleUnitOf,
  explainReason,
  formatAutoscaleValue,
  isAutoscaleProblem,
} from '@skep/reasons';

import { terminalReader } from '../../terminal/locale.ts';
import { ago, noteWarnings, print, printList, printObject, type ListOptions } from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import { AUTOSCALE_FLAGS, addSettingFlags, labelPatchOf } from './setting-flags.ts';

type Autoscaler = ResponseOf<'getAutoscaler'>;

/** Registers `swarm service autoscale`. */
export function registerAutoscale(service: Command): void {
  const autoscale = service.command('autoscale').description('manage the autoscaling of services');
  registerSet(autoscale);
  autoscale
    .command('ls')
    .description('list autoscaled services with their usage and targets')
    .examples('swarm service autoscale ls')
    .listOptions()
    .handle<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listAutoscalers');
      printAutoscalers(items, options);
    });
  autoscale
    .command('status <service>')
    .description('show the usage, the targets and the last decision of an autoscaled service')
    .examples('swarm service autoscale status web', 'swarm service autoscale status --format json web')
    .option('--format <format>', "output format: text, json, or a Go template such as '{{.State}}'", 'text')
    .handle<{ readonly format: string }>(async ({ connection, options, args }) => {
      const status = await connection.client.call('getAutoscaler', { params: { service: args[0] ?? '' } });
      if (options.format === 'text') {
        print(renderStatus(status, Date.now()));
      } else {
        printObject(status, options.format);
      }
    });
  autoscale
    .command('rm <service...>')
    .description('disable autoscaling; the services keep their current replica count')
    .examples('swarm service autoscale rm web')
    .handle(async ({ connection, args }) => {
      for (const name of args) {
        await disable(connection.client, name);
        print(name);
      }
    });
}

function registerSet(autoscale: Command): void {
  const set = autoscale
    .command('set <service>')
    .description('enable or change autoscaling; omitted settings keep their values, and "off" removes one')
    .examples(
      'swarm service autoscale set --min 2 --max 10 --cpu 70% web',
      'swarm service autoscale set --requests 50 --cpu off web',
    );
  addSettingFlags(set, AUTOSCALE_FLAGS).handle<object>(async ({ connection: { client }, options, args }) => {
    const params = { service: args[0] ?? '' };
    const body = { labels: labelPatchOf(options, AUTOSCALE_FLAGS) };
    if (Object.keys(body.labels).length === 0) {
      throw new SwarmError(
        'invalid_argument',
        'no setting given; specify a range and a target, such as --max 10 --cpu 70%',
      );
    }
    noteWarnings((await client.call('patchService', { params, body })).warnings);
    print(renderStatus(await client.call('getAutoscaler', { params }), Date.now()));
  });
}

async function disable(client: Client, service: string): Promise<void> {
  const { spec, version } = await client.call('getService', { params: { service } });
  const names = Object.keys(spec.labels ?? {}).filter(isAutoscaleLabel);
  if (names.length === 0) {
    throw new SwarmError(
      'not_found',
      `service ${service} is not autoscaled; see "swarm service autoscale ls"`,
    );
  }
  const body = { labels: Object.fromEntries(names.map((name) => [name, null])) };
  noteWarnings(
    (await client.call('patchService', { params: { service }, query: { version }, body })).warnings,
  );
}

const formatWindow = (windowMs: number): string => (windowMs === 0 ? '0s' : formatDurationMs(windowMs));

function formatUsage({ metric, observed, target }: Omit<AutoscaleMetricStatus, 'isComplete'>): string {
  const value = observed === undefined ? 'unknown' : formatAutoscaleValue(metric, observed);
  return `${value}/${formatAutoscaleValue(metric, target)} ${autoscaleUnitOf(metric)}`;
}

function formatDecision(
  { atMs, from, to, metric, observed, target = 0 }: AutoscaleDecision,
  nowMs: number,
): string {
  const cause = metric === undefined ? 'outside the range' : formatUsage({ metric, observed, target });
  return `${String(from)} -> ${String(to)} (${cause}), ${ago(atMs, nowMs)}`;
}

function printAutoscalers(items: readonly Autoscaler[], options: ListOptions): void {
  const nowMs = Date.now();
  printList<Autoscaler>(
    {
      items,
      header: ['NAME', 'REPLICAS', 'MIN', 'MAX', 'USAGE/TARGET', 'STATE', 'LAST DECISION'],
      row: ({ name, replicas, min, max, metrics, state, lastDecision }) => [
        name,
        String(replicas),
        min?.toString() ?? '',
        max?.toString() ?? '',
        metrics.map(formatUsage).join(', '),
        state,
        lastDecision === undefined ? '' : formatDecision(lastDecision, nowMs),
      ],
      id: ({ name }) => name,
    },
    options,
  );
}

function renderStatus(status: Autoscaler, nowMs: number): string {
  const { replicas, min, max, upWindowMs = 0, downWindowMs = 0, metrics, lastDecision } = status;
  const { headline, next } = explainReason(autoscaleReason(status), terminalReader(nowMs));
  const range = min === undefined ? '' : ` (min ${String(min)}, max ${String(max)})`;
  const windows = `up ${formatWindow(upWindowMs)}, down ${formatWindow(downWindowMs)}`;
  const rows = [
    ['replicas', `${String(replicas)}${range}`],
    ...metrics.map((each) => {
      const isPartial = each.observed !== undefined && !each.isComplete;
      return [
        each.metric,
        `${formatUsage(each)} per task (usage/target${isPartial ? ', partial data' : ''})`,
      ];
    }),
    ...(min === undefined ? [] : [['windows', windows]]),
    ['last decision', lastDecision === undefined ? 'none' : formatDecision(lastDecision, nowMs)],
    ['state', headline],
    ...(isAutoscaleProblem(status) || status.state === 'paused' ? [['next', next]] : []),
  ];
  return rows.map(([label = '', text = '']) => `${`${label}:`.padEnd(15)}${text}`).join('\n');
}
