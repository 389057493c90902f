import { formatBytes } from '@skep/kernel';
import {
  DEFAULT_ALERT_THRESHOLDS,
  conditionOf,
  type AutoscaleStatus,
  type NotificationSeverity,
} from '@skep/model';
import {
  autoscaleReason,
  causeReason,
  certificateProblem,
  conditionReasons,
  dependencyReason,
  isAutoscaleProblem,
  isHeldNode,
  isWaitingForLostVolume,
  nodeName,
  outageReason,
  pausedBy,
  problemsOf,
  serviceProblem,
  stackOf,
  type Reason,
  type NodeFacts,
  type NodeLookup,
  type Problem,
  type ServiceFacts,
  type SummarisedService,
} from '@skep/reasons';

import { backupConditions, backupSubject } from './backup-conditions.ts';
import type { ClusterFacts, Condition, Evaluation, Subject, VolumeIncident } from './condition-types.ts';
import { withRollouts } from './deployment-conditions.ts';
import { dockerConditions, dockerSubject } from './docker-conditions.ts';
import { EVENT_MAX_AGE_MS, EVENT_PREFIX } from './one-time-events.ts';
import { exceeds, usageExcess, type UsageReading } from './usage-conditions.ts';

const DAY_MS = 86_400_000;
const MINUTE_MS = 60_000;
const CA_EXPIRY_DAYS = 30;
/** Nodes renew their certificate at half of its lifetime. With less than this fraction left, renewal is failing. */
const CERTIFICATE_LEFT_MIN = 0.25;
/** With less than this fraction free, a disk alert is an error. */
const DISK_FREE_CRITICAL = 0.025;

/** The orchestrator restarts and reschedules tasks. An alert fires only if that does not fix the service in time. */
const SERVICE_HOLD_MS: Readonly<Record<string, number>> = {
  'service.down': MINUTE_MS,
  'service.looping': 10_000,
  'service.pullFailed': 30_000,
  'service.startFailed': 30_000,
  'service.jobFailed': 0,
  'service.preStartFailed': 0,
  'service.runFailed': 0,
  'service.runTimedOut': 0,
  'service.unplaced': 2 * MINUTE_MS,
};
const DEGRADED_HOLD_MS = 5 * MINUTE_MS;
/** The leader retries a failed issuance, and new DNS records take time to appear. */
const ISSUANCE_HOLD_MS = 15 * MINUTE_MS;
const AUTOSCALE_HOLD_MS = 15 * MINUTE_MS;

const CA_SUBJECTS: ReadonlyMap<string, Subject> = new Map([
  ['certificate:root', { kind: 'certificate', name: 'CA' }],
  ['certificate:rotation', { kind: 'certificate', name: 'CA rotation' }],
]);

/** The kind is `node`, so that existing channels receive it. */
const FAILOVER_SUBJECT: Subject = { kind: 'node', name: 'failover', metric: 'failover' };

function isOpen({ sentOf }: ClusterFacts, key: string): boolean {
  const sent = sentOf?.(key);
  return sent !== undefined && sent.overMs === undefined;
}

export function evaluateConditions(facts: ClusterFacts): Evaluation {
  const { nodes, services, autoscalers = [], copies = [] } = facts;
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const summaries = new Map(services.map((each) => [each.service.id, each]));
  // Only a leader evaluates, so there is a quorum.
  const problems = problemsOf({ nodes, services, quorum: true, failover: facts.failover });
  const disks = nodes.map((node) => diskCondition(node, facts));
  const { thresholds = DEFAULT_ALERT_THRESHOLDS } = facts;
  const readings = (facts.readings ?? []).filter(({ subject }) => thresholds[`${subject.metric}Percent`] > 0);
  const subjects = new Map<string, Subject>([
    ['failover', FAILOVER_SUBJECT],
    ...[...readings, ...copies].map(({ key, subject }) => [key, subject] as const),
  ]);
  const nodeOf: NodeLookup = (id) => byId.get(id);
  const outages = services.flatMap((each) => outageCondition(each, nodeOf) ?? []);
  const others = problems.flatMap((each) => problemCondition(each, summaries, nodeOf) ?? []);
  const current = new Map([...others, ...outages].map((each) => [each.key, each]));
  return {
    conditions: [
      ...withRollouts([...current.values()], facts),
      ...services.flatMap((each) => unreportedRun(each, facts) ?? []).filter(({ key }) => !current.has(key)),
      ...autoscalers.flatMap((status) => autoscaleCondition(status, summaries.get(status.id)) ?? []),
      ...services.flatMap(({ service }) => missedRunEvent(service, facts.nowMs) ?? []),
      ...copies.flatMap(({ condition }) => condition ?? []),
      ...facts.incidents.map(incidentCondition),
      ...nodes.flatMap(nodeConditions),
      ...certificateConditions(facts),
      ...facts.domainCertificates.flatMap((each) => domainCertificateCondition(each) ?? []),
      ...dockerConditions(facts),
      ...disks.flatMap((found) => (typeof found === 'object' ? found : [])),
      ...backupConditions(facts),
      ...readings.flatMap((reading) => usageCondition(reading, facts) ?? []),
    ],
    indeterminate: new Set([
      ...readings.filter(({ isComplete }) => !isComplete).map(({ key }) => key),
      ...nodes.filter((_, at) => disks[at] === 'unknown').map(({ id }) => `disk:${id}`),
      ...nodes.filter(({ status }) => status.state !== 'ready').flatMap(conditionKeys),
      ...nodes.filter(isHeldNode).map(({ id }) => `node:${id}`),
      // One alert per host: an unreachable manager implies its node.
      ...problems.flatMap((problem) => (problem.kind === 'manager' ? `node:${problem.node.id}` : [])),
      ...facts.domainCertificates.flatMap(({ id, state }) => (state === 'pending' ? `tls:${id}` : [])),
      ...autoscalers
        .filter(({ state }) => state === 'measuring' || state === 'updating')
        .map(({ id }) => `autoscale:${id}`),
      ...services.filter(isUnsettled).map(({ service }) => `service:${service.id}`),
    ]),
    subjectOf: (key) => {
      const [kind = '', id = ''] = key.split(':');
      const node = byId.get(id);
      const subject = activeSubject(summaries.get(id));
      switch (kind) {
        case 'service':
        case 'rollout':
          return subject && { kind, ...subject };
        case 'autoscale':
          return subject && { kind: 'service', ...subject, metric: kind };
        case 'node':
        case 'manager':
        case 'disk':
        case 'certificate':
          return node ? { kind, name: nodeName(node) } : CA_SUBJECTS.get(key);
        case 'docker':
          return dockerSubject(facts, id);
        case 'tls':
          return domainCertificateSubject(facts, id);
        case 'backup':
          return backupSubject(facts, key);
        default:
          return subjects.get(key);
      }
    },
  };
}

/** Whether the service is unhealthy or updating. Its alert does not resolve until the outcome is known. */
function isUnsettled({ summary: { state, isJob, healthy, desired } }: SummarisedService): boolean {
  if (state.glyph === 'paused' && !isJob) {
    // The rollout has its own alert.
    return healthy < desired;
  }
  // A job that runs often is in progress at most evaluations.
  return (
    !['ok', 'off'].includes(state.family) &&
    !['service.rolledBack', 'service.runInProgress'].includes(state.label)
  );
}

function serviceSubject({ spec }: ServiceFacts): Omit<Subject, 'kind'> {
  return { name: spec.name, stack: stackOf(spec.labels) };
}

/** Returns undefined for a service that is removed or off, which has no alerts. */
function activeSubject(found: SummarisedService | undefined): Omit<Subject, 'kind'> | undefined {
  return found === undefined || found.summary.state.family === 'off'
    ? undefined
    : serviceSubject(found.service);
}

function problemCondition(
  problem: Problem,
  summaries: ReadonlyMap<string, SummarisedService>,
  nodeOf: NodeLookup,
): Condition | undefined {
  const severity = problem.family === 'bad' ? 'error' : 'warning';
  switch (problem.kind) {
    case 'quorum':
      return undefined;
    case 'hold':
      return { ...FAILOVER_SUBJECT, key: 'failover', severity, finding: problem.cause, holdMs: 10_000 };
    case 'manager':
    case 'node': {
      const { kind, node, cause } = problem;
      if (kind === 'node' && node.status.state === 'ready') {
        // See `nodeConditions`.
        return undefined;
      }
      const key = `${kind}:${node.id}`;
      // A node has a minute to reconnect, for example after an election.
      return { key, kind, severity, name: nodeName(node), finding: cause, holdMs: MINUTE_MS };
    }
    case 'service': {
      const { service, state } = problem;
      const summary = summaries.get(service.id)?.summary;
      const finding = summary && serviceProblem(service, summary, nodeOf);
      // A rollback and a missed run are one-time events, and a user who paused an update needs no alert.
      const isEvent = ['service.rolledBack', 'service.rollingBack', 'service.runMissed'].includes(
        state.label,
      );
      if (finding === undefined || isEvent || pausedBy(service) !== undefined) {
        return undefined;
      }
      const common = { ...serviceSubject(service), finding };
      return state.glyph === 'paused'
        ? { ...common, key: `rollout:${service.id}`, kind: 'rollout', severity: 'error', holdMs: 0 }
        : {
            ...common,
            key: `service:${service.id}`,
            kind: 'service',
            severity,
            holdMs: serviceHoldMs(finding, problem),
          };
    }
  }
}

/** A rollout that is held has its own alert, or none. That must not hide an outage of the tasks. */
function outageCondition({ service, summary }: SummarisedService, nodeOf: NodeLookup): Condition | undefined {
  const finding = outageReason(service, summary);
  return (
    finding && {
      ...serviceSubject(service),
      key: `service:${service.id}`,
      kind: 'service',
      severity: summary.healthy === 0 ? 'error' : 'warning',
      finding: { ...finding, cause: causeReason(summary, nodeOf) ?? dependencyReason(service) },
      holdMs: SERVICE_HOLD_MS[finding.code] ?? DEGRADED_HOLD_MS,
    }
  );
}

/** Disk pressure continues the alert about a disk that fills up, so it has the same key. */
function conditionKey(nodeId: string, code: string): string {
  return code === 'node.diskPressure' ? `disk:${nodeId}` : `node:${nodeId}:${code}`;
}

function conditionKeys({ id, status }: NodeFacts): string[] {
  return (status.conditions ?? []).map(({ kind }) => conditionKey(id, `node.${kind}`));
}

function nodeConditions(node: NodeFacts): Condition[] {
  return conditionReasons(node).map((finding) => ({
    key: conditionKey(node.id, finding.code),
    kind: finding.code === 'node.diskPressure' ? 'disk' : 'node',
    name: nodeName(node),
    severity: 'error',
    finding,
    holdMs: MINUTE_MS,
  }));
}

function serviceHoldMs({ code }: Reason, { culprit }: Extract<Problem, { kind: 'service' }>): number {
  const holdMs = SERVICE_HOLD_MS[code] ?? DEGRADED_HOLD_MS;
  return isWaitingForLostVolume(culprit) ? Math.min(holdMs, MINUTE_MS) : holdMs;
}

/** The kind is `service`, so that existing channels and their stack filters receive it. */
function incidentCondition({ id, ...incident }: VolumeIncident): Condition {
  return { ...incident, key: `${EVENT_PREFIX}volume:${id}`, kind: 'service', holdMs: 0 };
}

/** A later run can succeed before the next evaluation. The condition of a failed run therefore holds until it is sent. */
function unreportedRun(
  { service, summary }: SummarisedService,
  { sentOf, nowMs }: ClusterFacts,
): Condition | undefined {
  const { lastFailed } = service.schedule ?? {};
  if (lastFailed === undefined || summary.state.family === 'off') {
    return undefined;
  }
  const { number, state, atMs } = lastFailed;
  const key = `service:${service.id}`;
  const sent = sentOf?.(key);
  const isReported = sent?.severity === 'error' && (sent.overMs ?? Infinity) >= atMs;
  const code = state === 'failed' ? 'service.runFailed' : 'service.runTimedOut';
  const finding = { code, params: { self: service.spec.name, run: String(number) }, sinceMs: atMs };
  return isReported || Math.abs(nowMs - atMs) > EVENT_MAX_AGE_MS
    ? undefined
    : { key, kind: 'service', ...serviceSubject(service), severity: 'error', finding, holdMs: 0 };
}

function autoscaleCondition(
  status: AutoscaleStatus,
  found: SummarisedService | undefined,
): Condition | undefined {
  const subject = activeSubject(found);
  // A user who paused an update needs no alert.
  const isPaused = found !== undefined && pausedBy(found.service) !== undefined;
  if (subject === undefined || isPaused || !isAutoscaleProblem(status)) {
    return undefined;
  }
  return {
    key: `autoscale:${status.id}`,
    kind: 'service',
    ...subject,
    metric: 'autoscale',
    severity: 'warning',
    finding: autoscaleReason(status),
    holdMs: AUTOSCALE_HOLD_MS,
  };
}

/** Returns the one-time event for the last missed run of a scheduled job. */
function missedRunEvent(service: ServiceFacts, nowMs: number): Condition | undefined {
  const { missed } = service.schedule ?? {};
  if (missed === undefined || Math.abs(nowMs - missed.atMs) > EVENT_MAX_AGE_MS) {
    return undefined;
  }
  const run = String(missed.number);
  const finding = {
    code: 'service.runMissed',
    params: { self: service.spec.name, run },
    sinceMs: missed.atMs,
  };
  const key = `${EVENT_PREFIX}missed:${service.id}:${run}`;
  return { key, kind: 'service', ...serviceSubject(service), severity: 'error', finding, holdMs: 0 };
}

function caRotationConditions({ caRotationPending: names = [] }: ClusterFacts): Condition[] {
  const nodes = [...names.toSorted().slice(0, 5), ...(names.length > 5 ? ['…'] : [])].join(', ');
  const finding = { code: 'cluster.caRotation', params: { nodes } };
  return names.length === 0
    ? []
    : [
        {
          kind: 'certificate',
          severity: 'warning',
          holdMs: 900_000,
          key: 'certificate:rotation',
          name: 'CA rotation',
          finding,
        },
      ];
}

function certificateConditions(facts: ClusterFacts): readonly Condition[] {
  const { nodes, caExpiryMs, nowMs } = facts;
  const daysLeft = (expiryMs: number): string => String(Math.max(0, Math.floor((expiryMs - nowMs) / DAY_MS)));
  const common = { kind: 'certificate', severity: 'warning', holdMs: 0 } as const;
  const overdue = nodes.flatMap((node): Condition[] => {
    const { issuedAtMs, expiresAtMs } = node.certificate ?? {};
    if (issuedAtMs === undefined || expiresAtMs === undefined || node.status.state !== 'ready') {
      return [];
    }
    const isOverdue = expiresAtMs - nowMs < (expiresAtMs - issuedAtMs) * CERTIFICATE_LEFT_MIN;
    const name = nodeName(node);
    const params = { self: name, node: name, days: daysLeft(expiresAtMs) };
    const finding = { code: 'cluster.certificate', params };
    return isOverdue ? [{ ...common, key: `certificate:${node.id}`, name, finding, holdMs: 3_600_000 }] : [];
  });
  overdue.push(...caRotationConditions(facts));
  if (caExpiryMs === undefined || caExpiryMs - nowMs > CA_EXPIRY_DAYS * DAY_MS) {
    return overdue;
  }
  const finding = { code: 'cluster.root', params: { days: daysLeft(caExpiryMs) } };
  return [...overdue, { ...common, key: 'certificate:root', name: 'CA', finding }];
}

function domainCertificateSubject({ domainCertificates }: ClusterFacts, id: string): Subject | undefined {
  const certificate = domainCertificates.find((each) => each.id === id);
  return certificate && { kind: 'certificate', name: certificate.name };
}

function domainCertificateCondition(
  certificate: ClusterFacts['domainCertificates'][number],
): Condition | undefined {
  const { id, name, source, state } = certificate;
  const finding = certificateProblem(certificate);
  if (finding === undefined || state === 'pending') {
    return undefined;
  }
  return {
    key: `tls:${id}`,
    kind: 'certificate',
    name,
    severity: state === 'expiring' ? 'warning' : 'error',
    finding,
    holdMs: source === 'uploaded' || state === 'expired' ? 0 : ISSUANCE_HOLD_MS,
  };
}

function usageCondition(reading: UsageReading, facts: ClusterFacts): Condition | undefined {
  const { thresholds = DEFAULT_ALERT_THRESHOLDS } = facts;
  const { key, subject } = reading;
  const params = usageExcess(reading, thresholds, isOpen(facts, key));
  const common = {
    ...subject,
    key,
    severity: 'warning',
    holdMs: thresholds.durationMs,
    isContinuous: true,
  } as const;
  return params && { ...common, finding: { code: `usage.${subject.metric}`, params } };
}

function diskCondition(node: NodeFacts, facts: ClusterFacts): Condition | 'unknown' | undefined {
  const { diskOf, thresholds = DEFAULT_ALERT_THRESHOLDS } = facts;
  if (conditionOf(node, 'diskPressure') !== undefined) {
    return undefined;
  }
  const { diskBytes, diskFreeBytes, files, filesFree } = diskOf(node.id) ?? {};
  if (diskBytes === undefined || diskFreeBytes === undefined) {
    return 'unknown';
  }
  const name = nodeName(node);
  const common = {
    key: `disk:${node.id}`,
    kind: 'disk',
    name,
    holdMs: thresholds.durationMs,
  } as const;
  const isFull = (free: number, size: number): boolean =>
    size > 0 && exceeds((100 * (size - free)) / size, thresholds.diskPercent, isOpen(facts, common.key));
  const diskFinding = (code: string, free: string, size: string): Reason => ({
    code,
    params: { self: name, node: name, free, size },
  });
  const severityOf = (fraction: number): NotificationSeverity =>
    fraction < DISK_FREE_CRITICAL ? 'error' : 'warning';
  if (isFull(diskFreeBytes, diskBytes)) {
    const finding = diskFinding('cluster.disk', formatBytes(diskFreeBytes), formatBytes(diskBytes));
    return { ...common, severity: severityOf(diskFreeBytes / diskBytes), finding };
  }
  if (files !== undefined && filesFree !== undefined && isFull(filesFree, files)) {
    const finding = diskFinding('cluster.files', String(filesFree), String(files));
    return { ...common, severity: severityOf(filesFree / files), finding };
  }
  return undefined;
}
