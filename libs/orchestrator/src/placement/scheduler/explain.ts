import type { TaskReason } from '@skep/model';

import type { Demand } from './demand.ts';
import { FILTERS, type Filter } from './filters.ts';
import type { NodeInfo } from './node-info.ts';

/** Why a task is unschedulable. */
export interface Explanation {
  /** Swarm's message: `no suitable node (insufficient resources on 2 nodes; ...)`. */
  readonly text: string;
  /** The causes without node counts, such as `insufficient resources`. */
  readonly causes?: readonly string[];
  readonly reason: TaskReason;
  /** Number of nodes that failed each filter. */
  readonly counts: Readonly<Record<string, number>>;
}

/**
 * Summarizes the failed filters, most frequent first. The reason code comes from the filter that rejected the most
 * available nodes, because the user can act on that one.
 */
export function explainRejections(
  demand: Demand,
  rejected: ReadonlyMap<Filter, readonly NodeInfo[]>,
  nodeCount: number,
): Explanation {
  const ranked = [...rejected].sort(
    ([filterA, a], [filterB, b]) =>
      b.length - a.length || FILTERS.indexOf(filterA) - FILTERS.indexOf(filterB),
  );
  const counts = Object.fromEntries(ranked.map(([filter, infos]) => [filter.name, infos.length]));
  const meetsConstraints = ({ subject }: NodeInfo): boolean =>
    demand.constraints.every((isMet) => isMet(subject));
  // A node that only lacks disk space is the closest to a fit, and then one that meets the constraints but cannot encrypt.
  const main =
    ranked.find(([filter]) => filter.name === 'disk') ??
    ranked.find(([filter]) => filter.name === 'encryption') ??
    // The constraints are not the cause if a node meets them.
    ranked.find(
      ([filter, infos]) => !['ready', 'project'].includes(filter.name) && infos.some(meetsConstraints),
    ) ??
    ranked.find(([filter, infos]) => filter.name === 'project' && infos.some(meetsConstraints)) ??
    ranked.find(([filter]) => filter.name !== 'ready') ??
    ranked[0];
  const texts = ranked.map(([filter, infos]) => filter.explain(infos.length));
  return {
    text: texts.length === 0 ? 'no suitable node' : `no suitable node (${texts.join('; ')})`,
    reason: main === undefined ? { code: 'sched.drained' } : main[0].reason(demand, main[1], nodeCount),
    counts,
    causes: ranked.map(([filter]) => filter.explain()),
  };
}
