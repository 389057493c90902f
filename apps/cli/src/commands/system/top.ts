import { setTimeout as delay } from 'node:timers/promises';

import type { Client } from '@skep/contract';
import { SwarmError, errorMessage } from '@skep/kernel';

import { qualify } from '../../connection/project.ts';
import { print, printList, renderTable, type ListOptions, type Listing } from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import {
  NODE_COLUMNS,
  SERVICE_COLUMNS,
  TASK_COLUMNS,
  cellOf,
  findColumn,
  sortByColumn,
  type Column,
} from './top-columns.ts';
import { showHistory } from './top-history.ts';
import { ROUTE_COLUMNS, listRoutes } from './top-routes.ts';

const REFRESH_MS = 2_000;
const TASKS_MAX = 1_000;
/** ANSI sequences that redraw the screen in place. */
const CURSOR_HOME = '\u001b[H';
const CLEAR_BELOW = '\u001b[J';
const CLEAR_LINE = '\u001b[K';

interface TopOptions extends ListOptions {
  readonly sort?: string;
  readonly since?: string;
  readonly stream: boolean;
}

export function registerTop(program: Command): void {
  program
    .command('top [nodes|services|tasks|routes] [name...]')
    .description('show live resource usage of nodes (default), services or tasks, or the traffic of routes')
    .examples(
      'swarm top',
      'swarm top tasks --sort memory',
      'swarm top tasks web',
      'swarm top services --no-stream',
      'swarm top services --since 24h',
      'swarm top routes --sort p99',
    )
    .option('--sort <column>', 'sort by a column, such as cpu or memory')
    .option(
      '--since <duration>',
      'show the usage history for a period such as 24h, with recommended reservations',
    )
    .option('--no-stream', 'print once instead of refreshing')
    .listOptions('names')
    .handle<TopOptions>(({ connection, options, args: [kind = 'nodes', ...given] }) => {
      const { client } = connection;
      // The name of a route is that of its domain or of its service.
      const names = kind === 'routes' ? given.flatMap((name) => [name, qualify(connection, name)]) : given;
      const { sort, since } = options;
      return since === undefined
        ? showTop(() => loadUsage(client, kind, { names, sort }), options)
        : showHistory(client, kind, { names, sort, since }, options);
    });
}

async function showTop(read: () => Promise<UsageTable>, options: TopOptions): Promise<void> {
  const { format = 'table', quiet, stream } = options;
  const first = await read();
  if (!stream || format !== 'table' || quiet === true || !process.stdout.isTTY) {
    first.print(options);
    return;
  }
  process.stdout.write('\u001b[2J');
  for (let loaded = first, errorText = ''; ;) {
    drawScreen(loaded.table(), errorText);
    await delay(REFRESH_MS);
    try {
      loaded = await read();
      errorText = '';
    } catch (error: unknown) {
      // An election may be in progress, so keep the last table on the screen.
      errorText = errorMessage(error);
    }
  }
}

function drawScreen(table: string, errorText: string): void {
  const { rows, columns } = process.stdout;
  // A terminal may report a size of zero.
  const lines = [...(errorText === '' ? [] : [errorText]), ...table.split('\n')].slice(0, (rows || 24) - 1);
  process.stdout.write(CURSOR_HOME);
  for (const line of lines) {
    process.stdout.write(CLEAR_LINE);
    print(line.slice(0, columns || 80));
  }
  process.stdout.write(CLEAR_BELOW);
}

/** A usage table of nodes, services, tasks or routes. */
export interface UsageTable {
  readonly print: (options: ListOptions) => void;
  readonly table: () => string;
}

interface UsageRequest {
  readonly names: readonly string[];
  readonly sort: string | undefined;
}

/** Fetches and sorts the requested usage. @throws SwarmError `invalid_argument` */
export async function loadUsage(
  client: Client,
  kind: string,
  { names, sort }: UsageRequest,
): Promise<UsageTable> {
  const query = names.length === 0 ? {} : { name: [...names] };
  switch (kind) {
    case 'nodes': {
      const { items } = await client.call('listNodeUsage', { query });
      return toUsageTable(sortByColumn(items, NODE_COLUMNS, sort ?? 'node'), NODE_COLUMNS);
    }
    case 'services': {
      const { items } = await client.call('listServiceUsage', { query });
      return toUsageTable(sortByColumn(items, SERVICE_COLUMNS, sort ?? 'cpu'), SERVICE_COLUMNS);
    }
    case 'tasks': {
      const { metric } = findColumn(TASK_COLUMNS, sort ?? 'cpu');
      const largest = metric === undefined ? {} : { sort: metric, limit: TASKS_MAX };
      const { items } = await client.call('listTaskUsage', { query: { ...query, ...largest } });
      return toUsageTable(sortByColumn(items, TASK_COLUMNS, sort ?? 'cpu'), TASK_COLUMNS);
    }
    case 'routes': {
      const items = await listRoutes(client, names);
      return toUsageTable<(typeof items)[number]>(
        sortByColumn(items, ROUTE_COLUMNS, sort ?? 'requests'),
        ROUTE_COLUMNS,
      );
    }
    default:
      throw new SwarmError('invalid_argument', `swarm top "${kind}": use nodes, services, tasks or routes`);
  }
}

function toUsageTable<T extends { readonly name: string }>(
  items: readonly T[],
  columns: readonly Column<T>[],
): UsageTable {
  const listing: Listing<T> = {
    items,
    header: columns.map(({ title }) => title),
    row: (item) => columns.map((column) => cellOf(column, item)),
    id: ({ name }) => name,
  };
  return {
    print: (options) => {
      printList(listing, options);
    },
    table: () => renderTable(listing.header, listing.items.map(listing.row)),
  };
}
