import { isVersionAtLeast } from '@skep/io/program-version';
import { SwarmError } from '@skep/kernel';

import { runChild } from './child.ts';

const OLDEST = '1.0.2';
/** The oldest tested version that accepts `numgen` in the key of a named map. 1.0.2 rejects it. */
const NUMBERED_MAPS_SINCE = '1.0.6';

/** Whether the kernel has the bridge family of nftables. The check changes nothing. */
export async function hasBridgeFilter(): Promise<boolean> {
  const input = 'table bridge skep_check { chain check { type filter hook prerouting priority filter; }; }\n';
  return (await runChild({ command: 'nft', args: ['--check', '-f', '-'], input })).exitCode === 0;
}

/**
 * Checks the version of nft and returns whether it has numbered maps. An unknown version gets the rules that all accept.
 * @throws SwarmError `failed_precondition` when nft is too old.
 */
export async function checkNftVersion(versionOutput?: string): Promise<boolean> {
  const output = versionOutput ?? (await runChild({ command: 'nft', args: ['--version'] })).stdout;
  const found = /\d+\.\d+(\.\d+)?/.exec(output)?.[0];
  if (found === undefined) {
    return false;
  }
  if (isVersionAtLeast(found, OLDEST) === false) {
    throw new SwarmError(
      'failed_precondition',
      `nft ${found} is too old for container networks: install nftables ${OLDEST} or later`,
    );
  }
  return isVersionAtLeast(found, NUMBERED_MAPS_SINCE) === true;
}
