import { SwarmError, defined, hostOf, parseIp } from '@skep/kernel';
import { type Node } from '@skep/model';
import { interfaceAddressesOf } from '@skep/model/node-addresses';
import { encryptedLinksOf } from '@skep/orchestrator/features/networks/network-links';
import type { WriteTx } from '@skep/store';
import { type AgentMessage } from '@skep/wire';

export type Hello = Extract<AgentMessage, { t: 'hello' }>;

/**
 * Stores the description of a node that opens a session. Increments and returns its session epoch, which fences reports
 * from earlier sessions. The update conflicts with any concurrent change of the node. Otherwise a node that is marked
 * down at the same time would stay down, because an unchanged "ready" state is not written.
 * @throws SwarmError `not_found` if the node was removed from the cluster.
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
      conditions: node.status.conditions,
    }),
    dataPathAddr: hello.dataPathAddr === addr ? undefined : hello.dataPathAddr,
    hasEncryptedLinks: encryptedLinksOf(tx, node, hello.dataPathAddr ?? hostOf(addr)),
    natAddr: isTranslated(hello, remoteAddress) ? remoteAddress : node.natAddr,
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

/** Whether a NAT has translated the source address of a session. The node's VXLAN packets may have it too. */
function isTranslated(hello: Hello, remoteAddress: string): boolean {
  const reported = interfaceAddressesOf(hello);
  return (
    reported !== undefined &&
    parseIp(remoteAddress)?.family === 4 &&
    ![...reported, hello.advertiseAddr, '127.0.0.1'].includes(remoteAddress)
  );
}

/**
 * A probe result outlives a session, so that a failover causes no writes. An outage or an address change invalidates
 * it.
 */
function isProbeResultValid({ status, dataPathAddr }: Node, hello: Hello, addr: string): boolean {
  return status.state === 'ready' && (dataPathAddr ?? status.addr) === (hello.dataPathAddr ?? addr);
}
