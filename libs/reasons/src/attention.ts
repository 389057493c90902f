import type { FailoverSettings } from '@skep/model';

import type { Reason } from './explain.ts';
import type { NodeFacts, ServiceFacts, TaskFacts } from './facts.ts';
import { holdReason, isHeldNode } from './failover.ts';
import { faultTolerance } from './managers.ts';
import { conditionReasons, nodeProblem, quorumReason } from './problems.ts';
import type { ServiceSummary } from './service-state.ts';
import type { CrashLoop } from './slot-health.ts';
import { compareSeverity, nodeState, type ViewState } from './view-state.ts';

export interface SummarisedService {
  readonly service: ServiceFacts;
  readonly summary: ServiceSummary;
}

/** One item of the "needs attention" list: the affected object and its problem. */
export type Problem =
  | {
      readonly kind: 'quorum' | 'hold';
      readonly key: string;
      readonly family: 'bad';
      readonly cause: Reason;
    }
  | {
      readonly kind: 'manager' | 'node';
      readonly key: string;
      readonly family: 'bad' | 'warn';
      readonly node: NodeFacts;
      readonly cause: Reason;
    }
  | {
      readonly kind: 'service';
      readonly key: string;
      readonly family: 'bad' | 'warn';
      readonly service: ServiceFacts;
      readonly state: ViewState;
      readonly culprit: TaskFacts | undefined;
      readonly loop: CrashLoop | undefined;
    };

export interface Cluster {
  readonly nodes: readonly NodeFacts[];
  readonly services: readonly SummarisedService[];
  readonly quorum: boolean;
  readonly failover?: FailoverSettings | undefined;
}

const ORDER: readonly Problem['kind'][] = ['quorum', 'hold', 'manager', 'node', 'service'];

/** An unreachable manager can be the cause of failed services, even if the quorum tolerates its loss. */
const severityOf = ({ kind, family }: Problem) => (kind === 'manager' ? 'bad' : family);

/** Lists the cluster's problems, most severe first. Nodes come before the services that they may have broken. */
export function problemsOf(cluster: Cluster): readonly Problem[] {
  const problems: Problem[] = [];
  if (!cluster.quorum) {
    problems.push({ kind: 'quorum', key: 'quorum', family: 'bad', cause: quorumReason(cluster.nodes) });
  }
  const hold = holdReason(cluster.nodes);
  if (hold !== undefined) {
    problems.push({ kind: 'hold', key: 'hold', family: 'bad', cause: hold });
  }
  for (const node of cluster.nodes) {
    const cause = nodeProblem(node, cluster.nodes, cluster.failover);
    if (cause?.code === 'manager.lost') {
      const family = faultTolerance(cluster.nodes).tolerance === 0 ? 'bad' : 'warn';
      problems.push({ kind: 'manager', key: node.id, family, node, cause });
    } else if (cause !== undefined && node.status.state !== 'ready' && !isHeldNode(node)) {
      const family = node.status.state === 'disconnected' ? 'warn' : 'bad';
      problems.push({ kind: 'node', key: node.id, family, node, cause });
    }
    for (const reason of conditionReasons(node)) {
      const key = `${node.id}/${reason.code}`;
      problems.push({ kind: 'node', key, family: 'warn', node, cause: reason });
    }
  }
  for (const { service, summary } of cluster.services) {
    const { family } = summary.state;
    if (family === 'bad' || family === 'warn') {
      problems.push({
        kind: 'service',
        key: service.id,
        family,
        service,
        state: summary.state,
        culprit: summary.culprit,
        loop: summary.loop,
      });
    }
  }
  return problems.toSorted(
    (a, b) =>
      compareSeverity(severityOf(a), severityOf(b)) ||
      ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind) ||
      (a.key < b.key ? -1 : 1),
  );
}

export interface Verdict {
  readonly family: 'ok' | 'warn' | 'bad' | 'wait';
  readonly services: number;
  readonly nodes: number;
  readonly servicesDown: number;
  readonly servicesDegraded: number;
  readonly nodesDown: number;
  readonly nodesDisconnected: number;
}

/** Returns the overall status and counts for the overview's headline. */
export function verdictOf(cluster: Cluster): Verdict {
  const count = (family: string) =>
    cluster.services.filter(({ summary }) => summary.state.family === family).length;
  const nodesDown = cluster.nodes.filter((node) => nodeState(node).family === 'bad').length;
  const nodesDisconnected = cluster.nodes.filter(({ status }) => status.state === 'disconnected').length;
  const servicesDown = count('bad');
  const servicesDegraded = count('warn');
  const isBad = !cluster.quorum || servicesDown > 0 || nodesDown > 0;
  return {
    family: isBad ? 'bad' : servicesDegraded + nodesDisconnected > 0 ? 'warn' : 'ok',
    services: cluster.services.length,
    nodes: cluster.nodes.length,
    servicesDown,
    servicesDegraded,
    nodesDown,
    nodesDisconnected,
  };
}
