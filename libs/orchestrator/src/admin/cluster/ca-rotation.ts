import { SwarmError, defined, present } from '@skep/kernel';
import type { CaRotation, CaRotationResult, Cluster, ClusterCa, Node } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { requireCluster } from '../../core/commands/resolve.ts';
import { nameOfNode } from '../../core/tasks/node-name.ts';

export interface CaRotationEnv extends ControlEnv {
  readonly newJoinToken: (rootPem: string) => string;
  /** Returns the keys to store before the CA key changes, because they are derived from it until then. */
  readonly detachedKeys: (
    cluster: Pick<Cluster, 'id' | 'ca'>,
  ) => Pick<Cluster['ca'], 'historyKey' | 'channelKey' | 'consoleProxyKey'>;
}

export interface NodeProgress {
  readonly id: string;
  readonly name: string;
  /** `failed` is retried. */
  readonly state: 'done' | 'pending' | 'offline' | 'failed';
  readonly error?: string;
}

/** Returns the roots that nodes must trust now, as one PEM text. The root that signs comes first. */
export function trustedRootsOf({ ca, caRotation }: Pick<Cluster, 'ca' | 'caRotation'>): string {
  return caRotation === undefined || caRotation.phase === 'retire'
    ? ca.certificatePem
    : ca.certificatePem + caRotation.other.certificatePem;
}

function progressOf(node: Node, { stepId }: CaRotation): Pick<NodeProgress, 'state' | 'error'> {
  const result = node.caRotation?.stepId === stepId ? node.caRotation : undefined;
  if (result !== undefined && result.error === undefined) {
    return { state: 'done' };
  }
  if (node.status.state !== 'ready') {
    return { state: 'offline' };
  }

  return result?.error === undefined ? { state: 'pending' } : { state: 'failed', error: result.error };
}

/** Returns the progress of each node in the current phase. Empty without a rotation. */
export function caRotationProgress(tx: ReadTx): NodeProgress[] {
  const rotation = tx.cluster()?.caRotation;
  return rotation === undefined
    ? []
    : tx.list('node').map((node) => ({ id: node.id, name: nameOfNode(node), ...progressOf(node, rotation) }));
}

/**
 * Starts a rotation to `root`. If the cluster already uses that certificate, only its key and external CAs are replaced.
 * @throws SwarmError `failed_precondition` during another rotation.
 */
export function rotateCa(tx: WriteTx, root: ClusterCa, env: CaRotationEnv): Cluster {
  const cluster = requireCluster(tx);
  const { ca, caRotation } = cluster;

  if (root.certificatePem === ca.certificatePem) {
    const keys = defined({ ...env.detachedKeys(cluster), otherKeyPem: ca.otherKeyPem });
    return tx.update('cluster', { ...cluster, ca: { ...root, ...keys } });
  }
  const { keyPem: otherKeyPem, ...other } = root;
  const withKey = { ...cluster, ca: { ...ca, otherKeyPem } };
  if (caRotation === undefined) {
    const started = { phase: 'trust', stepId: env.newId(), startedAtMs: tx.nowMs, other } as const;
    return tx.update('cluster', { ...withKey, caRotation: started });
  }
  if (caRotation.phase === 'trust' && root.certificatePem === caRotation.other.certificatePem) {
    return tx.update('cluster', { ...withKey, caRotation: { ...caRotation, other } });
  }
  throw new SwarmError(
    'failed_precondition',
    `a CA rotation is in progress; follow it with "swarm ca --status", or ${caRotation.isCancelled === true ? 'undo its cancellation with "swarm ca --resume"' : 'cancel it with "swarm ca --cancel"'}`,
  );
}

/**
 * Returns to the root with which the rotation started. The remaining phases run in the opposite direction.
 * @throws SwarmError `failed_precondition` if there is nothing to cancel, or nodes may have removed the old root.
 */
export function cancelCaRotation(tx: WriteTx, env: CaRotationEnv): Cluster {
  const cluster = requireCluster(tx);
  const caRotation = requireRotation(cluster);
  if (caRotation.isCancelled === true) {
    return cluster;
  }
  if (caRotation.phase === 'retire') {
    throw new SwarmError(
      'failed_precondition',
      'the CA rotation can no longer be cancelled, because all nodes use the new root; wait for it to complete',
    );
  }
  const enter = caRotation.phase === 'trust' ? enterRetire : enterIssue;
  return tx.update('cluster', enter(cluster, { ...caRotation, isCancelled: true }, env));
}

/**
 * Undoes a cancellation, which cannot complete if the original root can no longer sign.
 * @throws SwarmError `failed_precondition` without a rotation, or if nodes may have removed the new root.
 */
export function resumeCaRotation(tx: WriteTx, env: CaRotationEnv): Cluster {
  const cluster = requireCluster(tx);
  const { isCancelled = false, ...rotation } = requireRotation(cluster);
  if (!isCancelled) {
    return cluster;
  }
  if (rotation.phase === 'retire') {
    throw new SwarmError(
      'failed_precondition',
      'the CA rotation can no longer be resumed, because all nodes use the original root; wait for the cancellation to complete, then run "swarm ca --rotate"',
    );
  }
  return tx.update('cluster', enterIssue(cluster, rotation, env));
}

function requireRotation({ caRotation }: Cluster): CaRotation {
  if (caRotation === undefined) {
    throw new SwarmError('failed_precondition', 'no CA rotation is in progress');
  }
  return caRotation;
}

/** Exchanges the two roots. The join tokens contain the digest of the root that signs, so they change with it. */
function enterIssue(cluster: Cluster, rotation: CaRotation, env: CaRotationEnv): Cluster {
  const { certificatePem } = rotation.other;
  const { ca } = cluster;
  const { fingerprint, externalUrls } = ca;
  const other = defined<CaRotation['other']>({
    certificatePem: ca.certificatePem,
    fingerprint,
    externalUrls,
  });
  const keyPem = present(ca.otherKeyPem, 'key of the other root');
  return {
    ...cluster,
    ca: { ...rotation.other, ...env.detachedKeys(cluster), keyPem, otherKeyPem: ca.keyPem },
    caRotation: { ...rotation, phase: 'issue', stepId: env.newId(), other },
    joinTokens: { worker: env.newJoinToken(certificatePem), manager: env.newJoinToken(certificatePem) },
  };
}

function enterRetire(cluster: Cluster, rotation: CaRotation, env: ControlEnv): Cluster {
  const { otherKeyPem: _retired, ...ca } = cluster.ca;
  return { ...cluster, ca, caRotation: { ...rotation, phase: 'retire', stepId: env.newId() } };
}

/**
 * Starts the next phase, or completes the rotation, if every node has confirmed the current phase. An offline node
 * is never skipped: it could not connect again, or would still trust the old root.
 */
export function advanceCaRotation(tx: WriteTx, env: CaRotationEnv): void {
  const cluster = requireCluster(tx);
  const { caRotation, ...completed } = cluster;
  if (caRotation === undefined || caRotationProgress(tx).some(({ state }) => state !== 'done')) {
    return;
  }
  if (caRotation.phase !== 'retire') {
    tx.update('cluster', (caRotation.phase === 'trust' ? enterIssue : enterRetire)(cluster, caRotation, env));
    return;
  }
  tx.update('cluster', completed);
  const isCancelled = caRotation.isCancelled === true;
  tx.record({
    type: 'event',
    atMs: tx.nowMs,
    action: isCancelled ? 'ca.restored' : 'ca.rotated',
    severity: 'info',
    target: { kind: 'cluster', id: cluster.id, name: cluster.spec.name },
    message: isCancelled
      ? 'The CA rotation is cancelled: all nodes trust only the original root'
      : 'The CA rotation is complete: all nodes trust only the new root',
  });
}

/**
 * Makes every node confirm the current phase again, after the state went back in time. A node may have undone the
 * phase since it confirmed it, and the next phase would then lock it out.
 */
export function repeatCaRotationPhase(tx: WriteTx, env: ControlEnv): void {
  const { id, caRotation } = requireCluster(tx);
  if (caRotation !== undefined) {
    tx.patch('cluster', id, { caRotation: { ...caRotation, stepId: env.newId() } });
  }
}

/** Stores a node's result, unless the node or the phase is gone. */
export function recordCaRotationResult(tx: WriteTx, nodeId: string, result: CaRotationResult): void {
  if (tx.get('node', nodeId) !== undefined && tx.cluster()?.caRotation?.stepId === result.stepId) {
    tx.patch('node', nodeId, { caRotation: defined(result) });
  }
}
