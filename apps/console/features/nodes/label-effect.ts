import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import { constraintSubject, constraintsOf, matchesConstraint } from '@skep/model/constraint';
import { isActive, isEnded } from '@skep/reasons';

import type { NodeRow, ServiceRow, TaskRow } from '../../live/rows.ts';
import type { LabelChange } from '../undo/inverse.ts';

/** A service whose constraints start or stop matching a node. */
export interface AffectedService {
  readonly name: string;
  /** Number of pending tasks that can start on the node, or of running tasks that are evicted. */
  readonly tasks: number;
  /** A global service's task starts or stops on this node and is not rescheduled. */
  readonly isGlobal: boolean;
  /** Whether another schedulable node matches. If not, the tasks keep running on this one. */
  readonly hasOthers: boolean;
}

export interface LabelEffect {
  readonly admitted: readonly AffectedService[];
  readonly evicted: readonly AffectedService[];
}

interface Cluster {
  readonly nodes: readonly NodeRow[];
  readonly services: readonly ServiceRow[];
  readonly tasks: readonly TaskRow[];
}

/** Parses `key=value` or a bare key. */
export function parseLabel(text: string): LabelChange | undefined {
  const [key = '', ...value] = text.split('=');
  return key.trim() === '' ? undefined : { [key.trim()]: value.join('=').trim() };
}

/** Returns the services that a label change admits to a node or evicts from it, by the scheduler's rules. */
export function labelEffect(node: NodeRow, change: LabelChange, cluster: Cluster): LabelEffect {
  const relabelled = withLabels(node, change);
  const admitted: AffectedService[] = [];
  const evicted: AffectedService[] = [];
  for (const service of cluster.services) {
    const didMatch = matches(service, node);
    const willMatch = matches(service, relabelled);
    if (didMatch !== willMatch) {
      (willMatch ? admitted : evicted).push(toAffectedService(service, node, willMatch, cluster));
    }
  }
  return { admitted: admitted.toSorted(byTasks), evicted: evicted.toSorted(byTasks) };
}

/** Whether the change affects any service's constraints. */
export function affectsPlacement(
  node: NodeRow,
  change: LabelChange,
  services: readonly ServiceRow[],
): boolean {
  const relabelled = withLabels(node, change);
  return services.some((service) => matches(service, node) !== matches(service, relabelled));
}

/** Builds the equivalent CLI command with shell quoting. */
export function labelCommand(node: string, change: LabelChange): string {
  const flags = Object.entries(change).map(([key, value]) =>
    value === null
      ? `--label-rm ${shellQuoteIfNeeded(key)}`
      : `--label-add ${shellQuoteIfNeeded(`${key}=${value}`)}`,
  );
  return ['swarm node update', ...flags, node].join(' ');
}

function withLabels(node: NodeRow, change: LabelChange): NodeRow {
  const labels = Object.entries({ ...node.spec.labels, ...change }).flatMap(([key, value]) =>
    value === null ? [] : [[key, value] as const],
  );
  return { ...node, spec: { ...node.spec, labels: Object.fromEntries(labels) } };
}

function matches({ spec }: ServiceRow, node: NodeRow): boolean {
  const constraints = constraintsOf(spec.task.placement);
  if (constraints.length === 0) {
    return true;
  }
  const subject = constraintSubject(node);
  return constraints.every((constraint) => matchesConstraint(constraint, subject));
}

function isSchedulable({ status, spec }: NodeRow): boolean {
  return status.state === 'ready' && spec.availability === 'active';
}

function toAffectedService(
  service: ServiceRow,
  node: NodeRow,
  isAdmitted: boolean,
  cluster: Cluster,
): AffectedService {
  const { mode, name } = service.spec;
  const isGlobal = mode.type === 'global' || mode.type === 'global-job';
  const alive = cluster.tasks.filter(
    (task) => task.serviceId === service.id && !isEnded(task) && isActive(task),
  );
  const waiting = isGlobal ? 1 : alive.filter(({ nodeId }) => nodeId === undefined).length;
  return {
    name,
    tasks: isAdmitted
      ? isSchedulable(node)
        ? waiting
        : 0
      : alive.filter(({ nodeId }) => nodeId === node.id).length,
    isGlobal,
    hasOthers: cluster.nodes.some(
      (other) => other.id !== node.id && isSchedulable(other) && matches(service, other),
    ),
  };
}

function byTasks(a: AffectedService, b: AffectedService): number {
  return b.tasks - a.tasks || (a.name < b.name ? -1 : 1);
}
