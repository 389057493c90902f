import { blockingPreStart } from '@skep/model/service-revisions';

import type { Reason } from './explain.ts';
import type { NodeLookup, ServiceFacts, TaskFacts } from './facts.ts';
import { isOfFailedRollout, rolloutFailure } from './rollout-state.ts';
import type { ServiceSummary } from './service-state.ts';
import { taskState } from './view-state.ts';

/**
 * Returns the stored reason why a rollout was paused or rolled back. It is in English, so the result is undefined if
 * `task` shows the same cause.
 */
export function recordedCause(
  service: ServiceFacts,
  task?: Pick<TaskFacts, 'specVersion'>,
): Reason | undefined {
  const failure = rolloutFailure(service);
  const isShownByTask = failure?.cause === 'task' && task !== undefined && isOfFailedRollout(service, task);
  return failure === undefined || isShownByTask
    ? undefined
    : {
        code: 'update.cause',
        params: { self: service.spec.name, message: failure.message.replace(/\.$/, '') },
      };
}

/** Returns the lack of tasks that the state of a paused, blocked or waiting rollout does not show. */
export function outageReason(
  { spec, updateStatus }: ServiceFacts,
  { state, healthy, desired, isJob }: ServiceSummary,
): Reason | undefined {
  const isHeld = updateStatus !== undefined && (state.glyph === 'paused' || state.glyph === 'pending');
  const params = { self: spec.name, healthy: String(healthy), desired: String(desired) };
  return isHeld && !isJob && healthy < desired
    ? { code: healthy === 0 ? 'service.down' : 'service.degraded', params }
    : undefined;
}

/** Describes what happens while a release does not proceed: its retries, and whether the last good revision serves. */
export function rolloutNotes(service: ServiceFacts, summary: ServiceSummary, nodeOf: NodeLookup): Reason[] {
  const expiryMs = service.updateStatus?.retryUntilMs ?? blockingPreStart(service)?.retryUntilMs;
  return [
    expiryMs === undefined ? undefined : { code: 'update.retrying', params: {}, expiryMs },
    servingReason(service, summary, nodeOf) ??
      (summary.state.family === 'bad' ? outageReason(service, summary) : undefined),
  ].filter((note) => note !== undefined);
}

function servingReason(
  { lastGood }: ServiceFacts,
  { slots, healthy, desired }: ServiceSummary,
  nodeOf: NodeLookup,
): Reason | undefined {
  if (lastGood === undefined) {
    return undefined;
  }
  const good = slots
    .flatMap(({ serving }) => serving ?? [])
    .filter(
      (task) =>
        task.specVersion <= lastGood.specVersion &&
        taskState(task, nodeOf(task.nodeId ?? '')).family === 'ok',
    );
  const count = Math.min(good.length, healthy);
  return count === 0
    ? undefined
    : { code: 'update.lastGood', params: { count: String(count), desired: String(desired) } };
}
