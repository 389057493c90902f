import type { Service } from '@skep/model';
import { stackOf } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { alertSubject } from './alert-subjects.ts';
import type { Condition } from './condition-types.ts';
import { EVENT_MAX_AGE_MS, EVENT_PREFIX } from './one-time-events.ts';

function runCondition(
  { spec }: Service,
  key: string,
  code: string,
  run: { readonly number: number; readonly atMs: number },
): Condition {
  const { name, labels } = spec;
  const reason = { code, params: { self: name, run: String(run.number) }, sinceMs: run.atMs };
  return { key, kind: 'service', name, stack: stackOf(labels), severity: 'error', reason, holdMs: 0 };
}

/** A later run can succeed before the next evaluation. The condition of a failed run therefore holds until it is sent. */
export function unreportedRun(tx: ReadTx, job: Service, nowMs: number): Condition | undefined {
  const run = job.schedule?.lastFailed;
  if (run === undefined || Math.abs(nowMs - run.atMs) > EVENT_MAX_AGE_MS) {
    return undefined;
  }
  const key = `service:${job.id}`;
  const sent = tx.cluster()?.notified?.things[key];
  const isReported = sent?.severity === 'error' && (sent.overMs ?? Infinity) >= run.atMs;
  return isReported || alertSubject(tx, key, nowMs) === undefined
    ? undefined
    : runCondition(job, key, run.state === 'failed' ? 'service.runFailed' : 'service.runTimedOut', run);
}

/** Returns the one-time event for the last missed run of a scheduled job. */
export function missedRunEvent(job: Service, nowMs: number): Condition | undefined {
  const run = job.schedule?.missed;
  return run === undefined || Math.abs(nowMs - run.atMs) > EVENT_MAX_AGE_MS
    ? undefined
    : runCondition(job, `${EVENT_PREFIX}missed:${job.id}:${String(run.number)}`, 'service.runMissed', run);
}
