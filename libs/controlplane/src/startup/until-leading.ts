import { sleep } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';

import type { ControlPlane } from '../api/control-plane-api.ts';

const FIRST_LEADER_TIMEOUT_MS = 30_000;

/** Waits until the only member of a group is its leader. @throws SwarmError `unavailable` after 30 s. */
export async function waitForLeadership(manager: Pick<ControlPlane, 'status'>): Promise<void> {
  const deadlineMs = performance.now() + FIRST_LEADER_TIMEOUT_MS;
  while (!manager.status().isLeader) {
    if (performance.now() > deadlineMs) {
      throw new SwarmError('unavailable', 'timed out waiting for the new cluster to elect a leader');
    }
    await sleep(10);
  }
}
