// Deployments read the state of a service's revisions only through this file.
import { revisionOf, type Service } from '@skep/model';
import { effectiveUpdateConfig } from '@skep/model/defaults';
import { failedSlots, type ServiceSummary } from '@skep/reasons';

/** Whether an earlier revision is still the fallback for the current one. */
export const hasFallback = ({ lastGood }: Service): boolean => lastGood !== undefined;

/** Whether the current revision has proved itself. No deployment is live without this. */
export function hasProvedItself(service: Service, summary: ServiceSummary, nowMs: number): boolean {
  if (revisionOf(service).state !== 'good' && summary.desired > 0) {
    return false;
  }
  const isRolledOut =
    service.updateStatus?.state.endsWith('completed') === true && failedSlots(service) === 0;
  return isRolledOut || (summary.healthy >= summary.desired && monitorEndMs(service, summary) <= nowMs);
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
