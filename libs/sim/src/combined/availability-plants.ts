import type { FailoverOverrides } from '@skep/model';
import type { WriteTx } from '@skep/store';

import type { Plant } from '../core/plants.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';

/** Planted bugs: the leader acts on other settings than the checkers expect. */
export const PLANTED_SETTINGS: Readonly<Partial<Record<Plant, FailoverOverrides>>> = {
  preferReplacement: { adoptionWindowMs: 0 },
  ignorePeers: { disconnectTimeoutMs: 0 },
  skipHold: { holdTimeoutMs: 0 },
  replaceSingleWriter: { networkVolumes: true },
};

/** Planted bug: the tasks of a node that is down are stopped for good. */
export function plantedLoopTx(plant: Plant | undefined, tx: WriteTx): WriteTx {
  const patch: WriteTx['patch'] = (kind, id, fields, options) =>
    tx.patch(kind, id, 'lostAtMs' in fields ? { ...fields, lostAtMs: undefined } : fields, options);
  return plant === 'stopLostTasks' ? withOverrides(tx, { patch }) : tx;
}
