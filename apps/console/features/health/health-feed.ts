'use client';

import { useEffect } from 'react';
import { useLocale, useTimeZone } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { isProblem, overallState, type HealthReport } from '../../live/health.ts';
import { useConnection } from '../../live/live.tsx';
import { isLost } from '../../live/stream-client.ts';
import { publishHealth, useHealth } from '../../live/use-health.ts';
import { setTabStatus } from '../../ui/browser/tab-status.ts';
import { useSession } from '../session/session.tsx';

type Findings = ResponseOf<'listFindings'>;

const INTERVAL_MS = 800;
/** A hidden tab shows only its title and icon. */
const HIDDEN_INTERVAL_MS = 30_000;
const TIMEOUT_MS = 5_000;
const FINDINGS_MAX = 2_000;

async function fetchFindings(
  signal: AbortSignal,
  last: Findings | undefined,
  timeZone: string,
): Promise<Findings> {
  const response = await call('listFindings', {
    // oxlint-disable-next-line skep/no-partial-list -- The response reports the truncation as `isPartial`.
    query: { limit: FINDINGS_MAX, timeZone, unless: last?.digest },
    signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]),
    // Like `swarm doctor`, the health of the cluster covers all of the user's projects.
    project: '',
  });
  return last !== undefined && response.digest === last.digest ? last : response;
}

function statusOf(data: Findings | undefined): HealthReport['status'] {
  if (data === undefined) {
    return 'loading';
  }
  if (data.isFrozen) {
    return 'frozen';
  }
  return data.isPartial ? 'partial' : 'current';
}

/**
 * Keeps the findings of the tab current. Only the leader has them, and the state stream comes from the local manager, so
 * they are polled. A response is empty while they are unchanged.
 */
export function HealthFeed(): null {
  const timeZone = useTimeZone() ?? 'UTC';
  const { data, error } = usePolling<Findings>(
    `${useLocale()} ${timeZone}`,
    (signal, last) => fetchFindings(signal, last, timeZone),
    INTERVAL_MS,
    HIDDEN_INTERVAL_MS,
  );
  const connection = useConnection();
  // While the session is expired, the request waits for the sign-in.
  const hasFailed = useSession().isSignInOpen || isLost(connection) || error !== undefined;
  const received = hasFailed ? 'failed' : statusOf(data);
  const status = connection.quorum ? received : 'frozen';
  useEffect(() => {
    publishHealth({ status, error, findings: data?.items ?? [], checks: data?.checks ?? [] });
  }, [status, data, error]);
  useEffect(() => () => publishHealth(undefined), []);

  const health = useHealth();
  const count = health.findings.filter(isProblem).length;
  const { family } = overallState(health);
  useEffect(() => {
    setTabStatus(family, count);
    return () => setTabStatus('ok', 0);
  }, [family, count]);
  return null;
}
