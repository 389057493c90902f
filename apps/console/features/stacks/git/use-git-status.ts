'use client';

import type { ResponseOf } from '@skep/contract';

import { call } from '../../../api/call.ts';
import { usePolling, type PollingResult } from '../../../api/use-polling.ts';
import type { StackRow } from '../../../live/rows.ts';
import { useLastKnown } from '../../../ui/browser/use-last-known.ts';

/** Poll interval for the time of the manager's last sync. */
const POLL_INTERVAL_MS = 5_000;
const BUILDING_POLL_INTERVAL_MS = 1_000;

export type GitStatus = PollingResult<ResponseOf<'getStackGit'>>;

/** Polls the Git sync status of a stack. Without `stack`, it sends no request. */
export function useGitStatus(name: string, stack: StackRow | undefined): GitStatus {
  // Refetch when the stream reports a change. The stream does not carry the time of the last poll.
  const query = usePolling(
    stack === undefined ? undefined : `${name} ${JSON.stringify([stack.revision, stack.git])}`,
    (signal) => call('getStackGit', { params: { stack: name }, signal }),
    (data) => (data?.git?.runningSync === undefined ? POLL_INTERVAL_MS : BUILDING_POLL_INTERVAL_MS),
  );
  // A refetch must not unmount an open log or a sync that is being followed.
  return { ...query, data: useLastKnown(query.data, name) };
}
