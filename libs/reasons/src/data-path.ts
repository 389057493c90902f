import { DATA_PATH_CONDITIONS } from '@skep/model';

import type { Reason } from './explain.ts';
import type { NodeFacts, TaskFacts } from './facts.ts';
import { conditionReasons } from './problems.ts';

const CODES: ReadonlySet<string> = new Set(DATA_PATH_CONDITIONS.map((kind) => `node.${kind}`));

/** Whether a reason is a failure of the data path probe. */
export const isDataPathFinding = ({ code }: Reason): boolean => CODES.has(code);

/** The nodes on which these tasks run and use an overlay network or the routing mesh. */
export function overlayNodeIds(
  tasks: readonly Pick<TaskFacts, 'nodeId' | 'networks' | 'status'>[],
): Set<string> {
  return new Set(
    tasks.flatMap(({ nodeId, networks, status }) =>
      nodeId !== undefined && status.state === 'running' && networks.length > 0 ? nodeId : [],
    ),
  );
}

/** Returns the probe failures in which one of `ids` is the receiver or a sender. `nodes` is the entire cluster. */
export function dataPathReasons(ids: ReadonlySet<string>, nodes: readonly NodeFacts[]): Reason[] {
  return nodes.flatMap((node) =>
    conditionReasons(node)
      .filter(isDataPathFinding)
      .filter(({ params }) => [node.id, ...(params['peerIds'] ?? '').split(',')].some((id) => ids.has(id))),
  );
}

/** Returns the ready nodes whose data path is unverified. A probe needs two nodes, and a single node has no path. */
export function unprobedNodes(nodes: readonly NodeFacts[]): NodeFacts[] {
  const ready = nodes.filter(({ status }) => status.state === 'ready');
  const unprobed = ready.filter(({ status }) => status.isDataPathProbed !== true);
  if (ready.length < 2) {
    return [];
  }
  return ready.length - unprobed.length < 2 ? ready : unprobed;
}
