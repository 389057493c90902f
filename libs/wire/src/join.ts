import { parseIp } from '@skep/kernel';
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

/** How long each side of a join waits for a test connection to the other. */
export const ADDRESS_CHECK_TIMEOUT_MS = 4000;

/** Requests the cluster settings that a host must check before it joins. */
export const JoinInfoRequest = z.object({
  t: z.literal('joinInfo'),
  token: z.string().max(200),
  /** The request fails if an overlay network contains this address. */
  dataPathAddr: z.string().max(64).optional(),
  /** Requests a connection to each address. The host responds to it with the nonce. */
  check: z
    .object({
      addresses: z.array(z.string().refine((text) => parseIp(text) !== undefined)).max(2),
      port: z.int().min(1).max(65_535),
      nonce: z.string().min(16).max(64),
    })
    .optional(),
});

export const JoinInfoResponse = z.object({
  t: z.literal('joinInfo'),
  dataPathPort: z.int().optional(),
  cluster: z
    .object({
      role: z.enum(['worker', 'manager']),
      /** The source address of the request. */
      observedAddr: z.string(),
      leaderAddr: z.string().optional(),
      managerAddrs: z.array(z.string()).max(64),
      isEncrypted: z.boolean(),
      isStrict: z.boolean(),
      /** A node has a public address, so that every node needs WireGuard to reach it. */
      hasEncryptedLinks: z.boolean().optional(),
      /** Names some of the nodes that cannot encrypt, each with the cause. */
      encryptionProblems: z.string().optional(),
    })
    .optional(),
  /** The addresses that have passed `check`, in its order. */
  reachable: z.array(z.string()).optional(),
});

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
