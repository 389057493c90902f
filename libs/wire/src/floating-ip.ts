import { z } from 'zod';

import { MemberState } from '@skep/model/floating-ip';

/** Makes a proxy node a member of the floating IP. The addresses are written to keepalived's configuration. */
export const WireFloatingIp = z.strictObject({
  address: z.ipv4(),
  /** Absent if a provider routes the address. */
  vrrp: z
    .strictObject({
      /** The address of this node. */
      source: z.ipv4(),
      /** The addresses of all members, by descending priority. */
      peers: z.array(z.ipv4()),
    })
    .optional(),
  /** The state that the leader has stored. The node reports its own for as long as it differs. */
  reportedState: MemberState.optional(),
});
export type WireFloatingIp = z.infer<typeof WireFloatingIp>;

export const FloatingIpReport = z.object({
  t: z.literal('floatingIp'),
  address: z.ipv4(),
  state: MemberState,
});
export const FloatingIpReportResponse = z.object({ t: z.literal('recorded') });
