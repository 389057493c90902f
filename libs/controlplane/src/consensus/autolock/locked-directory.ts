import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { isSwarmError } from '@skep/kernel';

import { DataKeys } from '../wal/data-key.ts';
import { parseUnlockKey } from './unlock-key.ts';

/** Whether the manager state in `raftDir` can only be read with an unlock key. */
export function isLocked(raftDir: string): boolean {
  if (!existsSync(join(raftDir, 'data-key.json'))) {
    return false;
  }
  try {
    DataKeys.openOrCreate(raftDir, undefined);
    return false;
  } catch (error) {
    if (isSwarmError(error) && error.details['isLocked'] === true) {
      return true;
    }
    throw error;
  }
}

/**
 * Returns the key encryption key of an unlock key, after verifying that it opens the state in `raftDir`.
 * @throws SwarmError `invalid_argument` if it is malformed, `failed_precondition` if it is incorrect.
 */
export function unlockDirectory(raftDir: string, unlockKey: string): Uint8Array {
  const key = parseUnlockKey(unlockKey);
  DataKeys.openOrCreate(raftDir, key);
  return key;
}
