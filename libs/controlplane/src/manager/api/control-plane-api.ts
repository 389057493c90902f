import type { ControllerFailure, AuditHead, HistoryEntry } from '@skep/model';
import type { SetReports } from '@skep/orchestrator';

import type {
  ForwardedRequest,
  ForwardedResponse,
  ForwardedRequestHandler,
} from '../../cluster/broker/channel-messages.ts';
import type { NodeVolumes } from '../../cluster/broker/node-volumes.ts';
import type { StreamChannel, StreamRequest } from '../../cluster/broker/stream-api.ts';
import type { CredentialService } from '../../cluster/credentials/credential-service.ts';
import type { ReadsProxies } from '../../cluster/dispatcher/nodes/proxy-feed.ts';
import type { ReadsUsage } from '../../cluster/dispatcher/nodes/usage-cache.ts';
import type { ImageResolver } from '../../cluster/images/image-resolver.ts';
import type { ControlPlaneStatus } from '../../cluster/membership/manager-list.ts';
import type { PackageStore } from '../../cluster/upgrades/package-store.ts';
import type { DutyRole, LeaderDuty } from '../../consensus/leadership/leadership.ts';
import type {
  ChangesState,
  UpdateContext,
  UpdateResult,
  WatchesState,
} from '../../consensus/state/state-access.ts';
import type { ClusterBackups } from '../../features/backups/cluster-backups.ts';
import type { Backup } from '../../features/backups/create-backup.ts';

/** The TLS certificate and key of this node, for the HTTPS port. */
export interface ServerCertificate {
  readonly certificatePem: string;
  readonly keyPem: string;
  readonly caPem: string;
}

/** The interface of a manager's control plane to its edge (REST, WebSocket, history). */
export interface ControlPlane extends ChangesState, WatchesState, ReadsUsage, ReadsProxies {
  readonly nodeId: string;

  /** Resolves when this manager has loaded its state and joined Raft. There may be no leader yet. */
  start(): Promise<void>;
  /** Transfers leadership if this manager has it, then stops the loops, sessions and Raft. Idempotent. */
  stop(): Promise<void>;

  /** Runs a duty whenever this manager has the role, `leader` by default. Returns a function that stops and removes it. */
  addDuty(duty: LeaderDuty, role?: DutyRole): () => void;
  dutyFailures(): readonly ControllerFailure[];

  appliedRev(): number;
  /** @throws SwarmError `deadline_exceeded`. */
  waitApplied(rev: number, timeoutMs: number): Promise<void>;
  /**
   * Waits until {@link view} reflects every change that any manager acknowledged before this call (a linearizable
   * read).
   * @throws SwarmError `unavailable` without a leader, `deadline_exceeded`.
   */
  catchUp(): Promise<void>;
  status(): ControlPlaneStatus;
  /** Subscribes to changes of role, leader, term or membership. Returns a function that unsubscribes. */
  onStatus(callback: (status: ControlPlaneStatus) => void): () => void;
  /** Returns the untrimmed history records after log index `afterIndex`, in order. Used by the projector. */
  historyAfter(afterIndex: number, limit?: number): HistoryEntry[];
  /** Returns the newest entry of the audit log's hash chain, or undefined while no chain is started. */
  auditHead(): AuditHead | undefined;

  /**
   * Forwards an API request to the leader. If the response has an `x-skep-rev` header, waits until that revision is
   * applied locally (read-your-writes). Each body is limited to 10 MiB, and the timeout is 30 s.
   * @throws SwarmError `unavailable` when no leader is known, `deadline_exceeded`, `too_large`.
   */
  forward(request: ForwardedRequest): Promise<ForwardedResponse>;
  onForwardedRequest(handler: ForwardedRequestHandler): void;

  /** Returns the nodes that have recently asked this follower for the leader. */
  recentContacts(): readonly string[];

  /** Resolves the names of images that exist only on nodes, using the inventories reported to the leader. */
  readonly images: ImageResolver;

  /** The registry credentials of services, including those from credential helpers. */
  readonly logins: Pick<CredentialService, 'credentialsOf'>;

  /** The upgrade packages uploaded to this manager. The leader serves them to the nodes. */
  readonly packages: PackageStore;

  /** Opens logs, exec or stats of tasks anywhere in the cluster, from any manager. */
  openStream(request: StreamRequest): Promise<StreamChannel>;

  /**
   * Changes the desired role of a node (leader only). Certificates, processes and Raft membership converge
   * asynchronously.
   * @throws SwarmError `failed_precondition` if the quorum would be lost or the node is the last manager.
   */
  promoteNode(context: UpdateContext<void>, nodeId: string): Promise<UpdateResult<void>>;
  demoteNode(context: UpdateContext<void>, nodeId: string): Promise<UpdateResult<void>>;
  /** Removes a node that is down (or any with `force`); a manager must be demoted first unless forced. */
  removeNode(
    context: UpdateContext<void>,
    nodeId: string,
    options?: { readonly force?: boolean; readonly poweredOff?: boolean },
  ): Promise<UpdateResult<void>>;
  /** Transfers leadership to `nodeId`, or to the most up-to-date manager. */
  transferLeadership(nodeId?: string): Promise<void>;
  /** Replaces the join token of a role and returns the new token. The old token becomes invalid. */
  rotateJoinToken(context: UpdateContext<string>, role: 'worker' | 'manager'): Promise<UpdateResult<string>>;

  /**
   * Returns the complete state, encrypted with a passphrase. With a quorum it includes every change acknowledged before
   * the call. Without one, it is this manager's applied state. `history` is included as opaque bytes.
   * @throws SwarmError `invalid_argument` if the passphrase is too short.
   */
  backup(passphrase: string, history?: Uint8Array): Promise<Backup>;
  /** Scheduled backups, their jobs, and the volume copies in their destination; on the leader only. */
  readonly backups: ClusterBackups;
  /** Access to the volume data on nodes, for backups; on the leader only. */
  readonly volumes: NodeVolumes;

  /** Returns the progress of a volume move or restore. Undefined on a follower. */
  transferProgress(transferId: string): { readonly bytes: number; readonly totalBytes?: number } | undefined;
  /** Returns what the nodes report about their volume sets, after a short wait for new reports. Empty on a follower. */
  setReports(): Promise<SetReports>;

  serverCertificate(): ServerCertificate;
  /** Subscribes to renewals of this node's certificate. Returns a function that unsubscribes. */
  onCertificate(callback: (certificate: ServerCertificate) => void): () => void;
}
