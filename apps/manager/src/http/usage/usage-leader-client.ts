import type { ControlPlane } from '@skep/controlplane';
import { decodeUsageChanges, type UsageLeaderClient } from '@skep/controlplane/usage-history';
import { encodeCbor } from '@skep/kernel';

import { CBOR_TYPE } from '../../request/body.ts';

/** The leader's endpoint for followers: GET fetches a page of the history, and POST backfills one. */
export const USAGE_CHANGES_PATH = '/internal/v1/usage-changes';

/** Returns a client that forwards its requests to the leader over the manager port. */
export function usageLeaderClient(controlPlane: Pick<ControlPlane, 'status' | 'forward'>): UsageLeaderClient {
  return {
    leader: () => {
      const { leader, term } = controlPlane.status();
      return leader && { nodeId: leader.nodeId, term };
    },
    fetch: async ({ sinceMs, after }) => {
      const query = new URLSearchParams({ since: String(sinceMs), after });
      const path = `${USAGE_CHANGES_PATH}?${query.toString()}`;
      const { status, body } = await controlPlane.forward({ method: 'GET', path, headers: {} });
      return status === 200 ? decodeUsageChanges(body) : undefined;
    },
    backfill: async (changes) => {
      const { status } = await controlPlane.forward({
        method: 'POST',
        path: USAGE_CHANGES_PATH,
        headers: { 'content-type': CBOR_TYPE },
        body: Buffer.from(encodeCbor(changes)),
      });
      return status === 204;
    },
  };
}
