import type { ServiceView } from '@skep/contract';
import { isJobMode } from '@skep/model/service-revisions';

import { activeStageOf } from '@skep/model/staged-update';
import { formatSchedule } from '../../terminal/schedule-text.ts';
import { formatStage } from '../../terminal/stage-text.ts';

/**
 * Formats the healthy and desired slots of a service or stack, as the console shows them. It counts running tasks instead
 * if the response has no slots or no task is desired, because scripts wait for 0/0 until the last task has stopped.
 */
export function formatCounts({ tasks, slots }: Pick<ServiceView, 'tasks' | 'slots'>): string {
  return slots === undefined || slots.desired === 0
    ? `${String(tasks.running)}/${String(tasks.desired)}`
    : `${String(slots.healthy)}/${String(slots.desired)}`;
}

/** Formats the REPLICAS column. A job has Docker's format, with the console's counts in parentheses. */
export function formatReplicas(service: ServiceView, nowMs: number): string {
  const { spec, tasks, slots, schedule, stopped, sleeping } = service;
  const { mode } = spec;
  if ((stopped ?? sleeping) !== undefined) {
    return `${formatCounts(service)} (${stopped === undefined ? 'sleeping' : 'stopped'})`;
  }
  const stage = service.stagedUpdate && activeStageOf(service);
  if (stage !== undefined) {
    return `${formatCounts(service)} (${formatStage(stage)})`;
  }
  if (schedule !== undefined) {
    return `${formatCounts(service)} (${formatSchedule(schedule, nowMs)})`;
  }
  if (!isJobMode(mode)) {
    return (
      formatCounts(service) + (tasks.completed === undefined ? '' : ` (${String(tasks.completed)} completed)`)
    );
  }
  const total = mode.type === 'replicated-job' ? `/${String(mode.totalCompletions)}` : '';
  return `${formatCounts({ tasks })} (${String(slots?.healthy ?? tasks.completed ?? 0)}${total} completed)`;
}
