import type { QuotaView } from '@skep/contract';

import type { GlobalOptions } from '../../connection/connection.ts';
import { currentProject } from '../../connection/project.ts';
import { noteWarnings, print, printObject, renderTable } from '../../terminal/output.ts';
import { rootOf } from '../../usage/tree.ts';
import { collect, type Command } from '../command.ts';
import {
  QUOTA_FLAGS,
  amountOf,
  quotaChangeOf,
  valueOf,
  type QuotaFlag,
  type QuotaOptions,
} from './quota-flags.ts';

/** Registers `swarm project quota`. */
export function registerQuota(project: Command): void {
  const quota = project.command('quota').description('manage the quotas of projects');
  quota
    .command('show [project]')
    .description('show the quota of a project, its usage and its violations')
    .examples('swarm project quota show staging', 'swarm project quota show --format json staging')
    .option(
      '--format <format>',
      "output format: text, json, or a Go template such as '{{.Usage.Tasks}}'",
      'text',
    )
    .handle<{ readonly format: string }>(async ({ connection, options, args }) => {
      const params = {
        project: args[0] ?? (await currentProject(connection, rootOf(project).opts<GlobalOptions>())),
      };
      const view = await connection.client.call('getProjectQuota', { params });
      if (options.format === 'text') {
        printQuota(view);
      } else {
        printObject(view, options.format);
      }
    });
  const set = quota
    .command('set <project>')
    .description('set limits of a project; omitted limits keep their values, and nothing is stopped')
    .examples(
      'swarm project quota set --cpus 8 --memory 16g --default-cpus 0.5 --default-memory 512m staging',
      'swarm project quota set --registry registry.example.com --unset tasks production',
    );
  for (const each of QUOTA_FLAGS) {
    const flags = `--${each.name} <${each.placeholder}>`;
    if (amountOf(each) === undefined) {
      set.option(flags, `${each.help} (repeatable; replaces the list)`, collect);
    } else {
      set.option(flags, each.help);
    }
  }
  set
    .option('--unset <name>', 'remove a limit, named as its option (repeatable)', collect)
    .handle<QuotaOptions>(async ({ connection: { client }, options, args }) => {
      const change = quotaChangeOf(options);
      const params = { project: args[0] ?? '' };
      const { quota: current, etag } = await client.call('getProjectQuota', { params });
      printQuota(
        (await client.call('setProjectQuota', { params, body: { quota: change(current), etag } })).item,
      );
    });
  quota
    .command('rm <project...>')
    .description('remove all limits of projects')
    .examples('swarm project quota rm staging')
    .handle(async ({ connection: { client }, args }) => {
      for (const name of args) {
        await client.call('setProjectQuota', { params: { project: name }, body: { quota: {} } });
        print(name);
      }
    });
}

function formatValue(flag: QuotaFlag, value: ReturnType<typeof valueOf>): string {
  if (typeof value !== 'object') {
    return value === undefined ? '' : (amountOf(flag)?.[1](value) ?? '');
  }
  if (flag.placeholder === 'file') {
    return value.length === 1 ? '1 key' : `${String(value.length)} keys`;
  }
  return value.length === 0 ? 'none' : value.join(', ');
}

function printQuota({ quota, usage, violations }: QuotaView): void {
  const rows = QUOTA_FLAGS.map((flag) => [
    flag.name,
    ...[usage, quota].map((each) => formatValue(flag, valueOf(each, flag))),
  ])
    .filter(([, used, limit]) => used !== '' || limit !== '')
    .map(([name = '', used = '', limit = '']) => [name, used, limit === '' ? 'unlimited' : limit]);
  print(renderTable(['RESOURCE', 'USED', 'LIMIT'], rows));
  noteWarnings(violations.map(({ message }) => message));
}
