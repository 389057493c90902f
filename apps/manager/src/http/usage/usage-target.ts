import type { RequestOf, UsageHistoryView } from '@skep/contract';
import { CLUSTER_SERIES_ID } from '@skep/controlplane/usage-history';
import { SwarmError, defined } from '@skep/kernel';
import { routeIdOf, type Node, type Task } from '@skep/model';
import { formatDomain } from '@skep/model/domain-name';
import { routeOwnersOf } from '@skep/orchestrator';
import { resolveService, resolveTask } from '@skep/orchestrator/core/commands/resolve';
import type { ReadTx } from '@skep/store';

import { findNode, nodeName, taskName } from '../../core/lookup.ts';
import { isRunning } from './current-usage.ts';

const NANO = 1e9;

type Amounts = UsageHistoryView['limit'];

/** The object of a usage history query, with its reservations and limits. */
export interface UsageTarget {
  readonly kind: UsageHistoryView['target']['kind'];
  readonly id: string;
  readonly name: string;
  readonly createdAtMs: number | undefined;
  /** The ID of its series. */
  readonly key: string;
  readonly reserved: Amounts;
  readonly limit: Amounts;
  /** Includes tasks that have ended. */
  readonly tasks: readonly Task[];
}

/** @throws SwarmError `not_found` */
export function targetOf(
  tx: ReadTx,
  {
    node,
    service,
    task,
    route,
  }: Pick<RequestOf<'getUsageHistory'>['query'], 'node' | 'service' | 'task' | 'route'>,
  selfId: string,
): UsageTarget {
  if (route !== undefined) {
    return routeTarget(tx, route);
  }
  if (service !== undefined) {
    const { id, spec, createdAtMs } = resolveService(tx, service);
    return tasksTarget({ kind: 'service', id, name: spec.name, createdAtMs }, tx.tasksByService(id));
  }
  if (task !== undefined) {
    const found = taskByName(tx, task) ?? resolveTask(tx, task);
    return tasksTarget(
      { kind: 'task', id: found.id, name: taskName(found), createdAtMs: found.createdAtMs },
      [found],
    );
  }
  if (node !== undefined) {
    const found = findNode(tx, node, selfId);
    return nodesTarget(
      { kind: 'node', id: found.id, name: nodeName(found), createdAtMs: found.createdAtMs },
      [found],
      tx.tasksByNode(found.id),
    );
  }
  const cluster = tx.cluster();
  const facts = {
    kind: 'cluster',
    id: cluster?.id ?? '',
    name: cluster?.spec.name ?? '',
    createdAtMs: cluster?.createdAtMs,
  } as const;
  return { ...nodesTarget(facts, tx.list('node'), tx.list('task')), key: CLUSTER_SERIES_ID };
}

function routeTarget(tx: ReadTx, id: string): UsageTarget {
  for (const owner of routeOwnersOf(tx)) {
    const domain = owner.routes.find(({ name }) => routeIdOf(owner.id, name) === id)?.domains[0];
    if (domain !== undefined) {
      const facts = { id, name: formatDomain(domain), createdAtMs: owner.service?.createdAtMs };
      return {
        ...facts,
        kind: 'route',
        key: id,
        reserved: {},
        limit: {},
        tasks: tx.tasksByService(owner.id),
      };
    }
  }
  throw new SwarmError('not_found', `route ${id} not found; GET /api/v1/usage/routes lists the IDs`);
}

/** Resolves a name such as `web.3` to the running task of that slot, or else to the latest one. */
function taskByName(tx: ReadTx, name: string): Task | undefined {
  const dot = name.lastIndexOf('.');
  const service = dot < 0 ? undefined : tx.find('service', 'name', name.slice(0, dot))[0];
  return tx
    .tasksByService(service?.id ?? '')
    .filter((task) => taskName(task) === name)
    .sort((a, b) => Number(isRunning(b)) - Number(isRunning(a)) || b.status.atMs - a.status.atMs)[0];
}

type Facts = Pick<UsageTarget, 'kind' | 'id' | 'name' | 'createdAtMs'>;

function tasksTarget(facts: Facts, tasks: readonly Task[]): UsageTarget {
  const limits = tasks.filter(isRunning).map(({ spec }) => spec.resources?.limits);
  const limit = defined({
    cpus: totalLimit(limits.map((one) => (one?.nanoCpus ?? 0) / NANO)),
    memoryBytes: totalLimit(limits.map((one) => one?.memoryBytes ?? 0)),
  });
  return { ...facts, key: facts.id, reserved: reservedBy(tasks), limit, tasks };
}

function nodesTarget(facts: Facts, nodes: readonly Node[], tasks: readonly Task[]): UsageTarget {
  const capacities = nodes.flatMap(({ status, description }) =>
    status.state === 'ready' && description !== undefined ? [description.resources] : [],
  );
  const limit = defined({
    cpus: totalLimit(capacities.map(({ nanoCpus }) => nanoCpus / NANO)),
    memoryBytes: totalLimit(capacities.map(({ memoryBytes }) => memoryBytes)),
  });
  return { ...facts, key: facts.id, reserved: reservedBy(tasks), limit, tasks };
}

/** Returns undefined if any of the tasks or nodes is unlimited. */
function totalLimit(limits: readonly number[]): number | undefined {
  return limits.length === 0 || limits.includes(0) ? undefined : sum(limits);
}

function reservedBy(tasks: readonly Task[]): Amounts {
  const reserved = tasks.filter(isRunning).map(({ spec }) => spec.resources?.reservations);
  return defined({
    cpus: sum(reserved.map((one) => (one?.nanoCpus ?? 0) / NANO)) || undefined,
    memoryBytes: sum(reserved.map((one) => one?.memoryBytes ?? 0)) || undefined,
  });
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
