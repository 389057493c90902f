import { defined } from '@skep/kernel';
import {
  mergeClocks,
  type DataVersion,
  type Node,
  type TransferBackup,
  type Volume,
  type VolumeTransfer,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { NodeSet } from '../../placement/scheduler/node-set.ts';
import { isBackupOf, type BackedUpVolume } from '../../storage/copies/copy-backups.ts';
import { hasUsers, problemOf } from '../../storage/copies/copy-problems.ts';
import {
  chooseTarget,
  colocatedCopies,
  lostCopies,
  precondition,
  type TargetRequest,
} from '../../storage/copies/transfer-plan.ts';
import { VolumeIndex } from '../../storage/copies/volume-index.ts';
import { describeProblem, isCopyLost } from '../../storage/copies/wait-reasons.ts';
import { assertNoStandby } from '../../storage/replication/guards.ts';
import { backupForLost, findBackup, type BackupQuery } from './choose-backup.ts';
import { readyNodesNamed, resolveTarget } from './target-node.ts';
import { createTransfer, startEach, type StartedTransfers } from './volume-transfer.ts';
import { copiesOnNode } from './volume.ts';

export type { BackedUpVolume };

interface RestoreOptions {
  /** All volume copies in the backup destinations. */
  readonly copies: readonly BackedUpVolume[];
  readonly toNode?: string | undefined;
  readonly replace?: boolean | undefined;
  readonly passphrase?: string | undefined;
  readonly groupId?: string | undefined;
}

/** A volume in a backup, and the name or path to restore it under. */
interface RestoredVolume {
  readonly copy: BackedUpVolume;
  readonly name: string;
}

interface Part extends RestoredVolume {
  /** The copy in the cluster that the restore replaces. */
  readonly origin: Volume | undefined;
}

type PlanEnv = ControlEnv & Pick<TargetRequest, 'nodes' | 'keepsCurrent'>;

export interface RestoreVolumeInput extends RestoreOptions, BackupQuery {
  readonly toVolume?: string | undefined;
  /** Leave out the other volumes of its tasks. */
  readonly only?: boolean | undefined;
}

/**
 * Starts the restore of a volume. If it replaces the data of tasks, it includes their other volumes from the same backup.
 * The services of a lost node follow. Repeating the request returns the same restore.
 * @throws SwarmError `not_found`, `invalid_argument`, `failed_precondition`, `already_exists`.
 */
export function restoreVolume(tx: WriteTx, input: RestoreVolumeInput, env: ControlEnv): VolumeTransfer {
  const index = new VolumeIndex(tx);
  const copy = findBackup(index, input);
  const name = input.toVolume ?? copy.name;
  const part = { copy, name, origin: name === copy.name ? originOf(index, { copy, name }) : undefined };
  const isAlone = input.only === true || !replacesData(tx, part.origin, resolveTarget(tx, input.toNode));
  const others = isAlone ? [] : savedWith(index, part, input.copies);
  return startRestore(tx, [part, ...others], input, { ...env, nodes: NodeSet.fromTotals(tx) });
}

/** A volume that is normally empty, such as one for dumps, has no state that the others must match. */
function replacesData(tx: ReadTx, origin: Volume | undefined, requested: Node | undefined): boolean {
  if (origin === undefined) {
    return false;
  }
  const { hasData = true, missing } = origin.observed ?? {};
  const isInPlace = (requested?.id ?? origin.nodeId) === origin.nodeId;
  return isCopyLost(tx, origin) || (isInPlace && (hasData || missing !== undefined));
}

/** Starts one restore for each node. `toNode` applies to the volumes that no available node has. */
export function restoreVolumes(
  tx: WriteTx,
  input: RestoreOptions & { readonly restores: readonly RestoredVolume[] },
  env: ControlEnv,
): VolumeTransfer[] {
  const index = new VolumeIndex(tx);
  const nodes = NodeSet.fromTotals(tx);
  const parts = input.restores.map((restore): Part => ({ ...restore, origin: originOf(index, restore) }));
  // A volume that no longer exists returns to the node of those that were saved with it.
  const anchorOf = ({ copy, origin }: Part): Volume | undefined =>
    origin ?? parts.find((other) => other.copy.node === copy.node && other.origin !== undefined)?.origin;
  const groups = Map.groupBy(
    parts,
    (part) => `${part.copy.backup}/${part.copy.node}/${anchorOf(part)?.nodeId ?? ''}`,
  );
  return [...groups.values()].flatMap(([first, ...others]) => {
    const anchor = first && anchorOf(first);
    const toNode = anchor === undefined || isCopyLost(tx, anchor) ? input.toNode : anchor.nodeId;
    return first === undefined
      ? []
      : startRestore(tx, [first, ...others], { ...input, toNode }, { ...env, nodes });
  });
}

function startRestore(
  tx: WriteTx,
  parts: readonly [Part, ...Part[]],
  options: RestoreOptions,
  env: PlanEnv,
): VolumeTransfer {
  const { replace = false, passphrase, groupId } = options;
  const [{ copy }] = parts;
  const index = new VolumeIndex(tx);
  const requested = resolveTarget(tx, options.toNode);
  const active = groupId === undefined ? activeRestore(index, parts[0], requested) : undefined;
  if (active !== undefined) {
    return active;
  }
  const origins = parts.flatMap(({ origin }) => origin ?? []);
  const sources = origins.filter((origin) => isCopyLost(tx, origin));
  sources.forEach((source) => assertNoStandby(tx, source));
  const defaultTarget = defaultTargetOf(tx, origins[0], copy.node);
  const target = chooseTarget(
    { ...env, index, names: parts.map(({ name }) => name), sources, isMove: false, replace },
    requested ?? (sources.length === 0 ? defaultTarget : undefined),
    defaultTarget && [defaultTarget],
  );
  return createTransfer(tx, {
    id: env.newId(),
    volumes: parts.map((part) =>
      defined({
        name: part.name,
        sourceName: part.copy.name,
        continues: continuedData(index, part, target, options.copies),
      }),
    ),
    toNodeId: target.id,
    backup: defined<TransferBackup>({ name: copy.backup, node: copy.node, passphrase }),
    ...defined<Pick<VolumeTransfer, 'fromNodeId' | 'replace' | 'groupId'>>({
      fromNodeId: sources[0]?.nodeId,
      replace: replace || undefined,
      groupId,
    }),
  });
}

function activeRestore(
  index: VolumeIndex,
  { copy, name }: Part,
  requested: Node | undefined,
): VolumeTransfer | undefined {
  return index
    .activeTransfers()
    .filter(({ backup }) => backup?.name === copy.backup && backup.node === copy.node)
    .filter(({ toNodeId }) => (requested?.id ?? toNodeId) === toNodeId)
    .find(({ volumes }) => volumes.some((each) => each.name === name && each.sourceName === copy.name));
}

/** A restore that replaces a copy supersedes all known versions of its data. An additional copy gets a new data ID. */
function continuedData(
  index: VolumeIndex,
  { copy, name, origin }: Part,
  target: Node,
  backups: readonly BackedUpVolume[],
): DataVersion | undefined {
  const { dataId } = copy;
  const isBeside = origin !== undefined && origin.nodeId !== target.id && !isCopyLost(index.tx, origin);
  if (dataId === undefined || name !== copy.name || isBeside) {
    return undefined;
  }
  const known = [...backups, ...index.copies(name).flatMap(({ observed }) => observed?.lineage ?? [])];
  return {
    dataId,
    clock: mergeClocks(known.filter((each) => each.dataId === dataId).map(({ clock = {} }) => clock)),
  };
}

/** Returns the copy with the data of a backup, or else the only copy in use under that name. */
function originOf(index: VolumeIndex, { copy, name }: RestoredVolume): Volume | undefined {
  const all = index.copies(name).filter((each) => each.stale === undefined || hasUsers(each));
  const same = all.filter((each) => isBackupOf(each, copy));
  const bound = all.filter(hasUsers);
  return same.find(hasUsers) ?? same[0] ?? (bound.length === 1 ? bound[0] : undefined);
}

/** Returns the default target of a restore: the volume's node, or a ready node with the same name. */
function defaultTargetOf(tx: ReadTx, origin: Volume | undefined, backupNode: string): Node | undefined {
  const originNode = tx.get('node', origin?.nodeId ?? backupNode);
  return originNode?.status.state === 'ready'
    ? originNode
    : readyNodesNamed(tx, origin?.nodeName ?? backupNode)[0];
}

/** The other volumes of the same tasks, as far as the backup has them. */
function savedWith(index: VolumeIndex, { copy, origin }: Part, copies: readonly BackedUpVolume[]): Part[] {
  const saved = copies.filter(({ backup, node }) => backup === copy.backup && node === copy.node);
  return (origin === undefined ? [] : colocatedCopies(index, origin).slice(1)).flatMap((other) => {
    const found = saved.find(({ name }) => name === other.name);
    return found === undefined ? [] : { copy: found, name: other.name, origin: other };
  });
}

export interface RecoverVolumesInput extends Pick<RestoreOptions, 'copies' | 'passphrase' | 'replace'> {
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
  const { copies, node, to: toNode } = input;
  resolveTarget(tx, toNode);
  const lost = node === undefined ? lostCopies(index) : copiesOnNode(lostCopies(index), tx, node);
  if (node !== undefined && lost.length === 0 && readyNodesNamed(tx, node).length > 0) {
    throw precondition(
      `${node} is up and has no unavailable volume; to move its volumes, run "swarm node drain ${node} --move-volumes"`,
    );
  }
  const nodes = NodeSet.fromTotals(tx);
  return startEach(lost, (origin) => {
    const { name } = origin;
    const problem = problemOf(index, origin);
    // Newer data may be on a disk that is not mounted, or on another node.
    if (problem === 'diverged' || (problem !== undefined && !isCopyLost(tx, origin))) {
      throw precondition(
        `${describeProblem(origin, problem)}; see "swarm volume inspect ${name}", or run "swarm volume restore ${name} --replace"`,
      );
    }
    const part = { copy: backupForLost(index, origin, copies), name, origin };
    return startRestore(
      tx,
      [part, ...savedWith(index, part, copies)],
      { ...input, toNode },
      { ...env, nodes, keepsCurrent: true },
    );
  });
}
