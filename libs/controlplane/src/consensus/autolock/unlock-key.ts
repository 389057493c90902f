import { SwarmError, type RandomBytes } from '@skep/kernel';
import type { Cluster } from '@skep/model';
import type { WriteTx } from '@skep/store';

/** Docker Swarm's format: `SWMKEY-1-` and 32 bytes in base64 without padding. */
const PREFIX = 'SWMKEY-1-';
const KEY_BYTES = 32;
const PATTERN = /^SWMKEY-1-[A-Za-z0-9+/]{43}$/;

/** Generates an unlock key: the text form of the key that wraps the managers' data keys. */
export function newUnlockKey(randomBytes: RandomBytes): string {
  return formatUnlockKey(randomBytes(KEY_BYTES));
}

export function formatUnlockKey(key: Uint8Array): string {
  return PREFIX + Buffer.from(key).toString('base64').replace(/=+$/, '');
}

/** @throws SwarmError `invalid_argument` if the text is not an unlock key. */
export function parseUnlockKey(text: string): Uint8Array {
  const trimmed = text.trim();
  if (!PATTERN.test(trimmed)) {
    throw new SwarmError(
      'invalid_argument',
      `unlock key: invalid format; expected ${PREFIX} followed by 43 characters`,
    );
  }
  return new Uint8Array(Buffer.from(trimmed.slice(PREFIX.length), 'base64'));
}

/** Generates an unlock key when autolock is enabled, and removes it when autolock is disabled. */
export function syncUnlockKey(tx: WriteTx, cluster: Cluster, randomBytes: RandomBytes): Cluster {
  const { autoLockManagers } = cluster.spec;
  if (autoLockManagers === (cluster.unlockKey !== undefined)) {
    return cluster;
  }
  return tx.patch('cluster', cluster.id, {
    unlockKey: autoLockManagers ? newUnlockKey(randomBytes) : undefined,
  });
}

/** Replaces the unlock key. @throws SwarmError `failed_precondition` if autolock is disabled. */
export function replaceUnlockKey(tx: WriteTx, cluster: Cluster, randomBytes: RandomBytes): string {
  if (cluster.unlockKey === undefined) {
    throw new SwarmError(
      'failed_precondition',
      'autolock is disabled, so there is no unlock key to rotate; enable it with "swarm update --autolock=true"',
    );
  }
  const unlockKey = newUnlockKey(randomBytes);
  tx.patch('cluster', cluster.id, { unlockKey });
  return unlockKey;
}
