import { z } from 'zod';

import { ManagerAddress } from './session.ts';

/**
 * Sent on `/ca/join` (with a token) or `/ca/renew` (with a client certificate). The connection closes after the
 * response.
 */
export const CertificateRequest = z.strictObject({
  t: z.literal('certificateRequest'),
  /** `SWMTKN-1-<ca digest>-<secret>`; absent on renewal. */
  token: z.string().max(200).optional(),
  csrPem: z.string().max(16_384),
  availability: z.enum(['active', 'pause', 'drain']).optional(),
  hostname: z.string().max(255).optional(),
});

export const CertificateResponse = z.strictObject({
  t: z.literal('certificate'),
  nodeId: z.string(),
  role: z.enum(['worker', 'manager']),
  clusterId: z.string(),
  certificatePem: z.string(),
  caPem: z.string(),
  managers: z.array(ManagerAddress).max(64),
  expiresAtMs: z.int(),
});

/** Requests the cluster settings that a host must check before it joins. */
export const JoinInfoRequest = z.object({ t: z.literal('joinInfo'), token: z.string().max(200) });

export const JoinInfoResponse = z.object({ t: z.literal('joinInfo'), dataPathPort: z.int().optional() });

const RaftId = z.int().positive();
const MemberAddress = z.string().min(3).max(300);

/** Adds the calling manager to the Raft group. */
export const MemberJoinRequest = z.strictObject({ op: z.literal('join'), addr: MemberAddress });

/** Reports a new address of the calling member. */
export const MemberAddressRequest = z.strictObject({
  op: z.literal('address'),
  raftId: RaftId,
  addr: MemberAddress,
});

/** The caller's Raft ID, and the members of the group. */
export const MemberResponse = z.strictObject({
  raftId: RaftId,
  members: z.array(z.strictObject({ raftId: RaftId, nodeId: z.string(), addr: z.string() })),
});
