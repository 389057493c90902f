import { SwarmError, defined } from '@skep/kernel';
import { supports, type Node, type NodeRole } from '@skep/model';
import type { WriteTx } from '@skep/store';
import { type AgentMessage } from '@skep/wire';

import { LEADER_KINDS } from './node-conditions.ts';

export type Hello = Extract<AgentMessage, { t: 'hello' }>;

/**
 * Writes what a node says of itself when it opens a session, and raises its epoch, so that reports of an earlier
 * session are known as such. Answers the new epoch. Refused when the node changes meanwhile: a node that is called down just
 * then would stay so, for a state that was "ready" in the plan is not written again.
 * @throws SwarmError `not_found` when the node was removed from the cluster.
 */
export function registerNode(
  tx: WriteTx,
  options: { readonly nodeId: string; readonly hello: Hello; readonly remoteAddress: string },
): number {
  const { nodeId, hello, remoteAddress } = options;
  const node = tx.get('node', nodeId);
  if (node === undefined) {
    throw new SwarmError('not_found', `node ${nodeId} is not part of this cluster`);
  }
  const sessionEpoch = (node.sessionEpoch ?? 0) + 1;
  const addr = hello.advertiseAddr ?? remoteAddress;
  const wasReady = node.status.state === 'ready';
  const registered = defined<Node>({
    ...node,
    description: hello.description,
    status: defined({
      state: 'ready',
      addr,
      sinceMs: wasReady ? (node.status.sinceMs ?? tx.nowMs) : tx.nowMs,
      isDataPathProbed: isProbeResultValid(node, hello, addr) ? node.status.isDataPathProbed : undefined,
      conditions: keptConditions(node, hello),
    }),
    dataPathAddr: hello.dataPathAddr === addr ? undefined : hello.dataPathAddr,
    sessionEpoch,
  });
  tx.update('node', registered);
  if (!wasReady) {
    tx.record({
      type: 'event',
      atMs: tx.nowMs,
      action: 'node.ready',
      severity: 'info',
      target: { kind: 'node', id: nodeId, name: hello.description.hostname },
      message: `Node ${hello.description.hostname} is ready`,
    });
  }
  return sessionEpoch;
}

/** A probe result outlives a session, so that a new leader causes no writes. It does not outlive an outage or an address. */
function isProbeResultValid({ status, dataPathAddr }: Node, hello: Hello, addr: string): boolean {
  return (
    status.state === 'ready' &&
    (dataPathAddr ?? status.addr) === (hello.dataPathAddr ?? addr) &&
    supports(hello, 'dataPathProbes')
  );
}

/** An agent that was downgraded would never clear the conditions that it reported before. */
function keptConditions({ status }: Node, { description }: Hello): Node['status']['conditions'] {
  const canReport = supports({ description }, 'nodeConditions');
  const kept = status.conditions?.filter(({ kind }) => canReport || LEADER_KINDS.has(kind));
  return kept?.length === 0 ? undefined : kept;
}

/**
 * The role a node's certificate should carry now. A demoted manager keeps its certificate until it is out of the Raft
 * group, so that it can be taken out in good order.
 */
export function wantedRole(node: Node): NodeRole {
  return node.spec.role === 'worker' && node.manager !== undefined ? 'manager' : node.spec.role;
}
