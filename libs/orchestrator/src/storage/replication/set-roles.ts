// The roles that the nodes of each set should get now.
import type { Standby, VolumeSet } from '@skep/model';
import { isRetiredSet } from '@skep/model/standby';
import { ownershipOf, projectOf, type ReadTx } from '@skep/store';

import { VolumeIndex } from '../copies/volume-index.ts';
import { activeStandbys, copiesOfSet, isMember, isPrimaryHealthy, transferOfSet } from './sets.ts';

export type PlannedRole =
  | {
      readonly type: 'primary';
      readonly term: number;
      readonly standbyIds: string[];
      readonly sizeBytes?: number;
    }
  /** Without a primary, the node only undoes a promotion that did not complete. */
  | { readonly type: 'standby'; readonly primaryId?: string; readonly project: string }
  | { readonly type: 'none'; readonly project: string };

export interface RoleAssignment {
  readonly setId: string;
  readonly revision: number;
  readonly nodeId: string;
  readonly role: PlannedRole;
}

/** A node that is not listed keeps the role that it has. */
export function dueRoles(tx: ReadTx): RoleAssignment[] {
  const index = new VolumeIndex(tx);
  return tx.list('volumeSet').flatMap((set) => {
    const { id: setId, revision, term, primaryId = '', sizeBytes } = set;
    const transfer = transferOfSet(index, set);
    if (transfer?.phase === 'switching' || transfer?.set?.kind === 'failover') {
      return [];
    }
    const isHealthy = isPrimaryHealthy(index, set);
    const standbyIds = activeStandbys(set).map(({ nodeId }) => nodeId);
    const role = {
      type: 'primary',
      term,
      standbyIds,
      ...(sizeBytes !== undefined && { sizeBytes }),
    } as const;
    return [
      ...(isHealthy ? [{ setId, revision, nodeId: primaryId, role }] : []),
      ...set.standbys.flatMap((standby) => {
        const standbyRole = roleOf(tx, set, standby, isHealthy);
        return standbyRole === undefined
          ? []
          : { setId, revision, nodeId: standby.nodeId, role: standbyRole };
      }),
    ];
  });
}

/** A former primary keeps its volumes until the new one is healthy, because a user may have to return to them. */
function roleOf(tx: ReadTx, set: VolumeSet, standby: Standby, isHealthy: boolean): PlannedRole | undefined {
  const members = copiesOfSet(tx, set, standby.nodeId).filter((copy) => isMember(set, copy));
  if (members.some(({ stale, pendingMark }) => stale === undefined || pendingMark !== undefined)) {
    return undefined;
  }
  const [copy] = [...copiesOfSet(tx, set), ...members];
  const project = projectOf(tx, (copy && ownershipOf(tx, 'volume', copy)?.name) ?? '');
  if (standby.state === 'removing') {
    return isHealthy || isRetiredSet(set) ? { type: 'none', project } : undefined;
  }
  if (isHealthy) {
    return { type: 'standby', primaryId: set.primaryId ?? '', project };
  }
  const isHalfPromoted = members.length > 0 && members.every(({ stale }) => stale?.reason === 'incomplete');
  return isHalfPromoted ? { type: 'standby', project } : undefined;
}
