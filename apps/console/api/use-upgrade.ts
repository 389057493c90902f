'use client';

import type { UpgradeView } from '@skep/contract';

import { call } from './call.ts';
import { usePolling, type PollingResult } from './use-polling.ts';

const IDLE_INTERVAL_MS = 10_000;
const RUNNING_INTERVAL_MS = 1_500;

/** Polls the cluster's most recent upgrade, if any. */
export function useUpgrade(): PollingResult<{ readonly upgrade: UpgradeView | undefined }> {
  return usePolling(
    'upgrade',
    async (signal) => {
      const { item } = await call('getUpgrade', { signal });
      return { upgrade: item };
    },
    (data) => (data?.upgrade?.state === 'running' ? RUNNING_INTERVAL_MS : IDLE_INTERVAL_MS),
  );
}
