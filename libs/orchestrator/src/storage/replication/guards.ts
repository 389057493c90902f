import type { Volume } from '@skep/model';
import { isPromotable } from '@skep/model/standby';
import type { ReadTx } from '@skep/store';

import { nodeTitle } from '../../core/tasks/node-name.ts';
import { precondition } from '../copies/transfer-plan.ts';
import type { VolumeIndex } from '../copies/volume-index.ts';
import { isPrimaryHealthy, setOf } from './sets.ts';

/**
 * Rejects a request that gives up a primary, and with it a standby that has a usable state.
 * @throws SwarmError `failed_precondition`.
 */
export function assertNoStandby(tx: ReadTx, copy: Volume): void {
  const standby = setOf(tx, copy)?.standbys.find(isPromotable);
  if (standby !== undefined) {
    throw precondition(
      `volume ${copy.name} has a standby on ${nodeTitle(tx, standby.nodeId)}, whose data would be deleted; ` +
        `run "swarm volume promote ${copy.name}" first`,
    );
  }
}

/**
 * Rejects the selection of a copy that its node is about to turn into a standby.
 * @throws SwarmError `failed_precondition`.
 */
export function assertNotStandby(
  index: VolumeIndex,
  { name, nodeId }: Pick<Volume, 'name' | 'nodeId'>,
): void {
  const isStandby = index.tx
    .list('volumeSet')
    .filter(
      ({ volumes, standbys }) => volumes.includes(name) && standbys.some((each) => each.nodeId === nodeId),
    )
    .some((set) => isPrimaryHealthy(index, set));
  if (isStandby) {
    const node = nodeTitle(index.tx, nodeId);
    throw precondition(
      `${node} is a standby of volume ${name}; to run its tasks there, run "swarm volume promote ${name} --to ${node}"`,
    );
  }
}
