// Deployments read the state of a service's revisions only through this file.
import { effectiveUpdateConfig, type Service } from '@skep/model';
import { failedSlots, type ServiceSummary } from '@skep/reasons';

/** Whether an earlier revision still stands in for the current one. */
export const hasFallback = ({ lastGood }: Service): boolean => lastGood !== undefined;

/** Whether the current revision has proved itself. No deployment is live without this. */
export function hasProvedItself(service: Service, summary: ServiceSummary, nowMs: number): boolean {
  const { lastGood, specVersion, updateStatus } = service;
  if (updateStatus?.state.endsWith('completed') === true && failedSlots(service) === 0) {
    return true;
  }
  // An old task that serves alongside a failing replacement does not count.
  const oldVersion =
    lastGood === undefined || lastGood.specVersion === specVersion ? -1 : lastGood.specVersion;
  return (
    summary.healthy >= summary.desired &&
    summary.slots.every(({ serving }) => serving === undefined || serving.specVersion > oldVersion) &&
    monitorEndMs(service, summary) <= nowMs
  );
}

/** Returns when the task that started last has run for the monitor period, or for `limitMs` if that is shorter. */
export function monitorEndMs({ spec }: Service, { slots }: ServiceSummary, limitMs = Infinity): number {
  const lastStartMs = slots.reduce(
    (last, { current }) =>
      Math.max(last, current?.status.state === 'running' ? (current.startedAtMs ?? 0) : 0),
    0,
  );
  const monitorMs = effectiveUpdateConfig(spec.update).monitorNs / 1e6;
  return lastStartMs === 0 ? 0 : lastStartMs + Math.min(monitorMs, limitMs);
}
