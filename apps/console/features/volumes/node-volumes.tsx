'use client';

import { isActive, usePlacements, useTransfers } from '../../api/use-volumes.ts';
import { RecoveryBanner } from './recovery-notice.tsx';
import { TransferList } from './transfer-list.tsx';

/** Shows a node's lost volumes, and its active or failed transfers. */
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
