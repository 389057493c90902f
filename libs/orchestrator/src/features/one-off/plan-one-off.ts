import { STACK_LABEL, compareTaskStates, type Task } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { holderOf } from '../../core/commands/stack-hold.ts';
import { unfitCauseOf } from '../../core/tasks/node-fitness.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { isActive, isAlive } from '../../core/tasks/slot.ts';
import { evictionOf } from '../../storage/copies/holds.ts';
import { VolumeIndex } from '../../storage/copies/volume-index.ts';

/** How long a node may take to pull the image and start the container. */
const START_TIMEOUT_MS = 15 * 60_000;

/** The client of a one-off task, as the leader sees it. `unknown`: it was connected to an earlier leader. */
export type OneOffClient = 'attached' | 'cancelled' | 'gone' | 'unknown';

/** Why the leader stops a one-off task. Stored in `OneOff.stopReason`. */
const STOP_REASONS = {
  cancelled: 'the client cancelled it',
  gone: 'the client disconnected',
  unknown: 'the leader changed',
  serviceRemoved: 'its service was removed',
  nodeDrained: 'its node was drained',
  nodeLost: 'its node is down or unreachable',
  volume: 'one of its volumes is being moved or restored',
  restore: 'its stack is being restored',
  timeout: 'it exceeded its timeout',
  startTimeout: 'it did not start within 15 minutes',
} as const;
type StopReason = keyof typeof STOP_REASONS;

export type OneOffStep =
  | { readonly type: 'wait'; readonly untilMs?: number }
  | { readonly type: 'stop'; readonly reason: StopReason }
  /** `reason` is set if the task's node has not confirmed its end. The node removes the container when it returns. */
  | { readonly type: 'remove'; readonly reason?: StopReason };

/**
 * Decides the next step of a one-off task. It lives only as long as its client is connected to the current leader. An
 * ended task stays until the client has read its output.
 */
export function planOneOff(
  tx: ReadTx,
  task: Task,
  { client, nowMs }: { readonly client: OneOffClient; readonly nowMs: number },
): OneOffStep {
  const unfit = unfitCauseOf(tx.get('node', task.nodeId ?? ''), []);
  if (!isAlive(task)) {
    return client === 'gone' || client === 'unknown' ? { type: 'remove' } : { type: 'wait' };
  }
  if (unfit === 'down' || unfit === 'gone') {
    return { type: 'remove', reason: 'nodeLost' };
  }
  if (!isActive(task)) {
    return { type: 'wait' };
  }
  const reason = client === 'attached' ? interruptionOf(tx, task, unfit === 'drain') : client;
  if (reason !== undefined) {
    return { type: 'stop', reason };
  }
  const [deadline] = deadlinesOf(task).sort((a, b) => a.atMs - b.atMs);
  if (deadline === undefined) {
    return { type: 'wait' };
  }
  return deadline.atMs <= nowMs
    ? { type: 'stop', reason: deadline.reason }
    : { type: 'wait', untilMs: deadline.atMs };
}

function interruptionOf(tx: ReadTx, task: Task, isDrained: boolean): StopReason | undefined {
  const service = tx.get('service', task.oneOff?.serviceId ?? '');
  if (service === undefined || service.pendingDelete === true) {
    return 'serviceRemoved';
  }
  if (holderOf(tx, task.labels?.[STACK_LABEL]) !== undefined) {
    return 'restore';
  }
  if (isDrained) {
    return 'nodeDrained';
  }
  return evictionOf(new VolumeIndex(tx), service, task) === undefined ? undefined : 'volume';
}

function deadlinesOf({ oneOff, status, createdAtMs }: Task): { atMs: number; reason: StopReason }[] {
  const limits = [
    ['timeout', oneOff?.timeoutMs],
    ['startTimeout', compareTaskStates(status.state, 'running') < 0 ? START_TIMEOUT_MS : undefined],
  ] as const;
  return limits.flatMap(([reason, ms]) => (ms === undefined ? [] : [{ reason, atMs: createdAtMs + ms }]));
}

/** Describes why the leader stopped a task: "its node was drained". Undefined if it did not. */
export function stopMessageOf({ oneOff }: Task): string | undefined {
  return Object.entries(STOP_REASONS).find(([reason]) => reason === oneOff?.stopReason)?.[1];
}

/** Describes the end of a one-off task for the audit log. */
export function outcomeOf(tx: ReadTx, task: Task): string {
  const { state, container, err } = task.status;
  const exitCode = container?.exitCode;
  const isStopped = state === 'shutdown' || isAlive(task);
  // Without a stop reason, the node stopped the task because the stream to the client ended.
  const cause = isStopped ? `stopped because ${stopMessageOf(task) ?? STOP_REASONS.gone}` : undefined;
  const parts = [
    exitCode === undefined ? (err ?? 'no exit code') : `exit code ${String(exitCode)}`,
    container?.oomKilled === true ? 'out of memory' : undefined,
    cause,
  ];
  return `task ${task.id} on ${nodeTitle(tx, task.nodeId ?? '')}: ${parts.filter(Boolean).join(', ')}`;
}
