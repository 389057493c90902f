import { z } from 'zod';

import { JobRun, ScheduleSettings, ScheduleState } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Ref, queryInt } from '../schemas/query.ts';

const ServiceParams = z.strictObject({ service: Ref });

const ScheduleView = z.strictObject({
  ...ScheduleSettings.shape,
  suspended: ScheduleState.shape.suspended,
  /** The next scheduled times. Empty while the schedule is suspended or manual. */
  nextTicksMs: z.array(z.int()),
  /** The history, newest first. */
  runs: z.array(JobRun),
});

const ScheduleChanged = z.object({ rev: z.int(), item: ScheduleView });

export const scheduleEndpoints = {
  getSchedule: endpoint({
    method: 'GET',
    path: '/services/:service/schedule',
    tag: 'services',
    summary: 'Get the schedule of a job, with its next scheduled times and its history of runs',
    access: 'service.read',
    scope: 'project',
    params: ServiceParams,
    response: ScheduleView,
  }),
  runSchedule: endpoint({
    method: 'POST',
    path: '/services/:service/schedule/run',
    tag: 'services',
    summary: 'Start a run of a scheduled job now. It is the first run in the response',
    access: 'service.operate',
    scope: 'project',
    params: ServiceParams,
    response: ScheduleChanged,
  }),
  cancelSchedule: endpoint({
    method: 'POST',
    path: '/services/:service/schedule/cancel',
    tag: 'services',
    summary: 'Cancel one run of a scheduled job, or all runs in progress. The schedule continues',
    access: 'service.operate',
    scope: 'project',
    params: ServiceParams,
    query: z.strictObject({ run: queryInt(0, Number.MAX_SAFE_INTEGER).optional() }),
    response: ScheduleChanged,
  }),
  suspendSchedule: endpoint({
    method: 'POST',
    path: '/services/:service/schedule/suspend',
    tag: 'services',
    summary: 'Suspend the schedule of a job. A run that is in progress continues',
    access: 'service.operate',
    scope: 'project',
    params: ServiceParams,
    response: ScheduleChanged,
  }),
  resumeSchedule: endpoint({
    method: 'POST',
    path: '/services/:service/schedule/resume',
    tag: 'services',
    summary: 'Resume the schedule of a job at its next scheduled time',
    access: 'service.operate',
    scope: 'project',
    params: ServiceParams,
    response: ScheduleChanged,
  }),
};
