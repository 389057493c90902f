import { isDeepStrictEqual } from 'node:util';

import { Mutex } from '@skep/io/concurrency';
import { defined, errorMessage } from '@skep/kernel';
import { DATA_PATH_CONDITIONS, type Node, type ObservedCondition } from '@skep/model';
import {
  WIREGUARD_OVERHEAD_BYTES,
  isEncryptedNetwork,
  wireGuardIdentityOf,
} from '@skep/model/network-encryption';
import { dataPathAddressOf } from '@skep/model/node-addresses';
import { nodeTitle } from '@skep/orchestrator';
import type { ReadTx, WriteTx } from '@skep/store';
import type { DataPathResult } from '@skep/wire';

import type { AgentSession } from '../session/agent-session.ts';
import { replaceConditions } from './node-conditions.ts';
import { systemContext } from './node-status.ts';
import type { NodeUpdatePorts } from './node-update-ports.ts';

/** The maximum number of peer names and IDs in a condition. The remaining peers are only counted. */
const NAMES_MAX = 4;
const IDS_MAX = 30;

const isDataPathKind = (kind: string): boolean => DATA_PATH_CONDITIONS.includes(kind);

/** Returns the conditions for a node's probe result. Silence from a peer that does not probe is not a failure. */
function conditionsOf(tx: ReadTx, node: Node, { silent, limited }: DataPathResult): ObservedCondition[] {
  const readyPeers = (ids: readonly string[]): Node[] =>
    ids.flatMap((id) => tx.get('node', id) ?? []).filter(({ status }) => status.state === 'ready');
  const describe = (peers: readonly Node[]): Record<string, string> => {
    const names = peers
      .slice(0, NAMES_MAX)
      .map((peer) => `${nodeTitle(tx, peer.id)} (${dataPathAddressOf(peer)})`);
    const rest = peers.length - names.length;
    return {
      peers: [...names, ...(rest > 0 ? [`+${String(rest)}`] : [])].join(', ').slice(0, 1024),
      peerIds: peers
        .slice(0, IDS_MAX)
        .map(({ id }) => id)
        .join(),
      address: dataPathAddressOf(node),
    };
  };
  const conditions: ObservedCondition[] = [];
  if (silent.length + limited.length === 0) {
    return conditions;
  }
  // The probes use the ingress network. If it is encrypted, nodes without a key are not on it.
  const isEncrypted = isEncryptedNetwork(tx.ingressNetwork()?.spec.driverOpts);
  const isOnIngress = (each: Node): boolean => !isEncrypted || wireGuardIdentityOf(each) !== undefined;
  const blocked = readyPeers(isOnIngress(node) ? silent : []).filter(
    (peer) => peer.status.isDataPathProbed === true && isOnIngress(peer),
  );
  const isTunnelled = (peerId: string): boolean =>
    isEncrypted || (node.hasEncryptedLinks ?? tx.get('node', peerId)?.hasEncryptedLinks) === true;
  if (blocked.length > 0) {
    const ports = blocked.map(({ id }) =>
      isTunnelled(id) ? (wireGuardIdentityOf(node)?.port ?? 7947) : (tx.cluster()?.dataPathPort ?? 4789),
    );
    const port = [...new Set(ports)].join(', ');
    conditions.push({ kind: 'dataPathBlocked', params: { ...describe(blocked), port } });
  }
  const narrow = readyPeers(limited.map(({ nodeId }) => nodeId));
  if (narrow.length > 0) {
    const smallest = (field: 'lostBytes' | 'passedBytes'): string =>
      String(
        Math.min(
          ...limited.map((peer) => peer[field] + (isTunnelled(peer.nodeId) ? WIREGUARD_OVERHEAD_BYTES : 0)),
        ),
      );
    const [lost, passed] = [smallest('lostBytes'), smallest('passedBytes')];
    conditions.push({ kind: 'dataPathMtu', params: { ...describe(narrow), lost, passed } });
  }
  return conditions;
}

function isStored(tx: ReadTx, node: Node, result: DataPathResult | undefined): boolean {
  const { isDataPathProbed = false, conditions = [] } = node.status;
  const stored = conditions
    .filter(({ kind }) => isDataPathKind(kind))
    .map(({ kind, params }) => ({ kind, params }));
  return (
    isDataPathProbed === (result !== undefined) &&
    isDeepStrictEqual(stored, result === undefined ? [] : conditionsOf(tx, node, result))
  );
}

/** Stores a node's probe result; undefined if it cannot probe. */
export function applyDataPathResult(tx: WriteTx, nodeId: string, result: DataPathResult | undefined): void {
  const node = tx.get('node', nodeId);
  if (node === undefined || isStored(tx, node, result)) {
    return;
  }
  const isDataPathProbed = result === undefined ? undefined : true;
  if (node.status.isDataPathProbed !== isDataPathProbed) {
    tx.update('node', { ...node, status: defined<Node['status']>({ ...node.status, isDataPathProbed }) });
  }
  const conditions = result === undefined ? [] : conditionsOf(tx, node, result);
  replaceConditions(tx, tx.get('node', nodeId) ?? node, conditions, isDataPathKind);
}

const writes = new WeakMap<AgentSession, Mutex>();

/** Stores the reports of a session in order. A report that changes nothing causes no Raft entry. */
export function storeDataPath(
  ports: NodeUpdatePorts,
  session: AgentSession,
  result: DataPathResult | undefined,
): void {
  const { nodeId, epoch } = session;
  const isDue = (tx: ReadTx): boolean => {
    const node = tx.get('node', nodeId);
    return node?.sessionEpoch === epoch && !isStored(tx, node, result);
  };
  const write = async (): Promise<void> => {
    try {
      if (ports.view(isDue)) {
        await ports.update(systemContext(ports), (tx) => {
          if (isDue(tx)) {
            applyDataPathResult(tx, nodeId, result);
          }
        });
      }
    } catch (error) {
      // The agent reports the result again in its next session.
      ports.log.warn({ nodeId, err: errorMessage(error) }, 'failed to store the data path probe result');
      session.close('the probe result could not be committed');
    }
  };
  const mutex = writes.get(session) ?? new Mutex();
  writes.set(session, mutex);
  void mutex.run(write);
}
