import { setTimeout as delay } from 'node:timers/promises';

import { LINEARIZABLE, type Client, type UpgradeView } from '@skep/contract';
import { ERROR_MAPPINGS, SwarmError, isSwarmError } from '@skep/kernel';

import type { ProgressLine } from '../../terminal/progress-line.ts';
import {
  describeStart,
  describeCompletion,
  newlyDone,
  describeProgress,
  describeFailure,
} from './describe.ts';

/** Tolerated outage, since the upgrade also restarts this host's swarmd and manager. A longer step timeout extends it. */
const OUTAGE_MS = 180_000;

export interface FollowOptions {
  readonly line: Pick<ProgressLine, 'show' | 'end' | 'clear'>;
  readonly pollMs?: number;
  readonly nowMs?: () => number;
}

/**
 * Shows the progress of an upgrade until it ends. The upgrade continues if the command exits.
 * @throws SwarmError `failed_precondition` with the reason and next steps if it stops, `cancelled` if it is cancelled.
 */
export async function followUpgrade(
  client: Client,
  { line, pollMs = 1_000, nowMs = Date.now }: FollowOptions,
): Promise<void> {
  const done = new Set<string>();
  let lastResponseMs = performance.now();
  let outageMs = OUTAGE_MS;
  let isStartPrinted = false;
  for (;;) {
    const upgrade = await pollUpgrade(client, performance.now() - lastResponseMs < outageMs);
    if (upgrade === 'gone') {
      line.end('The cluster no longer has a record of the upgrade. Check the versions with "swarm node ls".');
      return;
    }
    if (upgrade !== undefined) {
      lastResponseMs = performance.now();
      outageMs = Math.max(OUTAGE_MS, upgrade.timeoutMs);
      if (!isStartPrinted && upgrade.state === 'running') {
        isStartPrinted = true;
        line.end(describeStart(upgrade));
      }
      newlyDone(done, upgrade).forEach((text) => {
        line.end(text);
      });
      upgrade.nodes.filter(({ step }) => step === 'done').forEach(({ nodeId }) => done.add(nodeId));
      if (reportIfEnded(upgrade, line)) {
        return;
      }
      line.show(describeProgress(upgrade, nowMs()));
    }
    await delay(pollMs);
  }
}

function reportIfEnded(upgrade: UpgradeView, line: FollowOptions['line']): boolean {
  switch (upgrade.state) {
    case 'running':
      return false;
    case 'done':
      line.end(describeCompletion(upgrade));
      return true;
    case 'paused':
      line.clear();
      throw new SwarmError('failed_precondition', describeFailure(upgrade));
    case 'cancelled':
      line.clear();
      throw new SwarmError('cancelled', 'the upgrade was cancelled; nodes keep their current versions');
  }
}

/**
 * Returns undefined while the manager is unreachable, and `gone` if the cluster has no upgrade.
 */
async function pollUpgrade(client: Client, canRetry: boolean): Promise<UpgradeView | 'gone' | undefined> {
  try {
    // The upgrade restarts this manager too. Until it has caught up with the leader, its own state can lack the upgrade.
    const { item } = await client.call('getUpgrade', { headers: LINEARIZABLE });
    return item ?? 'gone';
  } catch (error) {
    if (!isSwarmError(error) || !ERROR_MAPPINGS[error.code].isRetryable) {
      throw error;
    }
    if (canRetry) {
      return undefined;
    }
    const hint =
      'The upgrade continues while the cluster has a leader; check it with "swarm upgrade status".';
    throw new SwarmError(error.code, `${error.message}\n${hint}`, { cause: error });
  }
}
