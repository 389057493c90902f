import { SwarmError, defined } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { note, noteWarnings, print, type ListOptions } from '../../terminal/output.ts';
import type { WaitFlags } from '../../wait/flags.ts';
import { describeTask, findStalledTask } from '../../wait/slot-problems.ts';
import { listWithOneOffTasks, waitForTasksToStop } from '../../wait/task-stop.ts';
import { collect, type Command } from '../command.ts';
import { toQuery } from '../filters.ts';
import { parseLabels } from '../labels.ts';
import { addTaskListOptions, printTasks, type TaskListOptions } from '../task/task.ts';
import { followTransfers } from '../volume/follow.ts';
import { confirmNodeData } from '../volume/node-data.ts';
import { followSwitchovers } from '../volume/switchovers.ts';
import { registerNodeAccept } from './accept.ts';
import { registerNodeAdd } from './add.ts';
import { registerNodeFailover } from './failover.ts';
import { printNodes, warnOnEvenManagers } from './list.ts';
import { registerNodeRm } from './remove.ts';

const FILTERS = ['name', 'id', 'label', 'node.label', 'role'];

interface UpdateOptions {
  readonly availability?: 'active' | 'pause' | 'drain';
  readonly role?: 'worker' | 'manager';
  readonly labelAdd?: readonly string[];
  readonly labelRm?: readonly string[];
  readonly yes?: boolean;
}

interface DrainOptions extends WaitFlags {
  readonly moveVolumes?: boolean;
  readonly to?: string;
  readonly replace?: boolean;
  readonly yes?: boolean;
}

const YES_HELP = 'do not prompt when services have data on a drained node';

export function registerNode(program: Command): void {
  const node = program.command('node').description('manage nodes');
  registerLs(node);
  registerUpdate(node);
  registerDrain(node);
  registerNodeFailover(node);
  registerNodeAccept(node);
  node
    .command('inspect <node...>')
    .description('show detailed information on nodes ("self" is the connected manager)')
    .examples('swarm node inspect worker-2')
    .handleInspect(({ client }, name) => client.call('getNode', { params: { node: name } }));
  addTaskListOptions(
    node
      .command('ps [node...]')
      .description('list the tasks on nodes (default: self)')
      .examples('swarm node ps worker-2'),
  ).handle<TaskListOptions>(({ connection, options, args }) =>
    printTasks(connection, { node: args.length === 0 ? ['self'] : [...args] }, options),
  );
  for (const [verb, operation, description, example] of [
    ['promote', 'promoteNode', 'promote workers to managers', 'worker-2'],
    ['demote', 'demoteNode', 'demote managers to workers', 'manager-3'],
  ] as const) {
    node
      .command(`${verb} <node...>`)
      .description(description)
      .examples(`swarm node ${verb} ${example}`)
      .handle(async ({ connection, args }) => {
        for (const name of args) {
          const { warnings } = await connection.client.call(operation, { params: { node: name } });
          noteWarnings(warnings);
          print(`${name} ${verb}d`);
        }
        await warnOnEvenManagers(connection);
      });
  }
  registerNodeAdd(node);
  registerNodeRm(node);
}

function registerLs(node: Command): void {
  node
    .command('ls')
    .description('list nodes')
    .examples('swarm node ls', 'swarm node ls --format json')
    .filterOption(FILTERS)
    .listOptions()
    .handle<ListOptions & { filter?: string[] }>(async ({ connection, options }) => {
      const { role, 'node.label': nodeLabel, ...query } = toQuery(options.filter, FILTERS);
      const { items } = await connection.client.call('listNodes', {
        query: { ...query, ...(nodeLabel === undefined ? {} : { nodeLabel }) },
      });
      await printNodes(
        connection,
        items.filter(({ spec }) => role === undefined || role.includes(spec.role)),
        options,
      );
    });
}

function registerUpdate(node: Command): void {
  node
    .command('update <node>')
    .description('update the labels, availability or role of a node')
    .examples(
      'swarm node update --availability drain worker-2',
      'swarm node update --label-add zone=east worker-2',
    )
    .option(
      '--availability <active|pause|drain>',
      'availability: pause accepts no new tasks, drain also reschedules running tasks',
    )
    .option('--role <worker|manager>', 'role of the node')
    .option('--label-add <key=value>', 'add or update a label (repeatable)', collect)
    .option('--label-rm <key>', 'remove a label (repeatable)', collect)
    .option('-y, --yes', YES_HELP)
    .handle<UpdateOptions>(async ({ connection, options, args }) => {
      const [name = ''] = args;
      const labels: Record<string, string | null> = parseLabels(options.labelAdd, 'node');
      for (const key of options.labelRm ?? []) {
        labels[key] = null;
      }
      if (options.availability === 'drain') {
        await confirmNodeData(connection, [name], {
          question: `Drain ${name} anyway?`,
          yes: options.yes,
          isDrain: true,
        });
      }
      const { warnings } = await connection.client.call('patchNode', {
        params: { node: name },
        body: defined({
          availability: options.availability,
          role: options.role,
          ...(Object.keys(labels).length === 0 ? {} : { labels }),
        }),
      });
      noteWarnings(warnings);
      print(name);
    });
}

function registerDrain(node: Command): void {
  node
    .command('drain <node...>')
    .description('move tasks off nodes and stop scheduling new tasks on them')
    .examples(
      'swarm node drain worker-2',
      'swarm node drain --timeout 5m worker-2',
      'swarm node drain --move-volumes --to worker-3 worker-2',
    )
    .option('--move-volumes', 'move the volumes of their services first')
    .option('--to <node>', 'with --move-volumes: target node (default: chosen by the scheduler)')
    .option('--replace', 'with --move-volumes: overwrite unused copies on the target node')
    .option('-y, --yes', YES_HELP)
    .waitOptions('for the tasks to stop and replicated volumes to switch over')
    .handle<DrainOptions>(async ({ connection, options, args }) => {
      await (options.moveVolumes === true ? drainWithVolumes : drainTasks)(connection, args, options);
      const tasks = () => listWithOneOffTasks(connection.client, { node: [...args] });
      await waitForTasksToStop(connection, { subject: args.join(', '), tasks }, options);
      args.forEach((name) => print(`${name} ${options.detach === true ? 'draining' : 'drained'}`));
      await warnOnUnschedulable(connection);
    });
  node
    .command('activate <node...>')
    .description('resume scheduling on drained or paused nodes')
    .examples('swarm node activate worker-2')
    .handle(async ({ connection, args }) => {
      for (const name of args) {
        await connection.client.call('patchNode', {
          params: { node: name },
          body: { availability: 'active' },
        });
        print(`${name} active`);
      }
    });
}

async function drainTasks(
  connection: Connection,
  names: readonly string[],
  options: DrainOptions,
): Promise<void> {
  if (options.to !== undefined || options.replace === true) {
    throw new SwarmError('invalid_argument', '--to and --replace require --move-volumes');
  }
  const switching = await confirmNodeData(connection, names, {
    question: `Drain ${names.join(', ')} anyway?`,
    yes: options.yes,
    isDrain: true,
  });
  for (const node of names) {
    await connection.client.call('patchNode', { params: { node }, body: { availability: 'drain' } });
  }
  await followSwitchovers(connection, switching, options);
}

/** The leader drains each node when its moves have completed, even if this command has exited. */
async function drainWithVolumes(
  connection: Connection,
  names: readonly string[],
  options: DrainOptions,
): Promise<void> {
  const { client } = connection;
  const { to, replace } = options;
  if (to !== undefined && names.includes(to)) {
    throw new SwarmError(
      'invalid_argument',
      `--to ${to}: the target node cannot be one of the drained nodes`,
    );
  }
  for (const node of names) {
    const { items, warnings } = await client.call('moveNodeVolumes', {
      params: { node },
      body: { to, replace, drain: true },
    });
    noteWarnings(warnings);
    await followTransfers(connection, items, options);
  }
}

/** Warns about evicted tasks that no other node can run. */
async function warnOnUnschedulable({ client }: Connection): Promise<void> {
  const { items } = await client.call('listTasks', { query: { state: ['pending'] } });
  const task = findStalledTask(items);
  if (task !== undefined) {
    const text = describeTask(task);
    note(
      `Warning: ${String(items.length)} ${items.length === 1 ? 'task' : 'tasks'} cannot be scheduled on another node: ${text}`,
    );
  }
}
