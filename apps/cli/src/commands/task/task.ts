import { compareTaskStates, oneOffKindOf, type Node, type Task } from '@skep/model';
import {
  causeReason,
  explainReason,
  taskFacts,
  taskProblem,
  type NodeLookup,
  type Reader,
} from '@skep/reasons';

import type { Connection } from '../../connection/connection.ts';
import { ignoreDenied } from '../../connection/errors.ts';
import { qualify } from '../../connection/project.ts';
import { terminalReader } from '../../terminal/locale.ts';
import { ago, print, printList, shortId, type ListOptions } from '../../terminal/output.ts';
import { lastLogLines } from '../../wait/last-lines.ts';
import { findCrashLoops, slotName, type SlotLoop } from '../../wait/slot-problems.ts';
import type { Command } from '../command.ts';
import { toQuery } from '../filters.ts';
import { imageTitle } from './image-title.ts';

const FILTERS = ['desired-state', 'name', 'id', 'label', 'node', 'service'];
/** Log lines are shown for this many crash loops, because the rest are usually alike. */
const SHOWN_LOOPS_MAX = 3;

export interface TaskListOptions extends ListOptions {
  readonly filter?: readonly string[];
  readonly trunc?: boolean;
}

export function addTaskListOptions(command: Command): Command {
  return command.filterOption(FILTERS).option('--no-trunc', 'show full IDs and raw errors').listOptions();
}

interface TaskQuery {
  readonly service?: string[];
  readonly node?: string[];
  readonly stack?: string;
  readonly oneOff?: boolean;
}

/** Prints tasks, newest first within each slot, with the error of those that are not running. */
export async function printTasks(
  connection: Connection,
  query: TaskQuery,
  options: TaskListOptions,
): Promise<void> {
  const isTruncated = options.trunc !== false;
  const filters = toQuery(options.filter, FILTERS);
  const { node: onNodes, service: ofServices, 'desired-state': states, ...others } = filters;
  const [{ items }, nodes] = await Promise.all([
    connection.client.call('listTasks', { query: { ...query, ...others } }),
    connection.client.call('listNodes').catch(ignoreDenied),
  ]);
  const byId = new Map(nodes?.items.map((node) => [node.id, node]));
  const nodeById = (id: string): Node | undefined => byId.get(id);
  const nodeOf = ({ nodeId = '' }: Task): string =>
    nodeById(nodeId)?.description?.hostname ?? (nodes === undefined ? nodeId : nodeById(nodeId)?.id) ?? '';
  const matches = (
    filter: readonly string[] | undefined,
    ...values: readonly (string | undefined)[]
  ): boolean => filter === undefined || filter.some((text) => values.includes(text));
  const services = ofServices?.flatMap((service) => [service, qualify(connection, service)]);
  const tasks = items
    .filter(
      (task) =>
        matches(onNodes, nodeOf(task), task.nodeId) &&
        matches(services, task.serviceName, task.serviceId) &&
        (states === undefined || states.some((state) => isInState(task, state))),
    )
    .sort(bySlot);
  const nowMs = Date.now();
  const loops = findCrashLoops(tasks, nowMs);
  // Scripts and --no-trunc get the engine's raw error.
  const isRaw = !isTruncated || (options.format ?? 'table') !== 'table';
  const reader = terminalReader(nowMs);
  const errorOf = (task: Task): string =>
    (isRaw ? undefined : describeProblem(task, { nodeOf: nodeById, nowMs, reader })) ?? task.status.err ?? '';
  printList<Task>(
    {
      items: tasks,
      header: ['ID', 'NAME', 'IMAGE', 'NODE', 'DESIRED STATE', 'CURRENT STATE', 'ERROR'],
      row: (task) => [
        isTruncated ? shortId(task.id) : task.id,
        taskName(task, nodeOf(task)),
        isRaw ? task.spec.container.image : imageTitle(task.spec.container.image),
        nodeOf(task),
        capitalize(task.desiredState),
        `${currentState(task)} ${ago(task.status.atMs, nowMs)}`,
        errorOf(task),
      ],
      id: ({ id }) => (isTruncated ? shortId(id) : id),
    },
    options,
  );
  if (options.quiet !== true && (options.format ?? 'table') === 'table') {
    await printCrashLoops(connection, loops.slice(0, SHOWN_LOOPS_MAX), { reader, nodeOf: nodeById });
  }
}

/** Prints the restart count, start time and last log lines of each crash loop. */
async function printCrashLoops(
  connection: Connection,
  loops: readonly SlotLoop[],
  { reader, nodeOf }: Omit<ProblemContext, 'nowMs'>,
): Promise<void> {
  for (const { task, loop } of loops) {
    const lines = await lastLogLines(connection, task);
    const reason = causeReason({ culprit: taskFacts(task), loop: { ...loop, places: 1 } }, nodeOf);
    print(`\n${slotName(task)}: ${reason === undefined ? '' : explainReason(reason, reader).headline}`);
    if (lines.length > 0) {
      print(`  ${reader.texts.labels.lines}`);
      lines.forEach((line) => print(`    ${line}`));
    }
  }
}

const READINESS_NAMES = { ready: 'Running', failing: 'Not ready', standby: 'Standby' } as const;

function currentState({ status: { state, readiness } }: Task): string {
  return state === 'running' ? READINESS_NAMES[readiness ?? 'ready'] : capitalize(state);
}

function taskName(task: Task, node: string): string {
  const kind = oneOffKindOf(task);
  if (kind !== undefined) {
    return `${task.serviceName}.${kind}`;
  }
  return task.slot > 0 ? slotName(task) : `${task.serviceName}.${node === '' ? (task.nodeId ?? '') : node}`;
}

interface ProblemContext {
  readonly nodeOf: NodeLookup;
  readonly nowMs: number;
  readonly reader: Reader;
}

/** Returns the headline of a task's problem. Crash loops are reported separately, below the table. */
function describeProblem(
  { loop: _loop, ...task }: Task,
  { nodeOf, nowMs, reader }: ProblemContext,
): string | undefined {
  const finding = taskProblem(taskFacts(task), nodeOf, nowMs);
  return finding === undefined ? undefined : explainReason(finding, reader).headline;
}

function isInState(task: Task, state: string): boolean {
  return state === 'running'
    ? compareTaskStates(task.desiredState, 'running') <= 0
    : task.desiredState === state;
}

function bySlot(a: Task, b: Task): number {
  return a.serviceName < b.serviceName
    ? -1
    : a.serviceName > b.serviceName
      ? 1
      : a.slot - b.slot || b.createdAtMs - a.createdAtMs;
}

function capitalize(text: string): string {
  return text.slice(0, 1).toUpperCase() + text.slice(1);
}

/** Registers `swarm task` and `swarm ps`. */
export function registerTask(program: Command): void {
  const task = program.command('task').description('list and inspect tasks');
  addTaskListOptions(
    task
      .command('ls')
      .description('list the tasks of the cluster')
      .examples('swarm task ls', 'swarm task ls --format json')
      .option('--one-off', 'list the tasks of "swarm run" instead of those of services'),
  ).handle<TaskListOptions & { oneOff?: boolean }>(({ connection, options }) =>
    printTasks(connection, options.oneOff === true ? { oneOff: true } : {}, options),
  );
  task
    .command('inspect <task...>')
    .description('show detailed information on tasks')
    .examples('swarm task inspect 2hq5xk0v4m1n')
    .handleInspect(({ client }, name) => client.call('getTask', { params: { task: name } }));
  addTaskListOptions(
    program
      .command('ps [service...]')
      .description('list the tasks of services (default: all tasks whose desired state is running)')
      .examples('swarm ps', 'swarm ps web'),
  ).handle<TaskListOptions>(async ({ connection, options, args }) => {
    if (args.length > 0) {
      await printServiceTasks(connection, args, options);
      return;
    }
    const filter = options.filter ?? ['desired-state=running'];
    await printTasks(connection, {}, { ...options, filter });
  });
}

/** @throws SwarmError `not_found` for an unknown service, which the task list would ignore. */
export async function printServiceTasks(
  connection: Connection,
  services: readonly string[],
  options: TaskListOptions,
): Promise<void> {
  for (const service of services) {
    await connection.client.call('getService', { params: { service } });
  }
  await printTasks(connection, { service: [...services] }, options);
}
