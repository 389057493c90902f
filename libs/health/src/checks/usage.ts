import { formatBytes } from '@skep/kernel';
import {
  conditionOf,
  shownDesiredState,
  type AlertThresholds,
  type Node,
  type Service,
  type Subject,
} from '@skep/model';
import { DEFAULT_ALERT_THRESHOLDS } from '@skep/model/defaults';
import { formatNames } from '@skep/reasons';

import type { CheckResult, ClusterState } from '../check.ts';
import { openAlert, type Finding } from '../finding.ts';
import { CLUSTER, nodeSubject, serviceSubject } from '../subjects.ts';

/** An open alert resolves only this many percentage points below its threshold. */
const HYSTERESIS_PERCENT = 5;
const DISK_ERROR_PERCENT = 97.5;

export type UsageMetric = 'cpu' | 'memory' | 'serviceCpu' | 'serviceMemory';

interface Share {
  readonly used: number;
  readonly total: number;
  readonly percent: number;
  readonly isInodes?: boolean;
}

/** The usage of one resource by a node, or by each task of a service. A missing sample is undefined. */
interface Reading {
  readonly subject: Subject;
  readonly metric: UsageMetric | 'disk';
  readonly shares: readonly (Share | undefined)[];
}

const readingKey = ({ metric, subject }: Reading): string => `${metric}:${subject.id}`;

export function checkUsage(state: ClusterState): CheckResult {
  const { tx, nodes, services, nodeOf } = state;
  const thresholds = tx.cluster()?.alertThresholds ?? DEFAULT_ALERT_THRESHOLDS;
  const readings = [
    ...nodes.flatMap((node) => nodeReadings(node, state)),
    ...services.flatMap(({ service }) => serviceReadings(service, state)),
  ].filter(({ metric }) => thresholds[`${metric}Percent`] > 0);
  const findings = readings.flatMap((reading) => excessFinding(reading, thresholds, state) ?? []);
  // With a missing sample, a low usage proves nothing.
  const incomplete = readings.filter(({ shares }) => shares.includes(undefined));
  const silent = incomplete
    .filter(({ metric, subject }) => metric === 'disk' && nodeOf(subject.id)?.status.state === 'ready')
    .map(({ subject }) => subject.name);
  if (silent.length > 0) {
    const reason = { code: 'usage.unknown', params: { nodes: formatNames(silent) } };
    findings.push({ subject: CLUSTER, severity: 'unknown', reason });
  }
  return { checked: nodes.length - silent.length, findings, unsettled: incomplete.map(readingKey) };
}

function shareOf(used: number | undefined, total = 0): Share | undefined {
  return used === undefined || total <= 0 ? undefined : { used, total, percent: (100 * used) / total };
}

function shareOfFree(free: number | undefined, total = 0): Share | undefined {
  return free === undefined ? undefined : shareOf(total - free, total);
}

function nodeReadings(node: Node, { usage }: ClusterState): Reading[] {
  const subject = nodeSubject(node);
  const { figures = {}, perSecond = {} } =
    (node.status.state === 'ready' ? usage.node(node.id) : undefined) ?? {};
  // Some filesystems have no limit of inodes.
  const inodes = shareOfFree(figures.filesFree, figures.files);
  const disk = [
    shareOfFree(figures.diskFreeBytes, figures.diskBytes),
    ...(inodes ? [{ ...inodes, isInodes: true }] : []),
  ];
  return [
    { subject, metric: 'disk', shares: conditionOf(node, 'diskPressure') === undefined ? disk : [] },
    { subject, metric: 'cpu', shares: [shareOf(perSecond.cpuSecondsTotal, figures.cpus)] },
    { subject, metric: 'memory', shares: [shareOfFree(figures.memoryFreeBytes, figures.memoryBytes)] },
  ];
}

function serviceReadings(service: Service, { tx, usage }: ClusterState): Reading[] {
  const { nanoCpus = 0, memoryBytes = 0 } = service.spec.task.resources?.limits ?? {};
  if (nanoCpus + memoryBytes === 0) {
    return [];
  }
  const subject = serviceSubject(service);
  const tasks = tx
    .tasksByService(service.id)
    .filter((task) => shownDesiredState(task) === 'running')
    .map(({ id, nodeId = '', spec }) => ({ sample: usage.task(nodeId, id), limits: spec.resources?.limits }));
  const cpu = (nanoCpus > 0 ? tasks : []).map(({ sample, limits }) =>
    shareOf(sample?.perSecond.cpuSecondsTotal, (limits?.nanoCpus ?? 0) / 1e9),
  );
  const memory = (memoryBytes > 0 ? tasks : []).map(({ sample, limits }) =>
    shareOf(sample?.figures.memoryBytes, limits?.memoryBytes),
  );
  return [
    { subject, metric: 'serviceCpu', shares: cpu },
    { subject, metric: 'serviceMemory', shares: memory },
  ];
}

function excessFinding(
  reading: Reading,
  thresholds: AlertThresholds,
  { tx }: ClusterState,
): Finding | undefined {
  const { subject, metric, shares } = reading;
  const key = readingKey(reading);
  const threshold = thresholds[`${metric}Percent`];
  const limit = openAlert(tx, key) === undefined ? threshold : threshold - HYSTERESIS_PERCENT;
  const [highest] = shares
    .filter((share): share is Share => share !== undefined && share.percent > limit)
    .sort((a, b) => b.percent - a.percent);
  if (highest === undefined) {
    return undefined;
  }
  const { used, total, percent, isInodes = false } = highest;
  const isCount = isInodes || metric === 'cpu' || metric === 'serviceCpu';
  const format = isCount ? (count: number) => String(Number(count.toFixed(2))) : formatBytes;
  const self = subject.name;
  const holdMs = thresholds.durationMs;
  if (metric === 'disk') {
    const params = { self, node: self, free: format(total - used), size: format(total) };
    const reason = { code: isInodes ? 'cluster.files' : 'cluster.disk', params };
    return {
      key,
      subject,
      severity: percent > DISK_ERROR_PERCENT ? 'error' : 'warning',
      reason,
      alert: { holdMs },
    };
  }
  const amounts = { used: format(used), total: format(total) };
  const params = { ...amounts, self, percent: String(Math.round(percent)), threshold: String(threshold) };
  const reason = { code: `usage.${metric}`, params };
  return { key, subject, severity: 'warning', reason, alert: { holdMs, isContinuous: true } };
}
