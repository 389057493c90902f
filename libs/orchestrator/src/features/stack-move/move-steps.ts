// The phases of a stack move. Each step follows from the store alone, so a new leader continues it. The old stack and
// its data do not change before the last step, so every failure leaves the stack as it was.
import { SwarmError } from '@skep/kernel';
import { isTransferActive, volumeIdOf, type Actor, type StackMove, type VolumeTransfer } from '@skep/model';
import { servicesReferencing, type ReadTx, type WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { isMoveActive, moveOf } from '../../core/commands/find-move.ts';
import { assertNoStackOperation, assertNotHeld } from '../../core/commands/stack-hold.ts';
import { runsOnce } from '../../core/revisions/revisions.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { isNodeReachable } from '../../core/tasks/slot.ts';
import { admissionNotes } from '../../placement/quota/notes.ts';
import { transfersOf } from '../../storage/copies/transfer-groups.ts';
import { precondition } from '../../storage/copies/transfer-plan.ts';
import { objectsOfStack } from '../stacks/stack-prune.ts';
import { startAll, stopAll } from '../stacks/stack-stop.ts';
import type { DeployStackResult } from '../stacks/stack.ts';
import { createTransfer } from '../volumes/volume-transfer.ts';
import { applyMove, confirmedPlan, missingPayloads, stagePayload } from './apply-move.ts';
import { assertReleased, liveTasksOf, planMove, type MovePlan } from './plan-move.ts';

const HISTORY_MS = 86_400_000;

export interface StackMoveRequest {
  readonly stack: string;
  readonly project: string;
  readonly actor: Actor;
  /** The digest of a dry run. */
  readonly digest?: string | undefined;
}

/**
 * Starts the move of a stack. Nothing that runs changes yet.
 * @throws SwarmError `not_found`, `invalid_argument`, `failed_precondition`.
 */
export function startStackMove(
  tx: WriteTx,
  { stack, project, actor, digest }: StackMoveRequest,
  env: ControlEnv,
): { readonly move: StackMove; readonly plan: MovePlan } {
  assertNoStackOperation(tx, stack);
  assertNotHeld(tx, stack);
  assertReleased(tx, stack);
  const plan = planMove(tx, stack, project);
  const { target, services } = plan.moved;
  assertNoStackOperation(tx, target);
  assertNotHeld(tx, target);
  if (Object.values(objectsOfStack(tx, target)).some(({ length }) => length > 0)) {
    throw precondition(
      `project ${project} already has objects of a stack ${target}; remove that stack first`,
    );
  }
  if (digest !== undefined && digest !== plan.digest) {
    throw precondition(`stack ${stack} has changed since the plan; review the plan again`);
  }
  const jobs = services.map(({ original }) => original).filter((service) => runsOnce(tx, service));
  const [running] = liveTasksOf(tx, jobs);
  if (running !== undefined) {
    throw precondition(`${running.serviceName} runs once, and has not finished; wait for it`);
  }
  const earlier = moveOf(tx, stack);
  if (earlier !== undefined) {
    tx.remove('stackMove', earlier.id);
  }
  const id = env.newId();
  const copies = plan.data.filter(({ method }) => method === 'copy');
  for (const [nodeId, onNode] of Map.groupBy(copies, ({ source }) => source.nodeId)) {
    createTransfer(tx, {
      id: env.newId(),
      groupId: id,
      volumes: onNode.map(({ name, source }) => ({ name, sourceName: source.name })),
      fromNodeId: nodeId,
      toNodeId: nodeId,
      replace: onNode.some(({ name }) => tx.get('volume', volumeIdOf(nodeId, name)) !== undefined),
    });
  }
  return {
    move: tx.create('stackMove', { id, stack, target, actor, phase: 'copying', digest: plan.digest }),
    plan,
  };
}

export type MoveStep =
  | { readonly kind: 'wait' | 'stop' | 'switch' | 'apply' | 'expire' | 'cancel' }
  | { readonly kind: 'fail'; readonly error: string };

export function nextMoveStep(tx: ReadTx, move: StackMove, nowMs: number): MoveStep {
  const { phase, endedAtMs } = move;
  if (endedAtMs !== undefined) {
    return { kind: nowMs - endedAtMs > HISTORY_MS ? 'expire' : 'wait' };
  }
  const transfers = transfersOf(tx, move);
  if (move.isCancelRequested === true || transfers.some((each) => each.phase === 'cancelled')) {
    return { kind: 'cancel' };
  }
  const unstaged = transfers.find((each) => each.phase === 'copying');
  const failed =
    transfers.find((each) => each.phase === 'failed') ?? (phase === 'copying' ? undefined : unstaged);
  if (failed !== undefined) {
    return { kind: 'fail', error: failed.error ?? 'the copy of a volume was interrupted' };
  }
  if (phase === 'copying') {
    return { kind: unstaged === undefined ? 'stop' : 'wait' };
  }
  if (phase === 'switching') {
    return transfers.some(isTransferActive) ? { kind: 'wait' } : stepAfterCopy(tx, transfers);
  }
  return stepWhileStopping(tx, move);
}

/** The old data is retired only after each node has reported its copy. */
function stepAfterCopy(tx: ReadTx, transfers: readonly VolumeTransfer[]): MoveStep {
  for (const { toNodeId, volumes } of transfers) {
    for (const { name } of volumes) {
      const copy = tx.get('volume', volumeIdOf(toNodeId, name));
      if (copy === undefined || !isNodeReachable(tx.get('node', toNodeId))) {
        return {
          kind: 'fail',
          error: `the copy ${name} on ${nodeTitle(tx, toNodeId)} is no longer available`,
        };
      }
      if (copy.observed === undefined || copy.pendingMark !== undefined) {
        return { kind: 'wait' };
      }
    }
  }
  return { kind: 'apply' };
}

function stepWhileStopping(tx: ReadTx, { stack }: StackMove): MoveStep {
  const { services } = objectsOfStack(tx, stack);
  // A service can be created or started concurrently with the stop.
  if (services.some(({ stopped }) => stopped === undefined)) {
    return { kind: 'stop' };
  }
  const tasks = liveTasksOf(tx, services);
  const { nodeId } =
    tasks.find((task) => task.nodeId !== undefined && !isNodeReachable(tx.get('node', task.nodeId))) ?? {};
  return nodeId === undefined
    ? { kind: tasks.length > 0 ? 'wait' : 'switch' }
    : { kind: 'fail', error: `${nodeTitle(tx, nodeId)} became unavailable before its tasks had stopped` };
}

/** Runs the next step. Returns the new stack if the move has completed. @throws SwarmError if that is rejected. */
export function advanceMove(tx: WriteTx, move: StackMove, env: ControlEnv): DeployStackResult | undefined {
  const { id, stack, actor } = move;
  const step = nextMoveStep(tx, move, tx.nowMs);
  switch (step.kind) {
    case 'apply':
      return complete(tx, move, env);
    case 'stop':
      tx.patch('stackMove', id, {
        phase: 'stopping',
        wasStopped: move.wasStopped ?? tx.stoppedServices(stack).length > 0,
      });
      stopAll(tx, stack, actor.name);
      break;
    case 'switch':
      tx.patch('stackMove', id, { phase: 'switching' });
      break;
    case 'fail':
      abortMove(tx, move, step.error);
      break;
    case 'cancel':
      abortMove(tx, move);
      break;
    case 'expire':
      tx.remove('stackMove', id);
      break;
    case 'wait':
  }
  return undefined;
}

function complete(tx: WriteTx, move: StackMove, env: ControlEnv): DeployStackResult | undefined {
  const { moved, data } = confirmedPlan(tx, move);
  const copied = transfersOf(tx, move).flatMap(({ volumes }) => volumes);
  if (copied.length !== data.filter(({ method }) => method === 'copy').length) {
    throw precondition('its volume transfers no longer exist');
  }
  // Two of them may not fit into one Raft entry.
  const payload = missingPayloads(tx, moved).find(({ isExternal }) => !isExternal);
  if (payload !== undefined) {
    stagePayload(tx, payload, env);
    return undefined;
  }
  const result = applyMove(tx, move, env);
  // Each project gets its own event, which does not name the other.
  for (const name of [move.stack, move.target]) {
    tx.record({
      type: 'event',
      atMs: tx.nowMs,
      action: 'stack.moved',
      severity: 'info',
      target: { kind: 'stack', name },
      message: `stack ${name} was moved between projects by ${move.actor.name}`,
      attributes: { by: move.actor.name },
    });
  }
  return result;
}

/** Ends a move as failed, or without an error as cancelled. The stack runs as it did before. */
export function abortMove(tx: WriteTx, move: StackMove, cause?: string): void {
  const { id, stack, target, phase, wasStopped } = move;
  tx.patch('stackMove', id, {
    phase: cause === undefined ? 'cancelled' : 'failed',
    error: cause ?? 'cancelled by a user',
    endedAtMs: tx.nowMs,
  });
  for (const transfer of transfersOf(tx, move).filter(isTransferActive)) {
    tx.patch('volumeTransfer', transfer.id, { isCancelRequested: true });
  }
  if (phase === 'switching') {
    removeUnused(tx, target);
  }
  if (phase !== 'copying' && wasStopped !== true) {
    admissionNotes(tx).isExempt = true;
    startAll(tx, stack);
  }
  // The cause can name the other project, so only the record of the move has it.
  tx.record({
    type: 'event',
    atMs: tx.nowMs,
    action: 'stack.moveFailed',
    severity: cause === undefined ? 'info' : 'warning',
    target: { kind: 'stack', name: stack },
    message: `the move of stack ${stack} did not complete, and the stack is unchanged`,
  });
}

/** Removes the secrets and configs that the move has created. One that a service has begun to use stays. */
function removeUnused(tx: WriteTx, target: string): void {
  const owned = objectsOfStack(tx, target);
  for (const kind of ['secret', 'config'] as const) {
    for (const { id } of owned[`${kind}s`].filter(
      (each) => servicesReferencing(tx, kind, each.id).length === 0,
    )) {
      tx.remove(kind, id);
    }
  }
}

/** Requests the end of a move. @throws SwarmError `not_found`, `failed_precondition`. */
export function cancelStackMove(tx: WriteTx, stack: string): StackMove {
  const move = moveOf(tx, stack);
  if (move === undefined) {
    throw new SwarmError('not_found', `stack ${stack} has no recent move`);
  }
  if (!isMoveActive(move)) {
    throw precondition(`the move of stack ${stack} has already ended (${move.phase})`);
  }
  return tx.patch('stackMove', move.id, { isCancelRequested: true });
}
