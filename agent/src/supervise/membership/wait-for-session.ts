import { setTimeout as delay } from 'node:timers/promises';

import { SwarmError } from '@skep/kernel';

/** Docker's timeout for a join, which continues in the background afterwards. */
const JOIN_TIMEOUT_MS = 20_000;

/** @throws SwarmError `deadline_exceeded` with Docker's message if the node has no session in time. */
export async function waitForSession(isConnected: () => boolean): Promise<void> {
  const deadlineMs = performance.now() + JOIN_TIMEOUT_MS;
  while (!isConnected()) {
    if (performance.now() > deadlineMs) {
      throw new SwarmError(
        'deadline_exceeded',
        'Timeout was reached before node joined. The attempt to join the swarm will continue in the background. ' +
          'Use the "docker info" command to see the current swarm status of your node.',
      );
    }
    await delay(10);
  }
}
