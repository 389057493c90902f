import { serviceSubject, silenceOf, type HealthReport, type ReportedFinding } from '@skep/health';
import { availableImageOf, type Service } from '@skep/model';
import { stackOf } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { NOTIFICATION_KINDS, alertSubject } from './alert-subjects.ts';
import type { Condition, Evaluation } from './condition-types.ts';
import { withRollouts } from './deployment-conditions.ts';
import { EVENT_MAX_AGE_MS, EVENT_PREFIX } from './one-time-events.ts';
import { incidentOf, type VolumeEvent } from './volume-events.ts';

const DEFAULT_ALERT = { holdMs: 300_000 };

/** Returns the findings that raise alerts, and the one-time events. */
export function evaluateConditions(
  tx: ReadTx,
  { findings, pending, unsettled }: HealthReport,
  events: readonly VolumeEvent[],
  nowMs: number,
): Evaluation {
  const alerts = [...findings, ...pending].flatMap((finding) => conditionOf(tx, finding, nowMs) ?? []);
  const current = new Map(alerts.map((each) => [each.key, each]));
  const jobs = tx.list('service').filter(({ schedule }) => schedule !== undefined);
  return {
    conditions: [
      ...withRollouts(tx, alerts, nowMs),
      ...jobs.flatMap((job) => unreportedRun(tx, job, nowMs) ?? []).filter(({ key }) => !current.has(key)),
      ...jobs.flatMap((job) => missedRunEvent(job, nowMs) ?? []),
      ...tx.list('service').flatMap((service) => newImageEvent(service, nowMs) ?? []),
      ...events.map((event) => incidentOf(tx, event)),
    ].map((condition) => (isSilenced(tx, condition, nowMs) ? { ...condition, isSilenced: true } : condition)),
    indeterminate: new Set([
      ...unsettled,
      // A finding that is unknown, or that no longer raises an alert, has not ended.
      ...findings
        .filter(({ key, severity }) => severity !== 'info' && !current.has(key))
        .map(({ key }) => key),
    ]),
    subjectOf: (key) => current.get(key) ?? alertSubject(tx, key, nowMs),
  };
}

function conditionOf(tx: ReadTx, finding: ReportedFinding, nowMs: number): Condition | undefined {
  const { key, subject, severity, reason, alert = DEFAULT_ALERT } = finding;
  if (alert === false || severity === 'info' || severity === 'unknown') {
    return undefined;
  }
  const named = alertSubject(tx, key, nowMs) ?? { ...subject, kind: NOTIFICATION_KINDS[subject.kind] };
  // The key of a conflict between domains does not identify the stack that has lost it.
  return { ...named, ...alert, stack: subject.stack, key, severity, reason, finding };
}

/** An event counts at the time when it occurred. It can name several services, all of which must be silenced. */
function isSilenced(tx: ReadTx, { finding, kind, name, stack, reason }: Condition, nowMs: number): boolean {
  // The author of a pull request gets its result as a commit status.
  if (tx.get('preview', stack ?? '')?.isAdmitted === true) {
    return true;
  }
  if (finding !== undefined) {
    // The report can be older than a silence.
    return silenceOf(finding, tx.cluster()?.silences, nowMs) !== undefined;
  }
  return name.split(', ').every((each) => {
    const service = tx.byName('service', each);
    const subject =
      service === undefined
        ? ({ kind: kind === 'rollout' ? 'stack' : 'volume', id: each, name: each, stack } as const)
        : serviceSubject(service);
    return silenceOf({ subject, reason }, tx.cluster()?.silences, reason.sinceMs ?? nowMs) !== undefined;
  });
}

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
function unreportedRun(tx: ReadTx, job: Service, nowMs: number): Condition | undefined {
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
function missedRunEvent(job: Service, nowMs: number): Condition | undefined {
  const run = job.schedule?.missed;
  return run === undefined || Math.abs(nowMs - run.atMs) > EVENT_MAX_AGE_MS
    ? undefined
    : runCondition(job, `${EVENT_PREFIX}missed:${job.id}:${String(run.number)}`, 'service.runMissed', run);
}

/** Returns the one-time event for an image that the watch of a service has reported. */
function newImageEvent(service: Service, nowMs: number): Condition | undefined {
  const { image, sinceMs = -Infinity } = availableImageOf(service) ?? {};
  if (image === undefined || Math.abs(nowMs - sinceMs) > EVENT_MAX_AGE_MS) {
    return undefined;
  }
  const { name, labels } = service.spec;
  const reason = { code: 'service.newImage', params: { service: name, image }, sinceMs };
  const key = `${EVENT_PREFIX}image:${service.id}:${String(sinceMs)}`;
  return { key, kind: 'rollout', name, stack: stackOf(labels), severity: 'info', reason, holdMs: 0 };
}
