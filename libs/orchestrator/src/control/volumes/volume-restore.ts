import { SwarmError, defined } from '@skep/kernel';
import {
  isDataDirectory,
  type Node,
  type TransferBackup,
  type Volume,
  type VolumeTransfer,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { assertManagersSupport } from '../../nodes/manager-level.ts';
import { NodeSet } from '../../scheduler/node-set.ts';
import { chooseTarget, colocatedCopies, lostCopies, precondition } from '../../volumes/transfer-plan.ts';
import { VolumeIndex } from '../../volumes/volume-index.ts';
import { isCopyLost } from '../../volumes/wait-reasons.ts';
import type { ControlEnv } from '../env.ts';
import {
  createTransfer,
  readyNodesNamed,
  resolveTarget,
  startEach,
  type StartedTransfers,
} from './volume-transfer.ts';
import { copiesOnNode } from './volume.ts';

/** A volume in a backup. Backup names end in their time, so they sort by age. */
export interface BackedUpVolume {
  readonly backup: string;
  /** The name of its node, or the ID if the name was not unique. */
  readonly node: string;
  readonly name: string;
}

export interface RestoreVolumeInput {
  readonly volume: string;
  /** All volume copies in the backup destination. */
  readonly copies: readonly BackedUpVolume[];
  readonly node?: string | undefined;
  readonly backup?: string | undefined;
  readonly toNode?: string | undefined;
  readonly toVolume?: string | undefined;
  readonly replace?: boolean | undefined;
  readonly passphrase?: string | undefined;
}

const newestFirst = (a: BackedUpVolume, b: BackedUpVolume): number =>
  Number(a.backup < b.backup) - Number(a.backup > b.backup);

const isFrom = ({ node }: Pick<BackedUpVolume, 'node'>, { nodeId, nodeName }: Volume): boolean =>
  node === nodeId || node === nodeName;

/**
 * Finds the newest copy that matches a request.
 * @throws SwarmError `not_found`, or `invalid_argument` if volumes of several nodes match.
 */
function findCopy(index: VolumeIndex, { copies, volume, node, backup }: RestoreVolumeInput): BackedUpVolume {
  const matching = copies
    .filter(
      (copy) =>
        copy.name === volume && (node ?? copy.node) === copy.node && (backup ?? copy.backup) === copy.backup,
    )
    .sort(newestFirst);
  const [newest] = matching;
  if (newest === undefined) {
    const onNode = node === undefined ? '' : ` on ${node}`;
    throw new SwarmError(
      'not_found',
      `volume ${volume}${onNode} not found in ${backup === undefined ? 'any backup' : `backup ${backup}`}`,
    );
  }
  // The newest backup lacks the volume of a lost node, which is usually the one that the user means.
  const lost = index.copies(volume).filter((copy) => copy.stale === undefined && isCopyLost(index.tx, copy));
  const candidates = matching.filter(
    (copy) => copy.backup === newest.backup || lost.some((each) => isFrom(copy, each)),
  );
  const nodes = [...new Set(candidates.map((copy) => copy.node))];
  if (nodes.length > 1) {
    const choice = nodes.map((each) => `${each}/${volume}`).join(', ');
    throw new SwarmError(
      'invalid_argument',
      `volume: this name exists on several nodes; specify one of: ${choice}`,
    );
  }
  return newest;
}

/**
 * Starts the restore of a volume. If the volume's node is lost, the restore includes the other volumes of its tasks,
 * and their services follow. Repeating the request returns the same restore.
 * @throws SwarmError `not_found`, `invalid_argument`, `failed_precondition`.
 */
export function restoreVolume(tx: WriteTx, input: RestoreVolumeInput, env: ControlEnv): VolumeTransfer {
  const index = new VolumeIndex(tx);
  const copy = findCopy(index, input);
  const isRenamed = (input.toVolume ?? copy.name) !== copy.name;
  const origin = isRenamed ? undefined : originOf(index, copy);
  return startRestore(tx, { ...input, copy, origin }, { ...env, nodes: NodeSet.fromStore(tx) });
}

interface Restore extends Pick<
  RestoreVolumeInput,
  'copies' | 'toNode' | 'toVolume' | 'replace' | 'passphrase'
> {
  readonly copy: BackedUpVolume;
  /** The copy in the cluster that was backed up. */
  readonly origin: Volume | undefined;
}

function startRestore(
  tx: WriteTx,
  restore: Restore,
  env: ControlEnv & { readonly nodes: NodeSet },
): VolumeTransfer {
  const { copy, origin, toVolume: name = copy.name, replace = false, passphrase } = restore;
  const index = new VolumeIndex(tx);
  const requested = resolveTarget(tx, restore.toNode);
  const active = index
    .activeTransfers()
    .filter(
      ({ backup, toNodeId }) => backup?.name === copy.backup && (requested?.id ?? toNodeId) === toNodeId,
    )
    .find(
      ({ backup, volumes }) =>
        backup?.node === copy.node &&
        volumes.some((each) => each.name === name && each.sourceName === copy.name),
    );
  if (active !== undefined) {
    return active;
  }
  if (replace) {
    assertManagersSupport(tx, 'volumeRecords', 'restores that replace a volume');
  }
  const lost = origin !== undefined && isCopyLost(tx, origin) ? origin : undefined;
  const sources = lost === undefined ? [] : lostGroup(index, lost, restore);
  const volumes =
    lost === undefined
      ? [{ name, sourceName: copy.name }]
      : sources.map((each) => ({ name: each.name, sourceName: each.name }));
  const defaultTarget = defaultTargetOf(tx, origin, copy.node);
  const request = {
    index,
    nodes: env.nodes,
    names: volumes.map((each) => each.name),
    sources,
    isMove: false,
    replace,
  };
  const target = chooseTarget(
    request,
    requested ?? (lost === undefined ? defaultTarget : undefined),
    defaultTarget && [defaultTarget],
  );
  return createTransfer(tx, {
    id: env.newId(),
    volumes,
    toNodeId: target.id,
    backup: defined<TransferBackup>({ name: copy.backup, node: copy.node, passphrase }),
    ...defined<Pick<VolumeTransfer, 'fromNodeId' | 'replace'>>({
      fromNodeId: lost?.nodeId,
      replace: replace || undefined,
    }),
  });
}

/** Returns the current copy that was backed up. After a move, that is the only copy in use. */
function originOf(index: VolumeIndex, copy: BackedUpVolume): Volume | undefined {
  const current = index.copies(copy.name).filter(({ stale }) => stale === undefined);
  const named = current.filter((each) => isFrom(copy, each));
  const bound = current.filter(({ users = [] }) => users.length > 0);
  return (
    named.find((each) => bound.includes(each)) ?? named[0] ?? (bound.length === 1 ? bound[0] : undefined)
  );
}

/** Returns the default target of a restore: the volume's node, or a ready node with the same name. */
function defaultTargetOf(tx: ReadTx, origin: Volume | undefined, backupNode: string): Node | undefined {
  const originNode = tx.get('node', origin?.nodeId ?? backupNode);
  return originNode?.status.state === 'ready'
    ? originNode
    : readyNodesNamed(tx, origin?.nodeName ?? backupNode)[0];
}

/** The lost volumes to restore together. Those that the backup lacks stay lost, and their tasks keep waiting. */
function lostGroup(index: VolumeIndex, lost: Volume, { copy, copies }: Restore): Volume[] {
  return colocatedCopies(index, lost).filter(({ name }) =>
    copies.some((each) => each.backup === copy.backup && each.node === copy.node && each.name === name),
  );
}

export interface RecoverVolumesInput extends Pick<RestoreVolumeInput, 'copies' | 'passphrase'> {
  /** Defaults to all lost nodes. */
  readonly node?: string | undefined;
  readonly to?: string | undefined;
}

/**
 * Starts a restore for every lost volume that a service is bound to.
 * @throws SwarmError `not_found`, or `failed_precondition` for a node that is up.
 */
export function recoverVolumes(tx: WriteTx, input: RecoverVolumesInput, env: ControlEnv): StartedTransfers {
  const index = new VolumeIndex(tx);
  const { copies, passphrase, node, to: toNode } = input;
  resolveTarget(tx, toNode);
  const lost = node === undefined ? lostCopies(index) : copiesOnNode(lostCopies(index), tx, node);
  if (node !== undefined && lost.length === 0 && readyNodesNamed(tx, node).length > 0) {
    throw precondition(
      `${node} is up and has no unavailable volume; to move its volumes, run "swarm node drain ${node} --move-volumes"`,
    );
  }
  const nodes = NodeSet.fromStore(tx);
  return startEach(lost, (origin) => {
    const copy = newestBackupOf(index, origin, copies);
    return startRestore(tx, { copy, origin, copies, toNode, passphrase }, { ...env, nodes });
  });
}

/** @throws SwarmError `not_found` with a remedy. */
function newestBackupOf(index: VolumeIndex, lost: Volume, copies: readonly BackedUpVolume[]): BackedUpVolume {
  const { name, nodeName } = lost;
  if (isDataDirectory(name)) {
    const remedy = `copy its files to another node, then run "swarm volume use ${name} --node NODE"`;
    throw new SwarmError('not_found', `backups do not include bind-mounted directories; ${remedy}`);
  }
  const all = index.copies(name);
  // Earlier backups list a moved volume under its previous node. That match is safe only if no other copy is in use.
  const isOnlyOne = !all.some(
    (other) => other !== lost && other.stale === undefined && (other.users ?? []).length > 0,
  );
  const matching = copies.filter((copy) => copy.name === name).sort(newestFirst);
  const beforeMove = matching.filter(
    (copy) => !all.some((other) => other.stale?.reason !== 'moved' && isFrom(copy, other)),
  );
  const copy = matching.find((each) => isFrom(each, lost)) ?? (isOnlyOne ? beforeMove[0] : undefined);
  if (copy === undefined) {
    const remedy = `bring ${nodeName} back online, or choose another copy or an empty one with "swarm volume use ${name}"`;
    throw new SwarmError('not_found', `volume ${name} on ${nodeName} not found in any backup; ${remedy}`);
  }
  return copy;
}
