import { runSync } from '@skep/io/process';
import { SwarmError, errorMessage, unwrap } from '@skep/kernel';
import type { IdMap } from '@skep/oci';

import {
  DEFAULT_REMAP_USER,
  nextFreeRange,
  resolveIdMap,
  type AccountFiles,
} from '../../engine/state/subordinate-ids.ts';
import { readFileOrEmpty } from '../../process/optional-files.ts';
import { ensureServiceUser } from '../../process/service-user.ts';

/**
 * Returns the ID map for `--userns-remap`. For `default`, creates the user and its subordinate IDs if needed, as Docker
 * does.
 * @throws SwarmError `invalid_argument` with the flag, the reason and a hint.
 */
export function readUserRemapping(flag: string): IdMap {
  if (flag === 'default') {
    ensureDefaultUser();
  }
  return unwrap(resolveIdMap(flag, readAccountFiles()));
}

function readAccountFiles(): AccountFiles {
  return {
    passwd: readFileOrEmpty('/etc/passwd'),
    group: readFileOrEmpty('/etc/group'),
    subuid: readFileOrEmpty('/etc/subuid'),
    subgid: readFileOrEmpty('/etc/subgid'),
  };
}

/** Creates the default user and allocates a free subordinate ID range. usermod(8) locks the files. */
function ensureDefaultUser(): void {
  ensureServiceUser(DEFAULT_REMAP_USER, 'for --userns-remap default');
  const files = readAccountFiles();
  const { first, last } = nextFreeRange(files);
  const range = `${String(first)}-${String(last)}`;
  const has = (file: string): boolean =>
    file.split('\n').some((line) => line.startsWith(`${DEFAULT_REMAP_USER}:`));
  const flags = [
    ...(has(files.subuid) ? [] : ['--add-subuids', range]),
    ...(has(files.subgid) ? [] : ['--add-subgids', range]),
  ];
  if (flags.length === 0) {
    return;
  }
  const { error } = runSync('usermod', [...flags, DEFAULT_REMAP_USER]);
  if (error !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `--userns-remap "default": failed to allocate subordinate IDs for ${DEFAULT_REMAP_USER} (${errorMessage(error)}): ` +
        `add the line ${DEFAULT_REMAP_USER}:${String(first)}:${String(last - first + 1)} to /etc/subuid and /etc/subgid`,
      { cause: error },
    );
  }
}
