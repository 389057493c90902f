import { summarise, type SummarisedService } from '@skep/reasons';

import type { NodeRow, ServiceRow, TaskRow } from './rows.ts';

interface Facts {
  readonly services: readonly ServiceRow[];
  /** All of them; another array when one has changed. */
  readonly tasks: readonly TaskRow[];
  /** Those of a service; the same array until one of them changes. */
  readonly tasksOf: (serviceId: string) => readonly TaskRow[];
  readonly nodes: readonly NodeRow[];
}

interface Said {
  readonly tasks: readonly TaskRow[];
  /** Those the tasks are on. */
  readonly on: readonly (NodeRow | undefined)[];
  /** Until when it holds; undefined when only a change can make it untrue. */
  readonly atMs: number | undefined;
  readonly summary: SummarisedService;
}

/** What was last said of a service, for as long as its row is what it is. */
const known = new WeakMap<ServiceRow, Said>();

type NodeLookup = (id: string) => NodeRow | undefined;
const lookups = new WeakMap<readonly NodeRow[], NodeLookup>();

/** Nodes by id. The same function as long as no node changes, and another one then: what was drawn by it is outdated. */
export function nodeLookup(nodes: readonly NodeRow[]): NodeLookup {
  const made = lookups.get(nodes);
  if (made !== undefined) {
    return made;
  }
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const lookup: NodeLookup = (id) => byId.get(id);
  lookups.set(nodes, lookup);
  return lookup;
}

/** Grace and crash loops end by the clock alone. What is well has neither. */
function isSettled({ summary: { state, loop } }: SummarisedService): boolean {
  return (state.family === 'ok' || state.family === 'off') && loop === undefined;
}

function summaryOf(
  service: ServiceRow,
  tasks: readonly TaskRow[],
  { nodeOf, nowMs }: { readonly nodeOf: NodeLookup; readonly nowMs: number },
): SummarisedService {
  const last = known.get(service);
  const nodeOfTask = ({ nodeId }: TaskRow) => (nodeId === undefined ? undefined : nodeOf(nodeId));
  if (
    last?.tasks === tasks &&
    (last.atMs === undefined || last.atMs === nowMs) &&
    tasks.every((task, at) => nodeOfTask(task) === last.on[at])
  ) {
    return last.summary;
  }
  const summary = { service, summary: summarise(service, tasks, nodeOf, nowMs) };
  known.set(service, {
    tasks,
    on: tasks.map(nodeOfTask),
    atMs: isSettled(summary) ? undefined : nowMs,
    summary,
  });
  return summary;
}

interface All {
  readonly of: readonly unknown[];
  readonly summaries: readonly SummarisedService[];
}

/** What was last said of all: several parts of a page ask for the same. */
let latest: All | undefined;

/**
 * Services with what can be said of them. One of which nothing has changed is the same object as before: a change of one
 * task costs the summary of one service, and one row of a list is drawn again. So is the whole list, as long as nothing in
 * it has changed.
 */
export function summariesOf(
  { services, tasks, tasksOf, nodes }: Facts,
  nowMs: number,
): readonly SummarisedService[] {
  const of = [services, tasks, nodes, nowMs];
  if (latest !== undefined && latest.of.every((fact, at) => fact === of[at])) {
    return latest.summaries;
  }
  const nodeOf = nodeLookup(nodes);
  const before = latest?.summaries ?? [];
  const now = services.map((service) => summaryOf(service, tasksOf(service.id), { nodeOf, nowMs }));
  const isSame = now.length === before.length && now.every((summary, at) => summary === before[at]);
  latest = { of, summaries: isSame ? before : now };
  return latest.summaries;
}
