import { globSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { must } from './command.ts';

const HOST_SCRIPT = join(import.meta.dirname, '../../packaging/scripts/host.sh');

/**
 * Prepares stopped hosts for the deletion of their data roots, as the purge of the package does: data directories get
 * their files back from their volume sets, and nothing stays mounted or immutable. `dataRoots` is a glob pattern.
 */
export async function dissolveVolumeSets(dataRoots: string): Promise<void> {
  for (const sets of globSync(join(dataRoots, 'volumes/.sets'))) {
    const script = '. "$0"; dissolve_volume_sets "$1"';
    await must(['sh', '-euc', script, HOST_SCRIPT, dirname(sets)], { timeoutMs: 600_000 });
  }
}
