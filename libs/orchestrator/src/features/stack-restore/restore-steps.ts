// The phases of a stack restore. Each step follows from the store alone, so a new leader continues it.
import { SwarmError, isDeepEqual } from '@skep/kernel';
import { STACK_LABEL, isTransferActive, volumeIdOf, type StackRestore } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import {
  holdingRestore,
  isRestoreActive,
  partialRestoreMessage,
  restoreOf,
} from '../../core/commands/restore-hold.ts';
import { isAlive, isNodeReachable } from '../../core/tasks/slot.ts';
import { admissionNotes } from '../../placement/quota/notes.ts';
import { mayHaveData } from '../../storage/copies/locate.ts';
import { transfersOf } from '../../storage/copies/transfer-groups.ts';
import { precondition } from '../../storage/copies/transfer-plan.ts';
import { VolumeIndex, isSameUser } from '../../storage/copies/volume-index.ts';
import { objectsOfStack } from '../stacks/stack-prune.ts';
import { startAll, stopAll } from '../stacks/stack-stop.ts';
import type { DeployStackResult } from '../stacks/stack.ts';
import { applyDefinition, applyObjects } from './apply-definition.ts';

const HISTORY_MS = 86_400_000;
/** A new version of a secret or config writes two objects, and both must fit into one Raft entry. */
const OBJECTS_PER_ENTRY = 1;

export type RestoreStep =
  | { readonly kind: 'wait' | 'stop' | 'resume' | 'switch' | 'apply' | 'expire' | 'cancel' }
  | { readonly kind: 'fail'; readonly error: string };

export function nextRestoreStep(tx: ReadTx, restore: StackRestore, nowMs: number): RestoreStep {
  const { endedAtMs, isPartial } = restore;
  if (endedAtMs !== undefined) {
    return { kind: isPartial !== true && nowMs - endedAtMs > HISTORY_MS ? 'expire' : 'wait' };
  }
  const transfers = transfersOf(tx, restore);
  if (transfers.some(({ phase }) => phase === 'cancelled')) {
    return { kind: 'cancel' };
  }
  const errors = transfers.filter(({ phase }) => phase === 'failed').map(({ error }) => error);
  if (errors.length > 0) {
    return { kind: 'fail', error: [...new Set(errors)].join('; ') };
  }
  if (
    restore.bindings.some(
      ({ name, nodeId }) =>
        !transfers.some(
          ({ toNodeId, volumes }) => toNodeId === nodeId && volumes.some((each) => each.name === name),
        ),
    )
  ) {
    return { kind: 'fail', error: 'its volume transfers no longer exist' };
  }
  if (restore.phase === 'switching') {
    return { kind: transfers.some(isTransferActive) ? 'wait' : 'apply' };
  }
  const isStaged = transfers.every(({ phase }) => phase !== 'copying');
  if (restore.phase === 'copying') {
    return { kind: isStaged ? 'stop' : 'wait' };
  }
  if (!isStaged) {
    return { kind: 'resume' };
  }
  // A service can be created or started concurrently with the stop.
  if (objectsOfStack(tx, restore.stack).services.some(({ stopped }) => stopped === undefined)) {
    return { kind: 'stop' };
  }
  return hasLiveTasks(tx, restore) ? { kind: 'wait' } : switchStep(tx, restore);
}

/** The stack runs during the copy, so it can fill a volume that the backup lacks. */
function switchStep(tx: ReadTx, { emptyVolumes = [] }: StackRestore): RestoreStep {
  const index = new VolumeIndex(tx);
  const filled = emptyVolumes.filter((name) => index.copies(name).some(mayHaveData));
  if (filled.length === 0) {
    return { kind: 'switch' };
  }
  const error = `the backup has no copy of ${filled.join(', ')}, which received data during the restore; select another backup with --from, or keep that data with --allow-missing`;
  return { kind: 'fail', error };
}

/** A lost node cannot confirm the end of its tasks. It receives no restored data. */
function hasLiveTasks(tx: ReadTx, { stack }: StackRestore): boolean {
  return tx
    .list('task')
    .some(
      (task) =>
        task.labels?.[STACK_LABEL] === stack &&
        isAlive(task) &&
        isNodeReachable(tx.get('node', task.nodeId ?? '')),
    );
}

/** Runs the next step. Returns the new revision if the restore has completed. @throws SwarmError if that is rejected. */
export function advanceRestore(
  tx: WriteTx,
  restore: StackRestore,
  env: ControlEnv,
): DeployStackResult | undefined {
  const { id, stack, actor } = restore;
  const step = nextRestoreStep(tx, restore, tx.nowMs);
  // The restore was admitted at its start, and has reserved its quota since.
  admissionNotes(tx).isExempt = true;
  switch (step.kind) {
    case 'apply':
      return complete(tx, restore, env);
    case 'stop':
      tx.patch('stackRestore', id, {
        phase: 'stopping',
        wasStopped: restore.wasStopped ?? tx.stoppedServices(stack).length > 0,
      });
      stopAll(tx, stack, actor.name);
      break;
    case 'resume':
      tx.patch('stackRestore', id, { phase: 'copying', wasStopped: undefined });
      undoStop(tx, restore);
      break;
    case 'switch':
      tx.patch('stackRestore', id, { phase: 'switching' });
      break;
    case 'fail':
      abortRestore(tx, restore, step.error);
      break;
    case 'cancel':
      abortRestore(tx, restore);
      break;
    case 'expire':
      tx.remove('stackRestore', id);
      break;
    case 'wait':
  }
  return undefined;
}

function undoStop(tx: WriteTx, { stack, phase, wasStopped }: StackRestore): void {
  if (phase === 'stopping' && wasStopped !== true && holdingRestore(tx, stack) === undefined) {
    admissionNotes(tx).isExempt = true;
    startAll(tx, stack);
  }
}

/** The services, their bindings and the end of the hold are one atomic change. */
function complete(tx: WriteTx, restore: StackRestore, env: ControlEnv): DeployStackResult | undefined {
  const { id, stack, backup, definition, actor } = restore;
  if (
    definition === undefined ||
    applyObjects(tx, { ...restore, definition }, env, OBJECTS_PER_ENTRY).length > 0
  ) {
    return undefined;
  }
  const result = applyDefinition(tx, { ...restore, definition }, env);
  restore.bindings.forEach((binding) => rebind(tx, binding));
  tx.patch('stackRestore', id, {
    phase: 'completed',
    endedAtMs: tx.nowMs,
    definition: undefined,
    isPartial: undefined,
  });
  if (restore.start) {
    startAll(tx, stack);
  }
  tx.record({
    type: 'event',
    atMs: tx.nowMs,
    action: 'stack.restored',
    severity: 'info',
    target: { kind: 'stack', id: result.stack.id, name: stack },
    message: `stack ${stack} was restored from ${backup} by ${actor.name}`,
    attributes: { by: actor.name, backup },
  });
  return result;
}

/** Binds the slots to the restored copy, even if they have used other data of that name since the backup. */
function rebind(tx: WriteTx, { name, nodeId, users }: StackRestore['bindings'][number]): void {
  for (const copy of new VolumeIndex(tx).copies(name)) {
    const isTarget = copy.nodeId === nodeId;
    const others = (copy.users ?? []).filter(
      (user) => (!isTarget && user.slot === 0) || !users.some((each) => isSameUser(each, user)),
    );
    if (isTarget || others.length < (copy.users?.length ?? 0)) {
      tx.patch('volume', copy.id, { users: isTarget ? [...others, ...users] : others });
    }
  }
}

/** Ends a restore as failed, or without an error as cancelled. The stack runs again only if no data was touched. */
export function abortRestore(tx: WriteTx, restore: StackRestore, cause?: string): StackRestore {
  const { id, stack, phase } = restore;
  const isPartial = phase === 'switching' || restore.isPartial === true;
  const why = `${cause ?? 'cancelled by a user'}; ${isPartial ? partialRestoreMessage(restore) : 'no data was changed'}`;
  const ended = tx.patch('stackRestore', id, {
    phase: cause === undefined ? 'cancelled' : 'failed',
    error: why,
    endedAtMs: tx.nowMs,
    definition: undefined,
    isPartial: isPartial || undefined,
  });
  for (const transfer of transfersOf(tx, restore).filter(isTransferActive)) {
    tx.patch('volumeTransfer', transfer.id, { isCancelRequested: true });
  }
  undoStop(tx, restore);
  tx.record({
    type: 'event',
    atMs: tx.nowMs,
    action: 'stack.restoreFailed',
    severity: cause === undefined && !isPartial ? 'info' : 'error',
    target: { kind: 'stack', name: stack },
    message: `the restore of stack ${stack} did not complete: ${why}`,
    attributes: { why: why.slice(0, 1_000) },
  });
  return ended;
}

/**
 * Requests the end of the active restore into a stack. With `abandon`, releases the hold of a partial one instead.
 * @throws SwarmError `not_found`, `failed_precondition`.
 */
export function cancelStackRestore(tx: WriteTx, stack: string, abandon: boolean): StackRestore {
  const restore = restoreOf(tx, stack);
  if (restore === undefined) {
    throw new SwarmError('not_found', `stack ${stack} has no recent restore`);
  }
  if (abandon) {
    if (restore.isPartial !== true || isRestoreActive(restore)) {
      throw precondition(
        `only a restore that ended with partly restored data can be abandoned; that of stack ${stack} is ${restore.phase}`,
      );
    }
    releaseUnrestored(tx, restore);
    return tx.patch('stackRestore', restore.id, { isPartial: undefined, error: 'abandoned by a user' });
  }
  // Only the controller writes the phase, so a cancellation cannot race with the switch.
  const active = transfersOf(tx, restore).filter(isTransferActive);
  if (active.length === 0) {
    throw precondition(`the restore of stack ${stack} can no longer be cancelled (${restore.phase})`);
  }
  active.forEach(({ id }) => tx.patch('volumeTransfer', id, { isCancelRequested: true }));
  return restore;
}

/** Reverts `holdUnrestored`. A copy that is outdated for another reason has a clock, and stays held. */
function releaseUnrestored(tx: WriteTx, { bindings }: StackRestore): void {
  for (const id of bindings.map(({ nodeId, name }) => volumeIdOf(nodeId, name))) {
    if (isDeepEqual(tx.get('volume', id)?.outdatedBy, {})) {
      tx.patch('volume', id, { outdatedBy: undefined });
    }
  }
}
