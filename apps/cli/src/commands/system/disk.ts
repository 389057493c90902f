import type { DiskUsageRow, MissingNode, PruneItem } from '@skep/contract';
import { SwarmError, defined, formatBytes } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { note, print, printJson, printList } from '../../terminal/output.ts';
import { confirmOnTerminal, isInteractive } from '../../terminal/prompts.ts';
import { collect, type Command } from '../command.ts';

type Kind = PruneItem['kind'];

/** In removal order: containers come before the images and volumes that they use. */
const KINDS = ['container', 'image', 'volume', 'buildCache', 'logs'] as const;
const KIND_NAMES: Readonly<Record<Kind, string>> = {
  container: 'containers',
  image: 'images',
  volume: 'volumes',
  buildCache: 'build cache',
  logs: 'logs',
};
/** Small enough for a node to finish within the time limit of a request. */
const BATCH_SIZE = 50;

interface DiskOptions {
  readonly node?: string[];
  readonly format: string;
}

interface PruneOptions extends DiskOptions {
  readonly all?: boolean;
  readonly containers?: boolean;
  readonly volumes?: boolean;
  readonly namedVolumes?: boolean;
  readonly logs?: boolean;
  readonly dryRun?: boolean;
  readonly force?: boolean;
}

/** Registers `swarm system df` and `swarm system prune`. */
export function registerDisk(program: Command): void {
  const system = program.command('system').description('manage the disk space of nodes');
  const withOptions = (command: Command): Command =>
    command
      .option('--node <node>', 'only this node (repeatable; default: all nodes)', collect)
      .option('--format <format>', 'output format: table, json, or a Go template', 'table');
  withOptions(system.command('df'))
    .description('show the disk usage of each node')
    .examples('swarm system df', 'swarm system df --node worker-1 --format json')
    .handle<DiskOptions>(({ connection, options }) => printDiskUsage(connection, options));
  withOptions(system.command('prune'))
    .description('remove unused images and build cache from the nodes')
    .examples('swarm system prune --dry-run', 'swarm system prune --node worker-1 --containers --force')
    .option('-a, --all', 'also remove unused tagged images that exist in no registry')
    .option('--containers', 'also remove stopped standalone containers, with their files and logs')
    .option('--volumes', 'also remove unused anonymous volumes')
    .option('--named-volumes', 'also remove unused named and anonymous volumes')
    .option('--logs', 'also remove the retained logs of tasks that are no longer in the task history')
    .option('--dry-run', 'show the plan without applying it')
    .option('-f, --force', 'do not prompt for confirmation')
    .handle<PruneOptions>(({ connection, options }) => prune(connection, options));
}

const sum = (sizes: readonly number[]): number => sizes.reduce((total, size) => total + size, 0);

async function printDiskUsage({ client }: Connection, { node, format }: DiskOptions): Promise<void> {
  const { items, missing } = await client.call('getDiskUsage', { query: defined({ node }) });
  const size = (bytes: number, isPartial: boolean): string =>
    `${isPartial ? 'at least ' : ''}${formatBytes(bytes)}`;
  const listing = {
    items,
    header: ['NODE', 'TYPE', 'TOTAL', 'SIZE', 'RECLAIMABLE'],
    row: (item: DiskUsageRow) => [
      item.node,
      KIND_NAMES[item.kind],
      String(item.count),
      size(item.sizeBytes, item.unmeasured !== undefined),
      size(item.reclaimableBytes, item.unmeasured !== undefined),
    ],
    id: ({ nodeId }: DiskUsageRow) => nodeId,
  };
  if (format === 'json') {
    printJson({ items, missing });
  } else if (items.length > 0) {
    printList(listing, { format });
  }
  if (format === 'table' && items.length > 0) {
    const total = (name: string, rows: readonly DiskUsageRow[], hasGaps = false): string => {
      const isPartial = hasGaps || rows.some(({ unmeasured }) => unmeasured !== undefined);
      const [used, free] = [rows.map((row) => row.sizeBytes), rows.map((row) => row.reclaimableBytes)];
      return `${name}: ${size(sum(used), isPartial)} used, ${size(sum(free), isPartial)} reclaimable`;
    };
    const nodes = [...Map.groupBy(items, ({ nodeId }) => nodeId).values()];
    const lines = nodes.length > 1 ? nodes.map((rows) => total(rows[0]?.node ?? '', rows)) : [];
    print(['', ...lines, total('Total', items, missing.length > 0)].join('\n'));
  }
  failOn(missing.map((each) => describeMissing(each, 'is not included')));
}

async function prune(connection: Connection, options: PruneOptions): Promise<void> {
  const { format } = options;
  const plan = await connection.client.call('planPrune', { query: planQuery(options) });
  const { items } = plan;
  const skipped = plan.missing.map((each) => describeMissing(each, 'is skipped'));
  if (format === 'json') {
    printJson(plan);
  } else if (items.length > 0) {
    const row = ({ node, kind, name, freesBytes }: PruneItem): string[] => [
      node,
      KIND_NAMES[kind],
      name,
      freesBytes === undefined ? 'unknown' : formatBytes(freesBytes),
    ];
    printList({ items, header: ['NODE', 'TYPE', 'NAME', 'SIZE'], row, id: ({ id }) => id }, { format });
  }
  if (items.length === 0 || options.dryRun === true) {
    note(items.length === 0 ? 'Nothing to prune.' : `Would remove ${describeItems(items)}.`);
    failOn(skipped);
    return;
  }
  if (options.force !== true) {
    if (!isInteractive()) {
      throw new SwarmError(
        'failed_precondition',
        'nothing was removed: without a terminal, confirm with --force',
      );
    }
    await confirmOnTerminal(`Remove ${describeItems(items)}?`);
  }
  failOn([...(await removeItems(connection, items, options.all)), ...skipped]);
}

function planQuery({ node, all, containers, volumes, namedVolumes, logs }: PruneOptions) {
  const selected = {
    container: containers,
    image: true,
    volume: volumes ?? namedVolumes,
    buildCache: true,
    logs,
  };
  const kind = KINDS.filter((each) => selected[each] === true);
  return defined({ node, kind, named: namedVolumes, keepLocalImages: all !== true });
}

/** Removes the items of a plan, and returns a message for each failure. */
async function removeItems(
  { client }: Connection,
  planned: readonly PruneItem[],
  force: boolean | undefined,
): Promise<string[]> {
  const ordered = KINDS.flatMap((kind) => planned.filter((item) => item.kind === kind));
  const removed: PruneItem[] = [];
  const failures: string[] = [];
  try {
    for (let first = 0; first < ordered.length; first += BATCH_SIZE) {
      const batch = ordered.slice(first, first + BATCH_SIZE);
      const items = batch.map(({ kind, nodeId, id }) => ({ kind, nodeId, id }));
      const results = await client.call('pruneHosts', { body: defined({ items, force }) });
      for (const { kind, nodeId, id, node, error } of results.items) {
        const item = batch.find((each) => each.kind === kind && each.nodeId === nodeId && each.id === id);
        if (error !== undefined) {
          failures.push(`${item?.name ?? id} on ${node} was not removed: ${error.message}`);
        } else if (item !== undefined) {
          removed.push(item);
        }
      }
    }
  } finally {
    // Report the earlier batches even if a later request fails.
    note(`Removed ${describeItems(removed)}.`);
  }
  return failures;
}

function describeItems(items: readonly PruneItem[]): string {
  const size = formatBytes(sum(items.map(({ freesBytes = 0 }) => freesBytes)));
  return `${String(items.length)} ${items.length === 1 ? 'item' : 'items'} (${size})`;
}

const describeMissing = ({ node, reason }: MissingNode, result: string): string =>
  `node ${node} ${result}: ${reason}`;

/** An incomplete result fails the command, so that a script cannot mistake it for a complete one. */
function failOn(problems: readonly string[]): void {
  if (problems.length > 0) {
    throw new SwarmError('unavailable', problems.join('\n'));
  }
}
