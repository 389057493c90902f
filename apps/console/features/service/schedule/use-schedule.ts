'use client';

import type { ResponseOf } from '@skep/contract';
import type { ServiceSummary } from '@skep/reasons';

import { call } from '../../../api/call.ts';
import { useQuery, type QueryResult } from '../../../api/use-request.ts';
import type { ServiceRow } from '../../../live/rows.ts';

export type ScheduleQuery = QueryResult<ResponseOf<'getSchedule'>>;

/** Loads a job's schedule with its next and past runs. It sends no request for a service without a schedule. */
export function useSchedule({ id, version, schedule }: ServiceRow, summary: ServiceSummary): ScheduleQuery {
  // A new task does not change the service.
  const key =
    schedule === undefined ? undefined : [version, ...summary.slots.map(({ current }) => current?.id)].join();
  return useQuery(key, (signal) => call('getSchedule', { params: { service: id }, signal }));
}
