import { SwarmError } from '@skep/kernel';
import type { Node, VolumeSet, VolumeTransfer } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { notFound } from '../../core/commands/resolve.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { isNodeReachable } from '../../core/tasks/slot.ts';
import { liveTasksOn } from '../../storage/copies/holds.ts';
import { lastNodeName, precondition } from '../../storage/copies/transfer-plan.ts';
import { VolumeIndex } from '../../storage/copies/volume-index.ts';
import {
  candidatesOf,
  firstFitting,
  sourcesOf,
  startSetTransfer,
  type Candidate,
} from '../../storage/replication/set-transfers.ts';
import {
  formatStateTime,
  isPrimaryHealthy,
  reportOf,
  transferOfSet,
  type SetReports,
} from '../../storage/replication/sets.ts';
import { resolveTarget } from './target-node.ts';
import { transferInProgressError } from './volume-transfer.ts';

export interface PromoteVolumeInput {
  readonly volume: string;
  /** Defaults to the standby with the newest state on which the services fit. */
  readonly to?: string | undefined;
  /** If the primary cannot send its last writes, promote the standby's state without them. */
  readonly acceptLoss?: boolean | undefined;
  readonly reports: SetReports;
}

/**
 * Makes a standby the primary: by a switchover, which loses nothing, or with `acceptLoss` by a failover. Repeating the
 * request returns the same transfer.
 * @throws SwarmError `not_found`, `invalid_argument`, `already_exists`, or `failed_precondition`. That has the details
 * `stateAtMs` and `node` if only `acceptLoss` is missing.
 */
export function promoteVolume(tx: WriteTx, input: PromoteVolumeInput, env: ControlEnv): VolumeTransfer {
  const index = new VolumeIndex(tx);
  const set = resolveSet(index, input.volume);
  const requested = resolveTarget(tx, input.to);
  const active = transferOfSet(index, set);
  if (active !== undefined) {
    if (
      active.set === undefined ||
      active.set.kind === 'convert' ||
      (requested?.id ?? active.toNodeId) !== active.toNodeId
    ) {
      throw transferInProgressError(tx, active);
    }
    return active;
  }
  const candidates = usableStandbys(index, set, { ...input, requested });
  const sources = sourcesOf(index, set);
  const { id: toNodeId } = firstFitting(
    tx,
    set,
    sources,
    candidates.map(({ node }) => node),
  );
  const isHealthy = isPrimaryHealthy(index, set);
  const hasError = [set.primaryId, toNodeId].some(
    (id) => reportOf(input.reports, set, id)?.error !== undefined,
  );
  // Consent to a loss does not cause one while replication works.
  if (isHealthy && !(hasError && input.acceptLoss === true)) {
    return startSetTransfer(tx, set, { id: env.newId(), kind: 'switchover', toNodeId });
  }
  const fromNodeId = sources[0]?.nodeId ?? set.primaryId;
  assertFenced(tx, set, fromNodeId);
  const stateAtMs = candidates.find(({ node }) => node.id === toNodeId)?.snapshot.atMs ?? 0;
  if (input.acceptLoss !== true) {
    const node = nodeTitle(tx, toNodeId);
    throw new SwarmError(
      'failed_precondition',
      `the primary of volume ${input.volume} is unavailable, and ${node} has the state of ${formatStateTime(stateAtMs)}; ` +
        'to continue without the later writes, pass --accept-loss',
      { details: { stateAtMs, node } },
    );
  }
  return startSetTransfer(tx, set, { id: env.newId(), kind: 'failover', fromNodeId, toNodeId, stateAtMs });
}

/** @throws SwarmError `not_found`, `failed_precondition`. */
function resolveSet(index: VolumeIndex, name: string): VolumeSet {
  const [set] = index.tx
    .list('volumeSet')
    .filter(({ volumes, standbysWanted }) => volumes.includes(name) && standbysWanted > 0)
    .sort((a, b) => Number(a.primaryId === undefined) - Number(b.primaryId === undefined));
  if (set !== undefined) {
    return set;
  }
  throw index.copies(name).length === 0
    ? notFound('volume', name)
    : precondition(
        `volume ${name} has no standby; give its service the label skep.standbys=1, or run "swarm volume move ${name}"`,
      );
}

function usableStandbys(
  index: VolumeIndex,
  set: VolumeSet,
  { volume, reports, requested }: PromoteVolumeInput & { readonly requested: Node | undefined },
): Candidate[] {
  const candidates = candidatesOf(index, set, reports).filter(
    ({ node }) => (requested ?? node).id === node.id,
  );
  if (candidates.length > 0) {
    return candidates;
  }
  const see = `see "swarm volume standbys ${volume}"`;
  if (requested === undefined) {
    throw precondition(`no reachable standby has a complete state of volume ${volume}; ${see}`);
  }
  const node = nodeTitle(index.tx, requested.id);
  if (requested.id === set.primaryId) {
    throw precondition(`${node} is already the primary of volume ${volume}`);
  }
  throw precondition(
    set.standbys.some(({ nodeId }) => nodeId === requested.id)
      ? `the standby on ${node} is unreachable or has no complete state of volume ${volume}; ${see}`
      : `${node} is not a standby of volume ${volume}; run "swarm volume move ${volume} --to ${node}"`,
  );
}

/** The failover itself stops the tasks on a reachable node. */
function assertFenced(tx: ReadTx, set: VolumeSet, nodeId = ''): void {
  const [task] = isNodeReachable(tx.get('node', nodeId)) ? [] : liveTasksOn(tx, nodeId, set.volumes);
  if (task !== undefined) {
    const node = lastNodeName(tx, nodeId);
    throw precondition(
      `service ${task.serviceName} may still run on ${node}; power that node off, ` +
        `then run "swarm node failover ${node} --powered-off"`,
    );
  }
}
