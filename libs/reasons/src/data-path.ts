import { DATA_PATH_CONDITIONS } from '@skep/model';

import type { NodeFacts, TaskFacts } from './facts.ts';
import { conditionFindings } from './find.ts';
import type { Finding } from './say.ts';

const CODES: ReadonlySet<string> = new Set(DATA_PATH_CONDITIONS.map((kind) => `node.${kind}`));

/** Whether a finding is a failure of the data path probe. */
export const isDataPathFinding = ({ code }: Finding): boolean => CODES.has(code);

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

/** The probe failures in which one of the nodes `ids` is the receiver or a sender. `nodes` are all of the cluster. */
export function dataPathFindings(ids: ReadonlySet<string>, nodes: readonly NodeFacts[]): Finding[] {
  return nodes.flatMap((node) =>
    conditionFindings(node)
      .filter(isDataPathFinding)
      .filter(({ params }) => [node.id, ...(params['peerIds'] ?? '').split(',')].some((id) => ids.has(id))),
  );
}

/** The ready nodes whose data path is not known. A probe needs two nodes that take part. A single node has no path. */
export function unprobedNodes(nodes: readonly NodeFacts[]): NodeFacts[] {
  const ready = nodes.filter(({ status }) => status.state === 'ready');
  const unprobed = ready.filter(({ status }) => status.isDataPathProbed !== true);
  if (ready.length < 2) {
    return [];
  }
  return ready.length - unprobed.length < 2 ? ready : unprobed;
}
