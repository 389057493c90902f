import type { QueryOf } from '@skep/contract';
import { matchesLabels, matchesPrefix, taskToDocker, type Filters } from '@skep/docker-api';
import { SwarmError } from '@skep/kernel';
import { STACK_LABEL, TaskState, isTerminalState, taskNameOf, type Network, type Task } from '@skep/model';

import type { DockerApiContext } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';
import { route, type Route } from '../http/router.ts';
import type { SwarmApi } from '../swarm/swarm-api.ts';
import { IN_ALL_PROJECTS, listScope } from './other-projects.ts';
import { onManager } from './swarm-access.ts';
import { streamSwarmLogs } from './swarm-logs.ts';

export function taskRoutes(context: DockerApiContext): Route[] {
  return [
    route('GET /tasks', (exchange) => list(context, exchange)),
    route('GET /tasks/{id}', async (exchange) => {
      const ref = exchange.param('id');
      const response = await onManager(context, { kind: 'task', ref }, async (swarm) => {
        const task = await swarm.call('getTask', { params: { task: ref } });
        return taskToDocker(task, await networkLookup(swarm, [task]));
      });
      exchange.sendJson(200, response);
    }),
    route('GET /tasks/{id}/logs', async (exchange) => {
      const ref = exchange.param('id');
      const task = await onManager(context, { kind: 'task', ref }, (swarm) =>
        swarm.call('getTask', { params: { task: ref } }),
      );
      await streamSwarmLogs(context, exchange, {
        tasks: [task.id],
        services: [task.serviceId],
        hasTerminal: task.spec.container.tty === true,
      });
    }),
  ];
}

/** Returns a lookup of networks by ID. The request is skipped if no task has a network. */
async function networkLookup(
  swarm: SwarmApi,
  tasks: readonly Task[],
): Promise<(id: string) => Network | undefined> {
  if (tasks.every((task) => task.networks.length === 0)) {
    return () => undefined;
  }
  const { items: all } = await swarm.call('listNetworks', { headers: IN_ALL_PROJECTS });
  const networks = new Map(all.map((network) => [network.id, network]));
  return (id) => networks.get(id);
}

const LIST_FILTERS = ['_up-to-date', 'desired-state', 'id', 'label', 'name', 'node', 'runtime', 'service'];

async function list(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const filters = exchange.filters(LIST_FILTERS);
  const states = desiredStates(filters);
  const { tasks, networkOf } = await onManager(context, { kind: 'task' }, async (swarm) => {
    const selection = await selectionOf(swarm, filters, states);
    const { items: all } = await swarm.call('listTasks', { query: selection, ...listScope(filters) });
    const matching = all.filter((task) => isListed(task, filters));
    const listed = await withoutRemovedStackTasks(swarm, matching, filters);
    return { tasks: listed, networkOf: await networkLookup(swarm, listed) };
  });
  await exchange.sendList(tasks, (task) => taskToDocker(task, networkOf));
}

/**
 * Omits the stopped tasks of removed services from the tasks of a stack. `docker stack rm --detach=false` counts the
 * lists that contain a stopped task, and waits until that count equals the length of a list. It is certain to return,
 * and not too early, only if the count stays 0.
 */
async function withoutRemovedStackTasks(
  swarm: SwarmApi,
  tasks: readonly Task[],
  filters: Filters,
): Promise<readonly Task[]> {
  const label = filters.get('label')?.find((value) => value.startsWith(`${STACK_LABEL}=`));
  const isStopped = ({ status }: Task): boolean => isTerminalState(status.state);
  if (label === undefined || !tasks.some(isStopped)) {
    return tasks;
  }
  const { items: services } = await swarm.call('listServices', {
    query: { label },
    ...listScope(filters),
  });
  const serviceIds = new Set(services.map(({ id }) => id));
  return tasks.filter((task) => !isStopped(task) || serviceIds.has(task.serviceId));
}

function desiredStates(filters: Filters): Task['desiredState'][] {
  return (filters.get('desired-state') ?? [])
    .filter((state) => state !== '')
    .map((state) => {
      const parsed = TaskState.safeParse(state.toLowerCase());
      if (!parsed.success) {
        throw new SwarmError('invalid_argument', `Invalid desired-state filter: '${state}'`);
      }
      return parsed.data;
    });
}

/** Resolves service and node names in the filters, because the manager filters by ID. */
async function selectionOf(
  swarm: SwarmApi,
  filters: Filters,
  desiredState: Task['desiredState'][],
): Promise<QueryOf<'listTasks'>> {
  const services = await Promise.all(
    (filters.get('service') ?? []).map(
      async (ref) =>
        (await orNotFound('service', ref, swarm.call('getService', { params: { service: ref } }))).id,
    ),
  );
  const nodes = await Promise.all(
    (filters.get('node') ?? []).map(
      async (ref) => (await orNotFound('node', ref, swarm.call('getNode', { params: { node: ref } }))).id,
    ),
  );
  const labels = filters.get('label') ?? [];
  return {
    ...(services.length === 0 ? {} : { service: services }),
    ...(nodes.length === 0 ? {} : { node: nodes }),
    ...(labels.length === 1 && labels[0] !== undefined ? { label: labels[0] } : {}),
    ...(desiredState.length === 0 ? {} : { desiredState }),
    ...((filters.get('_up-to-date') ?? []).length === 0 ? {} : { upToDate: true }),
  };
}

async function orNotFound<T>(kind: string, ref: string, pending: Promise<T>): Promise<T> {
  try {
    return await pending;
  } catch (error) {
    throw error instanceof SwarmError && error.code === 'not_found'
      ? new SwarmError('not_found', `${kind} ${ref} not found`, { cause: error })
      : error;
  }
}

function isListed(task: Task, filters: Filters): boolean {
  const runtimes = filters.get('runtime') ?? [];
  return (
    matchesPrefix(filters, 'id', task.id) &&
    matchesPrefix(filters, 'name', taskNameOf(task)) &&
    matchesLabels(filters, task.labels) &&
    (runtimes.length === 0 || runtimes.includes('container') || runtimes.includes(''))
  );
}
