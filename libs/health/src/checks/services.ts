import { availableImageOf, isSuspended } from '@skep/model';
import {
  causeReason,
  dependencyReason,
  isWaitingForLostVolume,
  outageReason,
  pausedBy,
  serviceProblem,
  type NodeLookup,
  type Reason,
} from '@skep/reasons';

import { activeStageOf } from '@skep/model/staged-update';
import type { CheckResult, ClusterState, ServiceState } from '../check.ts';
import type { AlertPolicy, Finding } from '../finding.ts';
import { serviceSubject } from '../subjects.ts';
import { MINUTE_MS } from '../time.ts';
import { excludedNodeFindings } from './excluded-nodes.ts';

/** The orchestrator restarts and reschedules tasks. An alert fires only if that does not fix the service in time. */
const HOLD_MS: Readonly<Record<string, number>> = {
  'service.down': MINUTE_MS,
  'service.notReady': MINUTE_MS,
  'service.looping': 10_000,
  'service.pullFailed': 30_000,
  'service.startFailed': 30_000,
  'service.jobFailed': 0,
  'service.preStartFailed': 0,
  'service.runFailed': 0,
  'service.runTimedOut': 0,
  'service.unplaced': 2 * MINUTE_MS,
};
const ALLOCATION_GRACE_MS = 2000;
const DEGRADED_HOLD_MS = 5 * MINUTE_MS;

/** These are sent as one-time events. */
const EVENTS: ReadonlySet<string> = new Set([
  'service.rolledBack',
  'service.rollingBack',
  'service.runMissed',
]);

export function checkServices({ services, nodeOf, nowMs, tx }: ClusterState): CheckResult {
  const unhealthy = services.filter(
    ({ summary: { state } }) => state.family !== 'ok' && state.family !== 'off',
  );
  const unpublished = services.filter(lacksPort);
  return {
    checked: services.filter(({ service }) => !isSuspended(service)).length,
    findings: [
      ...unhealthy.flatMap((each) => taskFindings(each, nodeOf)),
      ...unpublished.flatMap((each) => endpointFindings(each, nowMs)),
      ...services.flatMap((each) => excludedNodeFindings(each, tx)),
    ],
    unsettled: [
      ...unhealthy.filter(isUnsettled).map(({ service }) => `service:${service.id}`),
      ...unpublished.map(({ service }) => `service:${service.id}:service.unpublished`),
    ],
  };
}

function taskFindings(state: ServiceState, nodeOf: NodeLookup): Finding[] {
  const outage = outageFinding(state, nodeOf);
  const finding = stateFinding(state, nodeOf);
  if (outage === undefined) {
    return [finding];
  }
  // Only one of them can have the alert of the service.
  return [finding.key === outage.key ? { ...finding, key: undefined, alert: false } : finding, outage];
}

function stateFinding(state: ServiceState, nodeOf: NodeLookup): Finding {
  const { service, summary } = state;
  const { family, glyph, label } = summary.state;
  const reason = serviceProblem(service, summary, nodeOf) ?? progressReason(state);
  const common = { subject: serviceSubject(service), reason, taskId: summary.culprit?.id };
  if (family !== 'bad' && family !== 'warn') {
    // A service that lacks tasks while it starts or updates has not failed, and is not healthy yet.
    return { ...common, severity: summary.isJob || summary.healthy >= summary.desired ? 'info' : 'unknown' };
  }
  const severity = family === 'bad' ? 'error' : 'warning';
  // A user who paused an update needs no alert.
  if (EVENTS.has(label) || pausedBy(service) !== undefined) {
    return { ...common, severity, alert: false };
  }
  return glyph === 'paused'
    ? { ...common, key: `rollout:${service.id}`, severity: 'error', alert: { holdMs: 0 } }
    : { ...common, key: `service:${service.id}`, severity, alert: alertOf(reason, state) };
}

function lacksPort({ service: { spec, endpoint } }: ServiceState): boolean {
  return (endpoint?.ports.length ?? 0) < (spec.endpoint?.ports?.length ?? 0);
}

/** A change of ports replaces no task, so no task shows that their allocation has failed. */
function endpointFindings({ service, summary }: ServiceState, nowMs: number): Finding[] {
  const { spec, updatedAtMs } = service;
  if (summary.state.family !== 'ok' || nowMs - updatedAtMs <= ALLOCATION_GRACE_MS) {
    return [];
  }
  const reason = { code: 'service.unpublished', params: { self: spec.name }, sinceMs: updatedAtMs };
  return [{ subject: serviceSubject(service), severity: 'error', reason }];
}

function progressReason({ service, summary: { state, healthy, desired, isJob } }: ServiceState): Reason {
  const params = { self: service.spec.name, healthy: String(healthy), desired: String(desired) };
  const stage = activeStageOf(service);
  if (stage !== undefined && state.glyph === 'updating') {
    return { code: state.label, params: { ...params, weight: String(stage.weight) } };
  }
  return { code: isJob ? 'service.jobInProgress' : 'service.inProgress', params };
}

/** The state of a rollout that is held must not hide an outage of the tasks. */
function outageFinding(state: ServiceState, nodeOf: NodeLookup): Finding | undefined {
  const { service, summary } = state;
  const reason = outageReason(service, summary);
  return (
    reason && {
      key: `service:${service.id}`,
      subject: serviceSubject(service),
      severity: summary.healthy === 0 ? 'error' : 'warning',
      reason: { ...reason, cause: causeReason(summary, nodeOf) ?? dependencyReason(service) },
      taskId: summary.culprit?.id,
      alert: alertOf(reason, state),
    }
  );
}

function alertOf({ code }: Reason, { summary }: ServiceState): AlertPolicy {
  const holdMs = HOLD_MS[code] ?? DEGRADED_HOLD_MS;
  return { holdMs: isWaitingForLostVolume(summary.culprit) ? Math.min(holdMs, MINUTE_MS) : holdMs };
}

/** The alert of a service that is unhealthy or updating does not resolve until the outcome is known. */
function isUnsettled({ service, summary: { state, isJob, healthy, desired } }: ServiceState): boolean {
  // A paused rollout has a separate alert, and a job that runs often is in progress at most evaluations.
  return (state.glyph === 'paused' && !isJob) || activeStageOf(service) !== undefined
    ? healthy < desired
    : state.label !== 'service.rolledBack' && state.label !== 'service.runInProgress';
}

/** The tasks of a service whose image watch fails can be healthy and still be outdated. */
export function checkImageWatches({ services }: ClusterState): CheckResult {
  const watched = services.filter(({ service }) => service.redeploy !== undefined);
  const findings = watched.flatMap(({ service }): Finding | [] => {
    const { message: error, sinceMs } = service.redeploy?.watchError ?? {};
    const reason = { code: 'service.watchFailing', params: { service: service.spec.name, error }, sinceMs };
    return error === undefined ? [] : { subject: serviceSubject(service), severity: 'warning', reason };
  });
  const available = watched.flatMap(({ service }): Finding | [] => {
    const { image, sinceMs } = availableImageOf(service) ?? {};
    const reason = { code: 'service.newImage', params: { service: service.spec.name, image }, sinceMs };
    return image === undefined ? [] : { subject: serviceSubject(service), severity: 'info', reason };
  });
  return { checked: watched.length, findings: [...findings, ...available] };
}
