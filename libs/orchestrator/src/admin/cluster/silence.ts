import { SwarmError } from '@skep/kernel';
import { SILENCES_MAX, activeSilences, type Silence } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { changedFromOf } from '../../core/commands/env.ts';
import { requireCluster } from '../../core/commands/resolve.ts';

/** Adds a silence, and drops those that have expired. @throws SwarmError `resource_exhausted`. */
export function createSilence(tx: WriteTx, silence: Silence): Silence {
  const active = activeSilences(requireCluster(tx).silences, silence.createdAtMs);
  if (active.length >= SILENCES_MAX) {
    throw new SwarmError(
      'resource_exhausted',
      `the limit of ${String(SILENCES_MAX)} active silences is reached; remove one first`,
    );
  }
  setSilences(tx, [...active, silence]);
  return silence;
}

/** Removes a silence by its ID or a unique prefix. @throws SwarmError `not_found`, `invalid_argument`. */
export function removeSilence(tx: WriteTx, ref: string): Silence {
  const active = activeSilences(requireCluster(tx).silences, tx.nowMs);
  const [silence, other] = active.filter(({ id }) => id.startsWith(ref));
  if (silence === undefined) {
    throw new SwarmError(
      'not_found',
      `silence ${ref} not found or expired; list silences with "swarm silence ls"`,
    );
  }
  if (other !== undefined) {
    throw new SwarmError('invalid_argument', `${ref} matches several silences; use a longer ID`);
  }
  setSilences(
    tx,
    active.filter((each) => each !== silence),
  );
  return silence;
}

function setSilences(tx: WriteTx, silences: Silence[]): void {
  const { silences: _previous, ...cluster } = requireCluster(tx);
  tx.update('cluster', {
    ...cluster,
    ...(silences.length === 0 ? {} : { silences }),
    changedFrom: changedFromOf(cluster),
  });
}
