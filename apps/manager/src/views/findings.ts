import type { WhyView } from '@skep/contract';
import { serviceSummary } from '@skep/controlplane';
import type { Node, Service, Task } from '@skep/model';
import {
  explainReason,
  serviceProblem,
  taskFacts,
  taskProblem,
  type Reason,
  type NodeLookup,
  type Reader,
} from '@skep/reasons';
import type { ReadTx } from '@skep/store';

/** The language and the time for which findings are explained. */
export interface ExplainContext {
  readonly reader: Reader;
  readonly nowMs: number;
}

export function withWhy<T extends object>(
  item: T,
  finding: Reason | undefined,
  reader: Reader,
): T & { readonly why?: WhyView } {
  return finding === undefined ? item : { ...item, why: explainReason(finding, reader) };
}

export function nodesOf(tx: ReadTx): NodeLookup {
  return (id): Node | undefined => tx.get('node', id);
}

/** Returns a lookup over a copy of the nodes, which stays valid after the transaction. */
export function snapshotNodes(tx: ReadTx): NodeLookup {
  const nodes = new Map(tx.list('node').map((node) => [node.id, node]));
  return (id) => nodes.get(id);
}

export function problemOfTask(tx: ReadTx, task: Task, nowMs: number): Reason | undefined {
  return taskProblem(taskFacts(task), nodesOf(tx), nowMs);
}

export function problemOfService(tx: ReadTx, service: Service, nowMs: number): Reason | undefined {
  return serviceProblem(service, serviceSummary(tx, service, nowMs), nodesOf(tx));
}
