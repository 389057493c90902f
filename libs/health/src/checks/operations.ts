import { SESSION_LEVEL, isRenaming, sessionLevelOf } from '@skep/model';
import { latestUpgrade } from '@skep/orchestrator/admin/upgrades/upgrade';
import { formatNodeNames, nodeName } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { nodeSubject, serviceSubject, stackSubject } from '../subjects.ts';
import { DAY_MS } from '../time.ts';
import { clusterHint } from './cluster-hint.ts';

/** How long a failed operation that left everything running is shown, unless it is repeated. */
const SHOWN_MS = DAY_MS;

export function checkUpgrade({ tx, nodeOf }: Pick<ClusterState, 'tx' | 'nodeOf'>): CheckResult {
  const upgrade = latestUpgrade(tx);
  const nodes = upgrade?.state === 'running' || upgrade?.state === 'paused' ? upgrade.nodes : [];
  const findings = nodes.flatMap(({ nodeId, failure }): Finding | [] => {
    const node = nodeOf(nodeId);
    if (node === undefined || failure === undefined) {
      return [];
    }
    const reason = { code: 'upgrade.failed', params: { node: nodeName(node), error: failure } };
    return { subject: nodeSubject(node), severity: 'error', reason, alert: { holdMs: 0 } };
  });
  // A running upgrade is about to reach them.
  const behind = upgrade?.state === 'running' ? [] : nodesBehind(tx);
  return { checked: nodes.length, findings: [...findings, ...behind] };
}

function nodesBehind(tx: ReadTx): Finding[] {
  const nodes = tx
    .list('node')
    .filter(({ description }) => description !== undefined && sessionLevelOf(description) < SESSION_LEVEL);
  return nodes.length === 0
    ? []
    : [{ ...clusterHint('upgrade.behind', { nodes: formatNodeNames(nodes) }), severity: 'warning' }];
}

/** A task that cannot start on another node would not survive a failover either. */
export function checkRebalance({ tx, nowMs }: ClusterState): CheckResult {
  const { run, failures = [] } = tx.cluster()?.rebalance ?? {};
  const findings = failures.flatMap(({ serviceId, specVersion, atMs }): Finding | [] => {
    const service = tx.get('service', serviceId);
    const move = run?.moves.find((each) => each.serviceId === serviceId && each.state === 'failed');
    if (service?.specVersion !== specVersion || move === undefined || nowMs - atMs > SHOWN_MS) {
      return [];
    }
    const params = { self: move.service, node: move.toNode, error: move.error ?? move.reason };
    const reason = { code: 'rebalance.failed', params, sinceMs: atMs };
    return { subject: serviceSubject(service), severity: 'warning', reason };
  });
  return { checked: run?.moves.length ?? 0, findings };
}

/** Shows the failed moves and restores of volumes and stacks. Each was sent as a one-time event. */
export function checkTransfers({ tx, nowMs, nodeOf }: ClusterState): CheckResult {
  const latestBy = <T extends { createdAtMs: number; updatedAtMs: number }>(
    all: T[],
    nameOf: (each: T) => string,
  ): T[] => {
    const recent = all.filter(({ updatedAtMs }) => nowMs - updatedAtMs < SHOWN_MS);
    recent.sort((a, b) => a.createdAtMs - b.createdAtMs);
    return [...new Map(recent.map((each) => [nameOf(each), each])).values()];
  };
  const restores = latestBy(tx.list('stackRestore'), ({ stack }) => stack);
  const transfers = latestBy(
    tx
      .list('volumeTransfer')
      .filter((transfer) => !isRenaming(transfer))
      .flatMap((transfer) => transfer.volumes.map(({ name }) => ({ ...transfer, name }))),
    ({ name }) => name,
  );
  const ofStacks = restores
    .filter(({ phase }) => phase === 'failed')
    .map(({ stack, error, isPartial, endedAtMs }): Finding => ({
      subject: stackSubject(stack),
      severity: isPartial === true ? 'error' : 'info',
      reason: { code: 'stack.restoreFailed', params: { self: stack, why: error }, sinceMs: endedAtMs },
      alert: false,
    }));
  const moves = latestBy(tx.list('stackMove'), ({ stack }) => stack);
  const ofMoves = moves
    .filter(({ phase }) => phase === 'failed')
    .map(({ stack, endedAtMs }): Finding => ({
      subject: stackSubject(stack),
      severity: 'info',
      reason: { code: 'stack.moveFailed', params: { self: stack }, sinceMs: endedAtMs },
      alert: false,
    }));
  const ofVolumes = transfers
    .filter(({ phase }) => phase === 'failed')
    .map(({ name, backup, set, toNodeId, error, updatedAtMs }): Finding => {
      const node = nodeOf(toNodeId);
      const params = { volume: name, node: node ? nodeName(node) : toNodeId, why: error };
      const code = `volume.${set?.kind ?? (backup === undefined ? 'move' : 'restore')}-failed`;
      const reason = { code, params, sinceMs: updatedAtMs };
      return { subject: { kind: 'volume', id: name, name }, severity: 'info', reason };
    });
  return {
    checked: restores.length + moves.length + transfers.length,
    findings: [...ofStacks, ...ofMoves, ...ofVolumes],
  };
}
