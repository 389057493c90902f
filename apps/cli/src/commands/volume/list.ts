import { SwarmError, formatBytes } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import {
  ago,
  note,
  print,
  printJson,
  printList,
  printObjects,
  type ListOptions,
} from '../../terminal/output.ts';
import { collect, type Command } from '../command.ts';
import { selectsNodes, type NodeOptions } from '../engine/cluster-lists.ts';
import {
  enginePath,
  listEngineVolumes,
  readInventory,
  toEngineVolume,
  type Copy,
  type EngineVolume,
  type Inventory,
} from './copies.ts';
import { isNodeLost } from './placements.ts';

const HEADER = ['NAME', 'NODE', 'DRIVER', 'SIZE', 'STATE', 'USED BY', 'LAST BACKUP', 'CREATED'];

/** Registers `swarm volume ls` and `inspect`. */
export function registerVolumeList(volume: Command): void {
  volume
    .command('ls')
    .description('list the volumes and data directories of the cluster (on a worker, only the local volumes)')
    .examples('swarm volume ls', 'swarm volume ls --size --node worker-2')
    .option('--all-nodes', 'fail if the cluster cannot be listed, instead of listing this host')
    .option('--node <name>', 'list only this node; "self" is this host (repeatable)', collect)
    .option('-s, --size', 'measure current sizes, which reads every directory')
    .listOptions('names')
    .handle<NodeOptions & { size?: boolean }>(async ({ connection, options }) => {
      const query = { nodes: options.node, measure: options.size };
      const inventory = await readInventory(connection, query, selectsNodes(options));
      if (inventory === undefined) {
        printHostVolumes(await listEngineVolumes(connection), options);
        return;
      }
      await printCopies(connection, inventory, options);
      inventory.missing.forEach(({ node, reason }) => note(`warning: node ${node} is not listed: ${reason}`));
    });
  volume
    .command('inspect <name...>')
    .description('show detailed information on volumes and their copies')
    .examples('swarm volume inspect shop_pgdata')
    .option('--node <name>', 'show only the copy on this node')
    .formatOption()
    .handle<ListOptions & { node?: string }>(async ({ connection, options, args }) => {
      const nodes = options.node === undefined ? undefined : [options.node];
      const inventory = await readInventory(connection, { names: args, nodes });
      const found = args.map((name) =>
        inventory === undefined
          ? connection.engine('GET', enginePath(name))
          : inspectVolume(connection, inventory, name),
      );
      printObjects(await Promise.all(found), options);
    });
}

function printHostVolumes(items: readonly EngineVolume[], options: ListOptions): void {
  printList<EngineVolume>(
    {
      items,
      header: ['NAME', 'DRIVER', 'CREATED'],
      row: ({ Name, Driver = '', CreatedAt = '' }) => [Name, Driver, ago(Date.parse(CreatedAt), Date.now())],
      id: ({ Name }) => Name,
    },
    options,
  );
}

/** The JSON output has the fields of the Docker API, or with a node flag those of the REST API. */
async function printCopies(
  connection: Connection,
  inventory: Inventory,
  options: NodeOptions,
): Promise<void> {
  const { copies, localNodeId } = inventory;
  const isRestFormat = selectsNodes(options);
  if (options.quiet === true && options.format !== 'json') {
    const names = copies.filter(({ type }) => type === 'volume').map(({ name }) => name);
    (isRestFormat ? names : [...new Set(names)]).forEach(print);
    return;
  }
  const needsEngine = !isRestFormat && localNodeId !== undefined && options.format !== 'table';
  const local = new Map(
    (needsEngine ? await listEngineVolumes(connection) : []).map((each) => [each.Name, each]),
  );
  const engineFields = (copy: Copy): EngineVolume =>
    (copy.nodeId === localNodeId ? local.get(copy.name) : undefined) ?? toEngineVolume(copy);
  if (options.format === 'json' && !isRestFormat) {
    printJson(copies.map((copy) => ({ ...engineFields(copy), Node: copy.node, Copy: copy })));
    return;
  }
  printList<Copy>(
    {
      items: copies,
      header: HEADER,
      row: copyRow,
      id: ({ name }) => name,
      fields: (copy) => ({
        ...(isRestFormat ? {} : engineFields(copy)),
        State: copy.state,
        Services: copy.services.join(', '),
        UsedBy: (copy.usedBy ?? []).map(({ name }) => name).join(', '),
      }),
    },
    options,
  );
}

function copyRow(copy: Copy): string[] {
  const { name, node, type, driver = '', sizeBytes, usedBy = [], lastBackup, createdAtMs } = copy;
  const nowMs = Date.now();
  const users = usedBy.filter(({ isRunning, taskId }) => isRunning || taskId === undefined);
  return [
    name,
    node,
    type === 'directory' ? 'directory' : driver,
    sizeBytes === undefined ? '' : formatBytes(sizeBytes),
    stateText(copy),
    [...new Set([...copy.services, ...users.map((user) => user.serviceName ?? user.name)])].join(', '),
    ago(lastBackup?.atMs, nowMs),
    ago(createdAtMs, nowMs),
  ];
}

const PROBLEM_NOTES = {
  empty: 'data missing',
  absent: 'data missing',
  outdated: 'outdated',
  diverged: 'diverged',
  superseded: 'current copy not found',
} as const;

function stateText(copy: Copy): string {
  const { state, stale, nodeState = 'ready', transferId, problem, generation } = copy;
  const notes = [
    ...(stale === undefined ? [] : [stale.reason]),
    ...(problem === undefined ? [] : [PROBLEM_NOTES[problem]]),
    ...(problem === 'diverged' ? [`generation ${String(generation)}`] : []),
    ...replicationNotes(copy),
    ...(nodeState === 'ready' ? [] : [`node ${nodeState}`]),
    ...(transferId === undefined ? [] : ['in transfer']),
  ];
  return notes.length === 0 ? state : `${state} (${notes.join(', ')})`;
}

function replicationNotes({ standbys, divergedFrom }: Copy): string[] {
  if (standbys === undefined) {
    return divergedFrom === undefined ? [] : [`diverged from ${divergedFrom}`];
  }
  const nodes = standbys.map(({ node, state }) => `standby ${node}${state === 'current' ? '' : ` ${state}`}`);
  return nodes.length === 0 ? ['no standby yet'] : nodes;
}

/** Returns one object per name. Its Docker fields describe the local copy, or else the one that services use. */
async function inspectVolume(
  connection: Connection,
  { copies, localNodeId }: Inventory,
  name: string,
): Promise<unknown> {
  const all = copies.filter((copy) => copy.name === name);
  const local = all.find(
    (copy) => copy.nodeId === localNodeId && copy.driver !== undefined && !isNodeLost(copy),
  );
  const main = local ?? all.find(({ state }) => state === 'bound') ?? all[0];
  if (main === undefined) {
    throw new SwarmError('not_found', `volume ${name} not found`);
  }
  const fields =
    local === undefined
      ? toEngineVolume(main)
      : ((await connection.engine('GET', enginePath(name))) as EngineVolume);
  return { ...fields, Node: main.node, Copies: all };
}
