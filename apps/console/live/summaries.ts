import { summarise, type ServiceSummary } from '@skep/reasons';

import { withHealth, type Health, type HealthState, type SubjectHealth } from './health.ts';
import type { NodeRow, ServiceRow, TaskRow } from './rows.ts';

export interface SummarisedService {
  readonly service: ServiceRow;
  /** The counts come from the tasks, and the verdict from the findings. */
  readonly summary: ServiceSummary & { readonly state: HealthState };
  /** Whether it is starting, updating or rolling back. */
  readonly isProgressing: boolean;
}

interface SummaryInputs {
  readonly health: Health;
  readonly services: readonly ServiceRow[];
  /** All tasks. The array's identity changes when any task does. */
  readonly tasks: readonly TaskRow[];
  /** Returns a service's tasks. The array is stable until one of them changes. */
  readonly tasksOf: (serviceId: string) => readonly TaskRow[];
  readonly nodes: readonly NodeRow[];
}

interface CacheEntry {
  readonly health: SubjectHealth;
  readonly tasks: readonly TaskRow[];
  /** The node of each task. */
  readonly nodes: readonly (NodeRow | undefined)[];
  /** The time for which the entry is valid. Undefined if only a state change can invalidate it. */
  readonly atMs: number | undefined;
  readonly summary: SummarisedService;
}

/** The last summary of each service row. */
const cache = new WeakMap<ServiceRow, CacheEntry>();

type NodeLookup = (id: string) => NodeRow | undefined;
const lookups = new WeakMap<readonly NodeRow[], NodeLookup>();

/**
 * Returns a lookup of nodes by ID. Its identity changes only when a node does, so it can serve as a hook dependency.
 */
export function nodeLookup(nodes: readonly NodeRow[]): NodeLookup {
  const cached = lookups.get(nodes);
  if (cached !== undefined) {
    return cached;
  }
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const lookup: NodeLookup = (id) => byId.get(id);
  lookups.set(nodes, lookup);
  return lookup;
}

/**
 * Returns whether the summary is independent of time. Grace periods and crash loops expire, and a healthy service has
 * neither.
 */
function isSettled({ state, loop }: ServiceSummary): boolean {
  return (state.family === 'ok' || state.family === 'off') && loop === undefined;
}

export function summaryOf(
  service: ServiceRow,
  tasks: readonly TaskRow[],
  {
    nodeOf,
    nowMs,
    health,
  }: { readonly health: SubjectHealth; readonly nodeOf: NodeLookup; readonly nowMs: number },
): SummarisedService {
  const last = cache.get(service);
  const nodeOfTask = ({ nodeId }: TaskRow) => (nodeId === undefined ? undefined : nodeOf(nodeId));
  if (
    last?.tasks === tasks &&
    last.health === health &&
    (last.atMs === undefined || last.atMs === nowMs) &&
    tasks.every((task, at) => nodeOfTask(task) === last.nodes[at])
  ) {
    return last.summary;
  }
  const observed = summarise(service, tasks, nodeOf, nowMs);
  const summary = {
    service,
    summary: { ...observed, state: withHealth(observed.state, health) },
    isProgressing: observed.state.family === 'go' || observed.state.label === 'service.rollingBack',
  };
  cache.set(service, {
    health,
    tasks,
    nodes: tasks.map(nodeOfTask),
    atMs: isSettled(observed) ? undefined : nowMs,
    summary,
  });
  return summary;
}

interface ListCache {
  readonly of: readonly unknown[];
  readonly summaries: readonly SummarisedService[];
}

/** The last result, shared by all components of a page. */
let latest: ListCache | undefined;

/**
 * Returns the services with their summaries, memoized. An unchanged summary keeps its identity, so a task change
 * recomputes one service and rerenders one row. The list also keeps its identity while no summary changes.
 */
export function summariesOf(
  { services, tasks, tasksOf, nodes, health }: SummaryInputs,
  nowMs: number,
): readonly SummarisedService[] {
  const of = [services, tasks, nodes, health, nowMs];
  if (latest !== undefined && latest.of.every((input, at) => input === of[at])) {
    return latest.summaries;
  }
  const nodeOf = nodeLookup(nodes);
  const before = latest?.summaries ?? [];
  const current = services.map((service) =>
    summaryOf(service, tasksOf(service.id), { nodeOf, nowMs, health: health.of('service', service.id) }),
  );
  const isSame = current.length === before.length && current.every((summary, at) => summary === before[at]);
  latest = { of, summaries: isSame ? before : current };
  return latest.summaries;
}
