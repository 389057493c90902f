import { setTimeout as delay } from 'node:timers/promises';

import type { Command } from 'commander';

import type { Client, NodeUsage } from '@skep/contract';
import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';

import { note, print, printList, renderTable, type ListOptions, type Listing } from '../output.ts';
import { action, addListOptions } from '../run.ts';
import {
  NODE_COLUMNS,
  SERVICE_COLUMNS,
  TASK_COLUMNS,
  cellOf,
  columnOf,
  reservedPercent,
  sortByColumn,
  type Column,
} from './top-columns.ts';
import { showHistory } from './top-history.ts';

const REFRESH_MS = 2_000;
const TASKS_MAX = 1_000;
/** ANSI sequences that redraw the screen in place. */
const TO_TOP = '\u001b[H';
const CLEAR_BELOW = '\u001b[J';
const CLEAR_LINE = '\u001b[K';

interface TopOptions extends ListOptions {
  readonly sort?: string;
  readonly since?: string;
  readonly stream: boolean;
}

/** Registers `swarm top`. */
export function registerTop(program: Command): void {
  addListOptions(
    program
      .command('top [nodes|services|tasks] [name...]')
      .description('show live resource usage of nodes (default), services or tasks')
      .option('--sort <column>', 'sort by a column, such as cpu or memory')
      .option(
        '--since <duration>',
        'show the usage history for a period such as 24h, with recommended reservations',
      )
      .option('--no-stream', 'print once instead of refreshing'),
    'names',
  ).action(
    action<TopOptions>(({ connection: { client }, options, args: [what = 'nodes', ...names] }) => {
      const { sort, since } = options;
      return since === undefined
        ? showTop(() => load(client, what, { names, sort }), options)
        : showHistory(client, what, { names, sort, since }, options);
    }),
  );
}

async function showTop(read: () => Promise<Loaded>, options: TopOptions): Promise<void> {
  const { format = 'table', quiet, stream } = options;
  const first = await read();
  if (!stream || format !== 'table' || quiet === true || !process.stdout.isTTY) {
    first.print(options);
    return;
  }
  process.stdout.write('\u001b[2J');
  for (let loaded = first, trouble = ''; ;) {
    drawScreen(loaded.table(), trouble);
    await delay(REFRESH_MS);
    try {
      loaded = await read();
      trouble = '';
    } catch (error: unknown) {
      // An election may be in progress, so keep the last table on the screen.
      trouble = errorMessage(error);
    }
  }
}

function drawScreen(table: string, trouble: string): void {
  const { rows, columns } = process.stdout;
  // A terminal may report a size of zero.
  const lines = [...(trouble === '' ? [] : [trouble]), ...table.split('\n')].slice(0, (rows || 24) - 1);
  process.stdout.write(TO_TOP);
  for (const line of lines) {
    process.stdout.write(CLEAR_LINE);
    print(line.slice(0, columns || 80));
  }
  process.stdout.write(CLEAR_BELOW);
}

/** A usage table of nodes, services or tasks. */
export interface Loaded {
  readonly print: (options: ListOptions) => void;
  readonly table: () => string;
}

interface Wanted {
  readonly names: readonly string[];
  readonly sort: string | undefined;
}

/** Fetches and sorts the requested usage. @throws SwarmError `invalid_argument` */
export async function load(client: Client, what: string, { names, sort }: Wanted): Promise<Loaded> {
  const query = names.length === 0 ? {} : { name: [...names] };
  switch (what) {
    case 'nodes': {
      const items = await readNodes(client, query);
      return toLoaded(sortByColumn(items, NODE_COLUMNS, sort ?? 'node'), NODE_COLUMNS, toReleasedRow);
    }
    case 'services': {
      const { items } = await client.call('listServiceUsage', { query });
      return toLoaded(sortByColumn(items, SERVICE_COLUMNS, sort ?? 'cpu'), SERVICE_COLUMNS);
    }
    case 'tasks': {
      const { figure } = columnOf(TASK_COLUMNS, sort ?? 'cpu');
      const largest = figure === undefined ? {} : { sort: figure, limit: TASKS_MAX };
      const { items } = await client.call('listTaskUsage', { query: { ...query, ...largest } });
      return toLoaded(sortByColumn(items, TASK_COLUMNS, sort ?? 'cpu'), TASK_COLUMNS);
    }
    default:
      throw new SwarmError('invalid_argument', `swarm top "${what}": use nodes, services or tasks`);
  }
}

function toLoaded<T extends { readonly name: string }>(
  items: readonly T[],
  columns: readonly Column<T>[],
  toJson: (item: T) => T = (item) => item,
): Loaded {
  const listing: Listing<T> = {
    items: items.map(toJson),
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

/** Adds the JSON fields of 0.1.0. */
function toReleasedRow(item: NodeUsage): NodeUsage {
  return Object.assign({ node: item.name, memoryReservedPercent: reservedPercent(item) }, item);
}

/** Falls back to reservations on a 0.1.0 manager, which reports no usage. */
async function readNodes(client: Client, query: { readonly name?: string[] }): Promise<readonly NodeUsage[]> {
  try {
    return (await client.call('listNodeUsage', { query })).items;
  } catch (error: unknown) {
    if (!isSwarmError(error, 'not_found') && !isSwarmError(error, 'unimplemented')) {
      throw error;
    }
    note(`node usage is unavailable until all managers are upgraded: ${errorMessage(error)}`);
  }
  const [nodes, tasks] = await Promise.all([
    client.call('listNodes', { query }),
    client.call('listTasks', { query: { state: ['running'], limit: 10_000 } }),
  ]);
  return nodes.items.map((node) => {
    const here = tasks.items.filter(({ nodeId }) => nodeId === node.id);
    const reserved = here.map(({ spec }) => spec.resources?.reservations?.memoryBytes ?? 0);
    return {
      id: node.id,
      name: node.spec.name || (node.description?.hostname ?? node.id),
      state: node.status.state,
      tasks: here.length,
      memoryReservedBytes: reserved.reduce((sum, bytes) => sum + bytes, 0),
      memoryTotalBytes: node.description?.resources.memoryBytes ?? 0,
    };
  });
}
