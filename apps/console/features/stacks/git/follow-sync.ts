import type { ResponseOf, StackGitDeployed } from '@skep/contract';

import { ApiError } from '../../../api/http.ts';

export type SyncStatus = ResponseOf<'getStackGitSync'>;

export interface SyncPorts {
  readonly getSync: (id: string) => Promise<SyncStatus>;
  /** Waits until the next poll. It rejects to stop the polling. */
  readonly pause: () => Promise<void>;
  readonly onProgress: (status: SyncStatus) => void;
  /** The error message for a sync that the leader does not know. */
  readonly lostMessage: string;
}

/** A sync continues during these errors, so its client keeps polling. */
const TRANSIENT_CODES = new Set(['unreachable', 'unavailable', 'not_leader', 'deadline_exceeded']);

function syncIdOf(error: unknown): string | undefined {
  const details = error instanceof ApiError ? error.problem['details'] : undefined;
  const id = typeof details === 'object' && details !== null && 'syncId' in details && details.syncId;
  return typeof id === 'string' ? id : undefined;
}

/** The console replaces the message of codes such as `unavailable`, which would hide the reason of the failure. */
const failure = (detail: string): ApiError =>
  new ApiError({ title: 'Sync failed', status: 412, code: 'failed_precondition', detail });

/** Returns the result of a sync request. If the sync builds images, this polls it until it has deployed or failed. */
export async function followSync(
  response: Promise<StackGitDeployed>,
  { getSync, pause, onProgress, lostMessage }: SyncPorts,
): Promise<StackGitDeployed> {
  let id: string | undefined;
  try {
    return await response;
  } catch (error: unknown) {
    id = syncIdOf(error);
    if (id === undefined) {
      throw error;
    }
  }
  for (;;) {
    const status = await getSync(id).catch((error: unknown) => {
      const code = error instanceof ApiError ? error.problem.code : '';
      if (!TRANSIENT_CODES.has(code)) {
        throw code === 'not_found' ? failure(lostMessage) : error;
      }
      return undefined;
    });
    if (status !== undefined) {
      onProgress(status);
    }
    if (status?.error !== undefined) {
      throw failure(status.error.message);
    }
    if (status?.result !== undefined) {
      return status.result;
    }
    await pause();
  }
}
