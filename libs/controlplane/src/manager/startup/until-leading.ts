import { pollUntil } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';

import type { ControlPlane } from '../api/control-plane-api.ts';

const FIRST_LEADER_TIMEOUT_MS = 30_000;

/** Waits until the only member of a group is its leader. @throws SwarmError `unavailable` after 30 s. */
export async function waitForLeadership(manager: Pick<ControlPlane, 'status'>): Promise<void> {
  const isLeader = (): boolean => manager.status().isLeader;
  if (!(await pollUntil(isLeader, { timeoutMs: FIRST_LEADER_TIMEOUT_MS, intervalMs: 10 }))) {
    throw new SwarmError('unavailable', 'timed out waiting for the new cluster to elect a leader');
  }
}
