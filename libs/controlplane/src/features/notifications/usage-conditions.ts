import { formatBytes } from '@skep/kernel';
import type { AlertThresholds, Task } from '@skep/model';
import { nodeName, stackOf, type NodeFacts, type ServiceFacts } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import type { UsageView } from '../../cluster/dispatcher/nodes/usage-cache.ts';

/** An open alert resolves only this many percentage points below its threshold. */
const HYSTERESIS_PERCENT = 5;

export type UsageMetric = 'cpu' | 'memory' | 'serviceCpu' | 'serviceMemory';

interface Usage {
  readonly used: number;
  readonly total: number;
}

/** The usage of one resource by a node, or by the task of a service that is closest to its limit. */
export interface UsageReading {
  readonly key: string;
  readonly subject: {
    readonly kind: 'node' | 'service';
    readonly name: string;
    readonly stack?: string | undefined;
    readonly metric: UsageMetric;
  };
  readonly usage: Usage | undefined;
  /** False if a sample is missing. A low usage then proves nothing. */
  readonly isComplete: boolean;
}

/** Whether an alert condition holds at this usage. */
export function exceeds(percent: number, threshold: number, isOpen: boolean): boolean {
  return percent > (isOpen ? threshold - HYSTERESIS_PERCENT : threshold);
}

/** Returns the readings of all nodes, and of the services that have limits. */
export function usageReadings(tx: ReadTx, view: UsageView): UsageReading[] {
  const services = tx
    .list('service')
    .filter(({ stopped, pendingDelete }) => stopped === undefined && pendingDelete !== true);
  return [
    ...tx.list('node').flatMap((node) => nodeReadings(node, view)),
    ...services.flatMap((service) => serviceReadings(tx, service, view)),
  ];
}

function usageOf(used: number | undefined, total: number | undefined): Usage | undefined {
  return used === undefined || total === undefined || total <= 0 ? undefined : { used, total };
}

function nodeReadings(node: NodeFacts, view: UsageView): UsageReading[] {
  const sample = node.status.state === 'ready' ? view.node(node.id) : undefined;
  const { cpus, memoryBytes, memoryFreeBytes } = sample?.figures ?? {};
  const usedBytes =
    memoryBytes === undefined || memoryFreeBytes === undefined ? undefined : memoryBytes - memoryFreeBytes;
  const reading = (metric: UsageMetric, usage: Usage | undefined): UsageReading => ({
    key: `${metric}:${node.id}`,
    subject: { kind: 'node', name: nodeName(node), metric },
    usage,
    isComplete: usage !== undefined,
  });
  return [
    reading('cpu', usageOf(sample?.perSecond.cpuSecondsTotal, cpus)),
    reading('memory', usageOf(usedBytes, memoryBytes)),
  ];
}

function serviceReadings(tx: ReadTx, { id, spec }: ServiceFacts, view: UsageView): UsageReading[] {
  const { nanoCpus = 0, memoryBytes = 0 } = spec.task.resources?.limits ?? {};
  const sampleOf = (task: Task) => view.task(task.nodeId ?? '', task.id);
  const limitsOf = (task: Task) => task.spec.resources?.limits ?? {};
  const reading = (metric: UsageMetric, measure: (task: Task) => Usage | undefined): UsageReading => {
    const samples = tx
      .tasksByService(id)
      .filter(({ desiredState }) => desiredState === 'running')
      .map(measure);
    const known = samples.filter((sample) => sample !== undefined);
    return {
      key: `${metric}:${id}`,
      subject: { kind: 'service', name: spec.name, stack: stackOf(spec.labels), metric },
      usage: known.sort((a, b) => b.used / b.total - a.used / a.total)[0],
      isComplete: known.length === samples.length,
    };
  };
  const cpu = (task: Task) =>
    usageOf(sampleOf(task)?.perSecond.cpuSecondsTotal, (limitsOf(task).nanoCpus ?? 0) / 1e9);
  const memory = (task: Task) => usageOf(sampleOf(task)?.figures.memoryBytes, limitsOf(task).memoryBytes);
  return [
    ...(nanoCpus > 0 ? [reading('serviceCpu', cpu)] : []),
    ...(memoryBytes > 0 ? [reading('serviceMemory', memory)] : []),
  ];
}

/** Returns the parameters of the alert's text if a reading exceeds its threshold. */
export function usageExcess(
  { subject: { name, metric }, usage }: UsageReading,
  thresholds: AlertThresholds,
  isOpen: boolean,
): Readonly<Record<string, string>> | undefined {
  const threshold = thresholds[`${metric}Percent`];
  if (usage === undefined || !exceeds((100 * usage.used) / usage.total, threshold, isOpen)) {
    return undefined;
  }
  const format =
    metric === 'cpu' || metric === 'serviceCpu'
      ? (cpus: number) => String(Number(cpus.toFixed(2)))
      : formatBytes;
  return {
    self: name,
    percent: String(Math.round((100 * usage.used) / usage.total)),
    threshold: String(threshold),
    used: format(usage.used),
    total: format(usage.total),
  };
}
