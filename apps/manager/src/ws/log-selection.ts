import type { LogsNotice, LogsSelect } from '@skep/contract';
import { type ControlPlane, type RetainedLogsResult } from '@skep/controlplane';
import { SwarmError, defined, isSwarmError } from '@skep/kernel';
import { describeLogRetention, logSettingsOf, type Service } from '@skep/model';
import type { ReadTx } from '@skep/store';
import type { RetainedLogsFilter } from '@skep/wire';

import { findNode } from '../core/lookup.ts';
import { servicesOfStack } from '../views/views.ts';
import { nodeNameOf, sourcesOf, type LogSource, type LogTask } from './log-sources.ts';
import { findVisibleLogs } from './visible-logs.ts';

/** The number of most recently ended tasks whose retained logs one request reads. Each needs a stream. */
const RETAINED_READ_MAX = 100;
/** Limit on the nodes that a message or a list of notices names. */
const NODES_NAMED_MAX = 10;

type Kind = 'services' | 'stacks' | 'tasks';
type Select = NonNullable<RetainedLogsFilter['select']>;
type Ports = Pick<ControlPlane, 'view' | 'openStream' | 'nodeId' | 'status'>;

const NOTHING: Select = { services: [], stacks: [], tasks: [] };

export interface LogRange {
  readonly tail?: number | undefined;
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
  /** How many of the most recently ended tasks with retained logs to select. */
  readonly retainedMax?: number;
}

/** What a request for logs reads, and what it cannot read. */
export interface LogSelection {
  readonly sources: readonly LogSource[];
  /** The tasks of the retained logs, by ID. The store no longer has them. */
  readonly retained?: ReadonlyMap<string, LogTask>;
  readonly notices?: readonly { readonly notice: LogsNotice; readonly message: string }[];
}

/** A reference that matches nothing in the store. */
interface Removed {
  readonly kind: Kind;
  readonly ref: string;
  readonly error: SwarmError;
}

/**
 * Resolves a selection to its tasks in the store and to the retained logs of its earlier tasks. A name that the store
 * does not have may still have retained logs.
 * @throws SwarmError `not_found` if a name has neither, `invalid_argument` for an empty selection.
 */
export async function selectLogs(ports: Ports, select: LogsSelect, range: LogRange): Promise<LogSelection> {
  const { live, removed, nodeIds } = ports.view((tx) => resolve(tx, select, ports.nodeId));
  const named = (await Promise.all(removed.map((each) => findRemoved(ports, each, live)))).flat();
  const refsOf = (kind: Kind): string[] => removed.filter((each) => each.kind === kind).map(({ ref }) => ref);
  const services = [
    ...live.flatMap((each) => ('serviceId' in each ? each.serviceId : [])),
    ...refsOf('services'),
  ];
  const stacks = refsOf('stacks');
  const hasEarlierTasks = select.previous !== false && services.length + stacks.length + nodeIds.length > 0;
  const { tail, sinceMs, untilMs, retainedMax = RETAINED_READ_MAX } = range;
  const filter = defined<RetainedLogsFilter>({
    select: { ...NOTHING, services, stacks },
    sinceMs,
    untilMs,
    limit: retainedMax,
  });
  const search = hasEarlierTasks && tail !== 0 ? findVisibleLogs(ports, { filter, nodeIds }) : undefined;
  const earlier = await search?.catch((error: unknown) => {
    // Without a leader the live sources fail too, and each reports that as its problem.
    if (live.length > 0 && ports.status().leader === undefined) {
      return undefined;
    }
    throw error;
  });
  if (live.length + removed.length + (earlier?.tasks.length ?? 0) === 0) {
    throw new SwarmError('invalid_argument', 'select a service, stack, task or node that has tasks');
  }
  return ports.view((tx) => {
    // A task that is still in the store is read through its live source.
    const tasks = [...named, ...(earlier?.tasks ?? [])].filter(
      ({ taskId }) => tx.get('task', taskId) === undefined,
    );
    const retained = new Map(
      tasks.map(({ taskId: id, service, slot, nodeId, version }): [string, LogTask] => [
        id,
        { id, service, slot, nodeId, node: nodeNameOf(tx, nodeId), version },
      ]),
    );
    const source = { retained: [...retained.values()].map(({ id: taskId, nodeId }) => ({ taskId, nodeId })) };
    return {
      sources: [
        ...live.filter((each) => !isGone(tx, each, retained)),
        ...(retained.size > 0 ? [source] : []),
      ],
      retained,
      notices: earlier === undefined ? [] : noticesOf(tx, earlier),
    };
  });
}

/** Whether a source was removed during the search, and retained logs take its place. */
function isGone(tx: ReadTx, source: LogSource, retained: ReadonlyMap<string, LogTask>): boolean {
  return 'serviceId' in source
    ? retained.size > 0 && tx.get('service', source.serviceId) === undefined
    : 'taskId' in source && retained.has(source.taskId);
}

function resolve(
  tx: ReadTx,
  select: LogsSelect,
  ownNodeId: string,
): { live: LogSource[]; removed: Removed[]; nodeIds: string[] } {
  const removed: Removed[] = [];
  const existing = (kind: Kind): string[] =>
    (select[kind] ?? []).filter((ref) => {
      try {
        sourcesOf(tx, { [kind]: [ref] }, ownNodeId);
        return true;
      } catch (error) {
        if (!isSwarmError(error, 'not_found') || select.previous === false) {
          throw error;
        }
        removed.push({ kind, ref, error });
        return false;
      }
    });
  const refs = { services: existing('services'), stacks: existing('stacks'), tasks: existing('tasks') };
  const stopping = new Set(removed.flatMap((each) => servicesBeingRemoved(tx, each)).map(({ id }) => id));
  const nodes = select.previous === true ? (select.nodes ?? []) : [];
  return {
    live: [
      ...sourcesOf(tx, { ...select, ...refs }, ownNodeId),
      ...[...stopping].map((serviceId) => ({ serviceId })),
    ],
    removed,
    nodeIds: nodes.map((ref) => findNode(tx, ref, ownNodeId).id),
  };
}

/** A removed service stays in the store until its tasks have stopped, but its name no longer resolves. */
function servicesBeingRemoved(tx: ReadTx, { kind, ref }: Removed): Service[] {
  if (kind === 'services') {
    return tx.list('service').filter(({ id, spec }) => id === ref || spec.name === ref);
  }
  return kind === 'stacks' ? servicesOfStack(tx, ref) : [];
}

/** Checks that a removed object has logs, at any time. Returns the task if the object is one. */
async function findRemoved(
  ports: Ports,
  removed: Removed,
  live: readonly LogSource[],
): Promise<RetainedLogsResult['tasks']> {
  const { kind, ref, error } = removed;
  const stopping = ports.view((tx) => servicesBeingRemoved(tx, removed));
  if (stopping.some(({ id }) => live.some((each) => 'serviceId' in each && each.serviceId === id))) {
    return [];
  }
  const filter = { select: { ...NOTHING, [kind]: [ref] }, limit: 1 };
  const { tasks, total, missing } = await findVisibleLogs(ports, { filter, nodeIds: [] });
  if (total === 0) {
    throw ports.view((tx) => noLogsError(tx, error, missing));
  }
  if (kind === 'tasks' && total > 1) {
    throw new SwarmError('invalid_argument', `task ${ref} is ambiguous (${String(total)} matches found)`);
  }
  return kind === 'tasks' ? tasks : [];
}

function noLogsError(
  tx: ReadTx,
  { message, details }: SwarmError,
  missing: RetainedLogsResult['missing'],
): SwarmError {
  const names = missing.slice(0, NODES_NAMED_MAX).map(({ nodeId }) => nodeNameOf(tx, nodeId));
  const retention = describeLogRetention(logSettingsOf(tx.cluster()).retention);
  const reason =
    names.length === 0
      ? `no node has its logs: ${retention}`
      : `no reachable node has its logs; they may be on a node that is down or does not respond (${names.join(', ')}), or have expired`;
  return new SwarmError('not_found', `${message}, and ${reason}`, { details });
}

function noticesOf(
  tx: ReadTx,
  { tasks, total, missing }: RetainedLogsResult,
): NonNullable<LogSelection['notices']> {
  const unreachable = missing
    .filter(({ isIndexed }) => isIndexed)
    .slice(0, NODES_NAMED_MAX)
    .map(({ nodeId, reason }) => {
      const node = nodeNameOf(tx, nodeId);
      const message = `the logs of ended tasks on ${node} are unavailable: ${reason}`;
      return { notice: { code: 'nodeUnreachable', node } as const, message };
    });
  const shown = tasks.length;
  const truncated = {
    notice: { code: 'truncated', shown, total } as const,
    message: `showing the newest ${String(shown)} of ${String(total)} tasks with retained logs; select a task or a time range to read older ones`,
  };
  return total > shown ? [...unreachable, truncated] : unreachable;
}
