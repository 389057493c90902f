// Starts conversions, switchovers and failovers. The transfer controller runs them, like any move.
import { defined } from '@skep/kernel';
import { type Node, type SetTransfer, type Volume, type VolumeSet, type VolumeTransfer } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { NodeSet } from '../../placement/scheduler/node-set.ts';
import { chooseTarget } from '../copies/transfer-plan.ts';
import { VolumeIndex } from '../copies/volume-index.ts';
import { copiesOfSet, hasAllVolumes, reportOf, type ReportedSnapshot, type SetReports } from './sets.ts';

/** A standby that can be promoted now. */
export interface Candidate {
  readonly node: Node;
  readonly snapshot: ReportedSnapshot;
}

/** Returns the reachable standbys that have all volumes, newest state first. */
export function candidatesOf(index: VolumeIndex, set: VolumeSet, reports: SetReports): Candidate[] {
  return set.standbys
    .filter(({ state }) => state !== 'removing')
    .flatMap(({ nodeId }) => {
      const node = index.tx.get('node', nodeId);
      const { role, snapshot } = reportOf(reports, set, nodeId) ?? {};
      const isReady = node?.status.state === 'ready' && role === 'standby' && snapshot !== undefined;
      return isReady && hasAllVolumes(set, snapshot) ? { node, snapshot } : [];
    })
    .sort((a, b) => b.snapshot.term - a.snapshot.term || b.snapshot.atMs - a.snapshot.atMs);
}

/**
 * Returns the first of the nodes on which the services of `sources` fit.
 * @throws SwarmError `failed_precondition` or `already_exists`, with the problem of the first node.
 */
export function firstFitting(
  tx: WriteTx,
  set: VolumeSet,
  sources: readonly Volume[],
  nodes: readonly Node[],
): Node {
  const request = {
    index: new VolumeIndex(tx),
    nodes: NodeSet.fromTotals(tx),
    names: set.volumes,
    sources,
    isMove: true,
    replace: false,
  };
  const errors: unknown[] = [];
  for (const node of nodes) {
    try {
      return chooseTarget(request, node);
    } catch (error) {
      errors.push(error);
    }
  }
  throw errors[0];
}

interface SetTransferInput extends Pick<SetTransfer, 'kind' | 'isAutomatic' | 'stateAtMs'> {
  readonly id: string;
  readonly toNodeId: string;
  readonly fromNodeId?: string | undefined;
  readonly names?: readonly string[];
}

/** The caller has checked that no other transfer involves the volumes. */
export function startSetTransfer(tx: WriteTx, set: VolumeSet, input: SetTransferInput): VolumeTransfer {
  const {
    id,
    kind,
    isAutomatic,
    stateAtMs,
    toNodeId,
    fromNodeId = set.primaryId,
    names = set.volumes,
  } = input;
  return tx.create(
    'volumeTransfer',
    defined({
      id,
      volumes: names.map((name) => ({ name, sourceName: name })),
      fromNodeId,
      toNodeId,
      set: defined<SetTransfer>({ id: set.id, kind, isAutomatic, stateAtMs }),
      // A failover has nothing to copy.
      phase: kind === 'failover' ? ('stopping' as const) : ('copying' as const),
      stoppedAtMs: kind === 'failover' ? Math.floor(tx.nowMs) : undefined,
    }),
  );
}

export const lastTransfer = (
  tx: ReadTx,
  set: VolumeSet,
  kind: SetTransfer['kind'],
): VolumeTransfer | undefined =>
  tx
    .list('volumeTransfer')
    .filter((transfer) => transfer.set?.id === set.id && transfer.set.kind === kind)
    .sort((a, b) => b.createdAtMs - a.createdAtMs)[0];

/** The copies that a promotion takes the bindings from. Without a known primary, those that services are bound to. */
export function sourcesOf(index: VolumeIndex, set: VolumeSet): Volume[] {
  const bound = set.volumes.flatMap((name) => index.copies(name)).find(({ users = [] }) => users.length > 0);
  return copiesOfSet(index.tx, set, set.primaryId ?? bound?.nodeId);
}
