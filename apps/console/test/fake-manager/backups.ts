import { recordBackup, setBackupPlan } from '@skep/orchestrator/features/backups/backup';

import type { World } from './world.ts';

const DAY_MS = 86_400_000;
const DESTINATION = '/mnt/backups';

/**
 * Creates a backup schedule and the records of a few nightly backups, without files. The records are dated so that no
 * backup is due, which keeps the manager from writing one to disk.
 */
export function seedBackups(world: World): void {
  const { nodeId } = world.cluster.first;
  world.cluster.commit((tx) => {
    setBackupPlan(
      tx,
      {
        place: { type: 'folder', path: DESTINATION },
        // With a fixed time of day, the backup would be overdue in some hours.
        timing: { type: 'daily', at: new Date(world.nowMs).toISOString().slice(11, 16), timeZone: 'UTC' },
        keep: { daily: 7, weekly: 4, monthly: 6 },
        passphrase: 'correct horse battery',
      },
      world,
    );
  });
  for (const nights of [3, 2, 1, 0]) {
    const endedAtMs = world.nowMs - nights * DAY_MS;
    world.cluster.commit((tx) => {
      const result = {
        name: nameAt(endedAtMs),
        place: DESTINATION,
        nodeId,
        endedAtMs,
        dueAtMs: world.nowMs + 2 * DAY_MS,
        rev: 4_711 - nights * 300,
        sizeBytes: 48_300 - nights * 900,
        checkedAtMs: endedAtMs,
        contents: { cluster: 1, node: 7, service: 8, stack: 2, secret: 3, config: 1, network: 3, user: 1 },
      };
      recordBackup(tx, result, world);
    });
  }
}

/** Records three failed backups caused by a full destination. */
export function seedFailedBackups(world: World): void {
  const error = `${DESTINATION} is full: no space left on device`;
  for (let attempt = 0; attempt < 3; attempt += 1) {
    world.cluster.commit((tx) => {
      const endedAtMs = world.nowMs;
      const result = {
        name: nameAt(endedAtMs),
        place: DESTINATION,
        nodeId: world.cluster.first.nodeId,
        endedAtMs,
        error,
      };
      recordBackup(tx, result, world);
    });
  }
}

function nameAt(atMs: number): string {
  return `skep-2hq5xk0v4m1n-${new Date(atMs).toISOString().replace(/[-:]|\.\d+/g, '')}.backup`;
}
