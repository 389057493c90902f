'use client';

import { useEffect, useState } from 'react';

import type { BackupJobView, BodyOf } from '@skep/contract';

import { call } from './call.ts';
import { ApiError } from './http.ts';
import { usePolling } from './use-polling.ts';
import { useMutation } from './use-request.ts';

const INTERVAL_MS = 500;

export interface BackupJob {
  /** The most recently started job. */
  readonly job: BackupJobView | undefined;
  readonly isBusy: boolean;
  /** The type of the job while it is queued or running. */
  readonly activeType: BackupJobView['type'] | undefined;
  /** Why the job did not start, or why its progress is unavailable. */
  readonly error: unknown;
  /** The job was lost in a leader change. */
  readonly isLost: boolean;
  readonly start: (body: BodyOf<'startBackupJob'>) => void;
}

/** Starts a backup job and polls it until it ends. `onEnd` must be stable. */
export function useBackupJob(onEnd: () => void): BackupJob {
  const [job, setJob] = useState<BackupJobView>();
  const [isLost, setLost] = useState(false);
  const starting = useMutation(async (body: BodyOf<'startBackupJob'>) => {
    setJob(undefined);
    setLost(false);
    setJob((await call('startBackupJob', { body })).item);
  });
  const activeId = job?.state === 'queued' || job?.state === 'running' ? job.id : undefined;
  const polled = usePolling(
    activeId,
    async (signal) => {
      try {
        setJob((await call('getBackupJob', { params: { job: activeId ?? '' }, signal })).item);
      } catch (error: unknown) {
        if (!(error instanceof ApiError && error.problem.code === 'not_found')) {
          throw error;
        }
        setJob(undefined);
        setLost(true);
      }
    },
    INTERVAL_MS,
  );
  const hasEnded = isLost || (job !== undefined && activeId === undefined);
  useEffect(() => {
    if (hasEnded) {
      onEnd();
    }
  }, [hasEnded, onEnd]);
  return {
    job,
    isBusy: starting.isBusy || activeId !== undefined,
    activeType: activeId === undefined ? undefined : job?.type,
    error: starting.error ?? polled.error,
    isLost,
    start: (body) => void starting.run(body),
  };
}
