import { SwarmError, isSwarmError } from '@skep/kernel';
import {
  isRenaming,
  isTransferActive,
  type Node,
  type SetTransfer,
  type Volume,
  type VolumeSet,
  type VolumeTransfer,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { notFound, resolveNode } from '../../core/commands/resolve.ts';
import { isGlobal } from '../../core/tasks/claims.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { NodeSet } from '../../placement/scheduler/node-set.ts';
import {
  chooseTarget,
  colocatedCopies,
  transferBlockerOf,
  overlappingTransfer,
  precondition,
} from '../../storage/copies/transfer-plan.ts';
import { VolumeIndex } from '../../storage/copies/volume-index.ts';
import { isCopyLost, nodeNames } from '../../storage/copies/wait-reasons.ts';
import { enlistStandby } from '../../storage/replication/set-switch.ts';
import { activeStandbys, hasStandbys, isMember, setOf } from '../../storage/replication/sets.ts';
import { resolveTarget } from './target-node.ts';
import { copiesOnNode } from './volume.ts';

export interface MoveVolumeInput {
  readonly volume: string;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  readonly replace?: boolean | undefined;
}

/** A volume that a bulk request skipped, and why. */
export interface SkippedCopy {
  readonly copy: Volume;
  readonly reason: string;
}

export interface StartedTransfers {
  readonly transfers: readonly VolumeTransfer[];
  readonly skipped: readonly SkippedCopy[];
}

/**
 * Starts moving a volume and the other volumes that its tasks use. Repeating the request returns the same move.
 * @throws SwarmError `not_found`, `invalid_argument`, `failed_precondition`.
 */
export function moveVolume(tx: WriteTx, input: MoveVolumeInput, env: ControlEnv): VolumeTransfer {
  const index = new VolumeIndex(tx);
  const all = index.copies(input.volume);
  const onNode = input.from === undefined ? all : copiesOnNode(all, tx, input.from);
  const current = onNode.filter(({ stale }) => stale === undefined);
  const bound = current.filter((copy) => index.boundServices(copy).length > 0);
  const [source, ...others] = bound.length > 0 ? bound : current;
  if (source === undefined) {
    throw onNode.length === 0
      ? notFound('volume', input.volume)
      : precondition(
          `the copy of ${input.volume} on ${nodeNames(onNode)} is stale; select it with "swarm volume use" first`,
        );
  }
  if (others.length > 0) {
    const nodes = nodeNames([source, ...others]);
    throw new SwarmError('invalid_argument', `volume ${input.volume} is on ${nodes}; choose one with --from`);
  }
  return startMove(tx, source, { ...input, ...env, nodes: NodeSet.fromTotals(tx) });
}

type MoveOptions = ControlEnv &
  Pick<MoveVolumeInput, 'to' | 'replace'> & { readonly nodes: NodeSet; readonly drain?: boolean | undefined };

function startMove(tx: WriteTx, source: Volume, options: MoveOptions): VolumeTransfer {
  const index = new VolumeIndex(tx);
  const requested = resolveTarget(tx, options.to);
  const sources = colocatedCopies(index, source);
  const volumes = sources.map(({ name }) => ({ name, sourceName: name }));
  const active = overlappingTransfer(index.activeTransfers(), { volumes, fromNodeId: source.nodeId });
  if (active !== undefined) {
    const isSame =
      active.groupId === undefined &&
      active.backup === undefined &&
      active.set?.kind !== 'convert' &&
      (requested?.id ?? active.toNodeId) === active.toNodeId;
    if (!isSame) {
      throw transferInProgressError(tx, active);
    }
    return options.drain === true ? tx.patch('volumeTransfer', active.id, { drainSource: true }) : active;
  }
  const blocker = sources.map((copy) => transferBlockerOf(index, copy)).find((text) => text !== undefined);
  if (blocker !== undefined) {
    throw precondition(blocker);
  }
  assertCanSend(tx, source, requested);
  const replace = options.replace === true;
  const names = sources.map(({ name }) => name);
  const set = setOfAll(tx, sources);
  const target = chooseTarget(
    { index, nodes: options.nodes, names, sources, isMove: true, replace },
    requested,
    set && activeStandbys(set).flatMap(({ nodeId }) => tx.get('node', nodeId) ?? []),
  );
  return createTransfer(tx, {
    ...(set && { set: prepareSwitchover(tx, set, target) }),
    id: options.newId(),
    volumes,
    fromNodeId: source.nodeId,
    toNodeId: target.id,
    ...(replace ? { replace } : {}),
    ...(options.drain === true ? { drainSource: true } : {}),
  });
}

/** The volumes of a set move by replication, once all of them are converted. */
function setOfAll(tx: ReadTx, sources: readonly Volume[]): VolumeSet | undefined {
  const set = sources[0] && setOf(tx, sources[0]);
  return set !== undefined && sources.every((copy) => isMember(set, copy)) ? set : undefined;
}

function prepareSwitchover(tx: WriteTx, set: VolumeSet, target: Node): SetTransfer {
  enlistStandby(tx, set, target.id);
  return { id: set.id, kind: 'switchover' };
}

function assertCanSend(tx: ReadTx, source: Volume, requested: Node | undefined): void {
  const { name, nodeId, nodeName } = source;
  if (requested?.id === nodeId) {
    throw precondition(`volume ${name} is already on ${nodeName}`);
  }
  if (isCopyLost(tx, source)) {
    const remedy = hasStandbys(tx, source)
      ? `promote a standby with "swarm volume promote ${name}"`
      : `restore the volume with "swarm volume restore ${name}"`;
    throw precondition(
      `${nodeName}, which has volume ${name}, is unavailable; bring it back online, or ${remedy}`,
    );
  }
}

export function transferInProgressError(tx: ReadTx, transfer: VolumeTransfer): SwarmError {
  const { volumes, toNodeId, backup } = transfer;
  if (isRenaming(transfer)) {
    return precondition(
      'the stack of the volume is being moved between projects; wait until the move has ended',
    );
  }
  const names = volumes.map(({ name }) => name).join(', ');
  const verb = backup === undefined ? 'moved to' : 'restored to';
  return precondition(
    `volume ${names} is being ${transfer.set?.kind === 'convert' ? 'converted on' : verb} ${nodeTitle(tx, toNodeId)}; wait for the transfer to finish, or cancel it`,
  );
}

export function createTransfer(
  tx: WriteTx,
  transfer: Omit<VolumeTransfer, 'phase' | 'version' | 'createdAtMs' | 'updatedAtMs'>,
): VolumeTransfer {
  const active = overlappingTransfer(new VolumeIndex(tx).activeTransfers(), transfer);
  if (active !== undefined) {
    throw transferInProgressError(tx, active);
  }
  return tx.create('volumeTransfer', { ...transfer, phase: 'copying' });
}

/** Runs `start` for each copy that no transfer of this request covers yet. Rejected copies are returned as skipped. */
export function startEach(
  copies: readonly Volume[],
  start: (copy: Volume) => VolumeTransfer,
): StartedTransfers {
  const transfers = new Map<string, VolumeTransfer>();
  const skipped: SkippedCopy[] = [];
  for (const copy of copies) {
    const volumes = [{ name: copy.name, sourceName: copy.name }];
    if (overlappingTransfer([...transfers.values()], { volumes, fromNodeId: copy.nodeId }) !== undefined) {
      continue;
    }
    try {
      const transfer = start(copy);
      transfers.set(transfer.id, transfer);
    } catch (error) {
      if (
        !isSwarmError(error) ||
        !['failed_precondition', 'not_found', 'already_exists'].includes(error.code)
      ) {
        throw error;
      }
      skipped.push({ copy, reason: error.message });
    }
  }
  return { transfers: [...transfers.values()], skipped };
}

export interface MoveNodeVolumesInput extends Pick<MoveVolumeInput, 'to' | 'replace'> {
  readonly node: string;
  readonly drain?: boolean | undefined;
}

/**
 * Starts moving a node's volumes that replicated services and jobs are bound to.
 * @throws SwarmError `failed_precondition` for a drain, if one of them cannot be moved.
 */
export function moveNodeVolumes(tx: WriteTx, input: MoveNodeVolumesInput, env: ControlEnv): StartedTransfers {
  const node = resolveNode(tx, input.node);
  resolveTarget(tx, input.to);
  const index = new VolumeIndex(tx);
  const copies = tx
    .list('volume')
    .filter(
      (copy) => copy.nodeId === node.id && index.boundServices(copy).some((service) => !isGlobal(service)),
    )
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const options = { ...input, ...env, nodes: NodeSet.fromTotals(tx) };
  const started = startEach(copies, (copy) => startMove(tx, copy, options));
  if (input.drain === true && started.skipped.length > 0) {
    const reasons = [...new Set(started.skipped.map(({ reason }) => reason))].join('; ');
    throw precondition(`${nodeTitle(tx, node.id)} was not drained, and nothing was moved: ${reasons}`);
  }
  if (input.drain === true && copies.length === 0) {
    tx.update('node', { ...node, changedFrom: node.version, spec: { ...node.spec, availability: 'drain' } });
  }
  return started;
}

/** Requests cancellation of a transfer. @throws SwarmError `not_found`, or `failed_precondition` if it has finished. */
export function cancelTransfer(tx: WriteTx, ref: string): VolumeTransfer {
  const transfer = resolveTransfer(tx, ref);
  if (!isTransferActive(transfer)) {
    throw precondition(`the transfer has already finished (${transfer.phase})`);
  }
  return tx.patch('volumeTransfer', transfer.id, { isCancelRequested: true });
}

/** Resolves an ID or a unique ID prefix. */
export function resolveTransfer(tx: ReadTx, ref: string): VolumeTransfer {
  const [transfer, other] = tx.byIdPrefix('volumeTransfer', ref);
  if (transfer === undefined || other !== undefined) {
    throw notFound('volumeTransfer', ref);
  }
  return transfer;
}
