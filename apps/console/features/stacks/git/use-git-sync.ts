'use client';

import { useEffect, useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { StackGitDeployed } from '@skep/contract';

import { call } from '../../../api/call.ts';
import { useWaitForRevision } from '../../../live/live.tsx';
import { followSync, type SyncStatus } from './follow-sync.ts';

const POLL_INTERVAL_MS = 500;

interface GitSync {
  /** The last request's sync, if it has builds. It stays after a failure, for the log. */
  readonly status: (SyncStatus & { readonly stack: string }) | undefined;
  /** Waits for the request, for its builds, and until the live store has the deploy. */
  readonly follow: (response: Promise<StackGitDeployed>) => Promise<StackGitDeployed>;
}

/** Follows the sync requests of a stack while the component is mounted. The sync itself continues without it. */
export function useGitSync(stack: string): GitSync {
  const t = useTranslations('stackGit');
  const waitForRevision = useWaitForRevision();
  const [status, setStatus] = useState<GitSync['status']>();
  const mounted = useRef<AbortSignal>(undefined);
  useEffect(() => {
    const controller = new AbortController();
    mounted.current = controller.signal;
    return () => controller.abort();
  }, []);
  const follow = async (response: Promise<StackGitDeployed>) => {
    setStatus(undefined);
    const deployed = await followSync(response, {
      getSync: (sync) => call('getStackGitSync', { params: { stack, sync } }),
      pause: async () => {
        await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
        mounted.current?.throwIfAborted();
      },
      onProgress: (next) => setStatus({ ...next, stack }),
      lostMessage: t('syncLost'),
    });
    await waitForRevision(deployed.rev);
    // The caller must not navigate after the user has left.
    mounted.current?.throwIfAborted();
    return deployed;
  };
  return { status, follow };
}
