'use client';

import type { UpgradeView } from '@skep/contract';

import { call } from './call.ts';
import { usePolled, type Polled } from './use-polled.ts';

const PACE_MS = 10_000;
const RUNNING_PACE_MS = 1_500;

/** Polls the cluster's most recent upgrade, if any. */
export function useUpgrade(): Polled<{ readonly upgrade: UpgradeView | undefined }> {
  return usePolled(
    'upgrade',
    async (signal) => {
      const { item } = await call('getUpgrade', { signal });
      return { upgrade: item };
    },
    (answer) => (answer?.upgrade?.state === 'running' ? RUNNING_PACE_MS : PACE_MS),
  );
}
