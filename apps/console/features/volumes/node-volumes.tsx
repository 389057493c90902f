'use client';

import { isActive, usePlacements, useTransfers } from '../../api/use-volumes.ts';
import { RecoveryBanner } from './recovery-notice.tsx';
import { TransferList } from './transfer-list.tsx';

/** The lost volumes of a node, and the transfers from or to it that are active or have failed. */
export function NodeVolumes({ nodeId }: { readonly nodeId: string }) {
  const placements = usePlacements({ node: nodeId });
  const transfers = useTransfers(placements.reload);
  return (
    <>
      <RecoveryBanner placements={placements.data} nodeId={nodeId} />
      <TransferList
        // Without a leader the request fails, and the page reports that already.
        transfers={{ ...transfers, error: undefined }}
        filter={(each) =>
          (isActive(each) || each.phase === 'failed') && [each.from?.nodeId, each.to.nodeId].includes(nodeId)
        }
      />
    </>
  );
}
