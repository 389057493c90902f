import type { z } from 'zod';

import {
  AttachmentsRequest,
  AttachmentsResponse,
  FindNetworkRequest,
  FindNetworkResponse,
} from '../attachments.ts';
import { FloatingIpReport, FloatingIpReportResponse } from '../floating-ip.ts';
import {
  FindImageRequest,
  FindImageResponse,
  ResolveImageRequest,
  ResolveImageResponse,
  SpareImagesRequest,
  SpareImagesResponse,
} from '../images.ts';
import {
  CertificateRequest,
  CertificateResponse,
  JoinInfoRequest,
  JoinInfoResponse,
  MemberAddressRequest,
  MemberJoinRequest,
  MemberResponse,
} from '../join.ts';
import { PullCredentialsRequest, PullCredentialsResponse } from '../pull-credentials.ts';
import { LeaderRequest, LeaderResponse } from '../session.ts';
import { SocketAuditRequest, SocketAuditResponse } from '../socket-audit.ts';
import {
  PackageReadRequest,
  PackageReadResponse,
  UpgradeReportRequest,
  UpgradeReportResponse,
} from '../upgrade.ts';
import { BoundVolumesRequest, BoundVolumesResponse } from '../volumes.ts';
import { RPC_ENDPOINTS, type RpcEndpoint } from './endpoints.ts';
import type { RetryPolicy } from './retry.ts';

/** A request with one response. */
export interface RpcCall<Request extends z.ZodObject = z.ZodObject, Response extends z.ZodType = z.ZodType> {
  readonly endpoint: RpcEndpoint;
  /** Has a literal in the endpoint's `tag` field. */
  readonly request: Request;
  readonly response: Response;
  /** Followers respond with `not_leader` and the leader's address, without running the handler. */
  readonly isLeaderOnly: boolean;
  /** Per attempt, including the handshake. */
  readonly timeoutMs: number;
  readonly retry: RetryPolicy;
  /** Replaces the message for a manager that did not respond. A timeout has no `reason`. */
  readonly describeFailure?: (addr: string, reason?: string) => string;
}

/** A connection with its own message loop. */
export interface RpcStream {
  readonly endpoint: RpcEndpoint;
  /** The query parameter that selects among the streams of one endpoint. The first stream is the default. */
  readonly kind?: string;
}

const NO_REDIRECT: RetryPolicy = { redirectsMax: 0 };
const FIND_LEADER: RetryPolicy = { redirectsMax: 5 };

type Defaulted = 'isLeaderOnly' | 'retry';

function call<Request extends z.ZodObject, Response extends z.ZodType>(
  entry: Omit<RpcCall<Request, Response>, Defaulted> & Partial<Pick<RpcCall, Defaulted>>,
): RpcCall<Request, Response> {
  return { isLeaderOnly: true, retry: FIND_LEADER, ...entry };
}

const CERTIFICATE = {
  request: CertificateRequest,
  response: CertificateResponse,
  timeoutMs: 10_000,
  retry: {
    ...FIND_LEADER,
    // Every manager would reject the same token or CA.
    isFinal: ({ code }) => ['permission_denied', 'unauthenticated', 'invalid_argument'].includes(code),
  },
  describeFailure: (addr, reason = 'timed out') =>
    `no response from a manager at ${addr} within 10 s: ${reason}`,
} satisfies Partial<RpcCall>;
const ATTACHMENTS = { endpoint: RPC_ENDPOINTS.attachments, timeoutMs: 10_000 };
const IMAGES = { endpoint: RPC_ENDPOINTS.images, timeoutMs: 15_000 } as const;
const UPGRADE = { endpoint: RPC_ENDPOINTS.upgrade, timeoutMs: 20_000 } as const;
const MEMBERSHIP = {
  endpoint: RPC_ENDPOINTS.membership,
  response: MemberResponse,
  timeoutMs: 10_000,
} as const;

/** Every call and stream on the manager port. See docs/internals/rpc.md. */
export const RPC_TABLE = {
  session: { endpoint: RPC_ENDPOINTS.session },
  forward: { endpoint: RPC_ENDPOINTS.followers, kind: 'forward' },
  relay: { endpoint: RPC_ENDPOINTS.followers, kind: 'stream' },

  /** The session's message loop responds to it. */
  findLeader: call({
    endpoint: RPC_ENDPOINTS.session,
    request: LeaderRequest,
    response: LeaderResponse,
    isLeaderOnly: false,
    timeoutMs: 4_000,
    retry: NO_REDIRECT,
  }),
  join: call({ ...CERTIFICATE, endpoint: RPC_ENDPOINTS.join }),
  joinInfo: call({
    ...CERTIFICATE,
    endpoint: RPC_ENDPOINTS.join,
    request: JoinInfoRequest,
    response: JoinInfoResponse,
  }),
  renewCertificate: call({ ...CERTIFICATE, endpoint: RPC_ENDPOINTS.renewal }),
  pullCredentials: call({
    endpoint: RPC_ENDPOINTS.credentials,
    request: PullCredentialsRequest,
    response: PullCredentialsResponse,
    // The leader may have to run a credential helper.
    timeoutMs: 25_000,
  }),
  setAttachments: call({ ...ATTACHMENTS, request: AttachmentsRequest, response: AttachmentsResponse }),
  findNetwork: call({
    ...ATTACHMENTS,
    request: FindNetworkRequest,
    response: FindNetworkResponse,
    isLeaderOnly: false,
  }),
  findImage: call({ ...IMAGES, request: FindImageRequest, response: FindImageResponse }),
  resolveImage: call({ ...IMAGES, request: ResolveImageRequest, response: ResolveImageResponse }),
  spareImages: call({ ...IMAGES, request: SpareImagesRequest, response: SpareImagesResponse }),
  boundVolumes: call({
    endpoint: RPC_ENDPOINTS.volumes,
    request: BoundVolumesRequest,
    response: BoundVolumesResponse,
    timeoutMs: 5_000,
  }),
  auditSocketRequests: call({
    endpoint: RPC_ENDPOINTS.audit,
    request: SocketAuditRequest,
    response: SocketAuditResponse,
    timeoutMs: 15_000,
  }),
  reportFloatingIp: call({
    endpoint: RPC_ENDPOINTS.floatingIp,
    request: FloatingIpReport,
    response: FloatingIpReportResponse,
    timeoutMs: 3_000,
  }),
  reportUpgrade: call({ ...UPGRADE, request: UpgradeReportRequest, response: UpgradeReportResponse }),
  /** Managers read from any manager. The handler restricts other nodes to the leader. */
  readPackage: call({
    ...UPGRADE,
    request: PackageReadRequest,
    response: PackageReadResponse,
    isLeaderOnly: false,
    retry: NO_REDIRECT,
  }),
  addMember: call({
    ...MEMBERSHIP,
    request: MemberJoinRequest,
    retry: {
      ...FIND_LEADER,
      isFinal: ({ temporary }) => !temporary,
      repeat: { attempts: 30, delayMs: 500 },
    },
  }),
  setMemberAddress: call({ ...MEMBERSHIP, request: MemberAddressRequest, retry: NO_REDIRECT }),
} satisfies Record<string, RpcCall | RpcStream>;

type Table = typeof RPC_TABLE;

export type RpcCallName = {
  [N in keyof Table]: Table[N] extends { request: unknown } ? N : never;
}[keyof Table];
export type RpcStreamName = Exclude<keyof Table, RpcCallName>;
/** The request without its tag, which the client adds. */
export type RpcRequest<N extends RpcCallName> = Omit<z.infer<Table[N]['request']>, RpcEndpoint['tag']>;
export type RpcResponse<N extends RpcCallName> = z.infer<Table[N]['response']>;
