import { pollUntil, resolvesWithin, systemClock } from '@skep/io/timers';
import { SwarmError, defined, errorMessage, formatHostPort, hostOf, withPort, Listeners } from '@skep/kernel';
import type { AuditHead, HistoryEntry, NodeRole } from '@skep/model';
import type { ReadTx, Subscription, WatchOptions, WriteTx } from '@skep/store';

import type {
  ForwardedResponse,
  ForwardedRequest,
  ForwardedRequestHandler,
} from '../cluster/broker/channel-messages.ts';
import { nodeVolumes, type NodeVolumes } from '../cluster/broker/node-volumes.ts';
import type { StreamChannel, StreamRequest } from '../cluster/broker/stream-api.ts';
import { openRemoteStream } from '../cluster/broker/stream-relay.ts';
import type { NodeIdentity } from '../cluster/ca/identity-files.ts';
import type { UsageView } from '../cluster/dispatcher/nodes/usage-cache.ts';
import { assertNotDiverged } from '../cluster/divergence/diagnostics.ts';
import type { ImageResolver } from '../cluster/images/image-resolver.ts';
import { remoteLeader, notLeaderError, type ControlPlaneStatus } from '../cluster/membership/manager-list.ts';
import { NodeAdmin, rotateToken } from '../cluster/membership/node-admin.ts';
import type { PackageStore } from '../cluster/upgrades/package-store.ts';
import type { RaftStatus } from '../consensus/driver/raft-handle.ts';
import type { DutyRole, LeaderDuty } from '../consensus/leadership/leadership.ts';
import { catchUp } from '../consensus/state/catch-up.ts';
import { objectIds } from '../consensus/state/object-ids.ts';
import type { UpdateContext, UpdateResult } from '../consensus/state/state-access.ts';
import type { ClusterBackups } from '../features/backups/cluster-backups.ts';
import { createBackup, type Backup } from '../features/backups/create-backup.ts';
import { watchAddress } from './address-watch.ts';
import type { ControlPlane, ServerCertificate } from './api/control-plane-api.ts';
import type { ControlPlaneOptions } from './api/control-plane-options.ts';
import { watchCertificate } from './certificate-watch.ts';
import { ManagerComponents, type ManagerConfig } from './manager-components.ts';
import { serveChannels } from './serve-channels.ts';
import { readOrCreateIdentity, type Bootstrap, finishBootstrap } from './startup/bootstrap.ts';
import { finishForcedStart } from './startup/forced-start.ts';

const REPLAY_TIMEOUT_MS = 10 * 60_000;
const MIGRATION_TIMEOUT_MS = 2 * 60_000;
const SET_POLL_WAIT_MS = 500;

/**
 * Creates the control plane of a manager. Reads its identity from disk, or creates one on bootstrap. Nothing runs
 * before `start`.
 * @throws SwarmError `failed_precondition` if the key or certificate is missing.
 */
export async function createControlPlane(options: ControlPlaneOptions): Promise<ControlPlane> {
  assertNotDiverged(options.raftDir);
  const clock = options.clock ?? systemClock;
  const newId = objectIds();
  const { identity, bootstrap } = await readOrCreateIdentity({ ...options, clock, newId });
  return new Manager({ options: { ...options, clock }, identity, newId }, bootstrap);
}

class Manager implements ControlPlane {
  readonly nodeId: string;
  readonly #config: ManagerConfig;
  readonly #bootstrap: Bootstrap | undefined;
  readonly #components: ManagerComponents;
  readonly #nodeAdmin: NodeAdmin;
  readonly #onCertificate = new Listeners<ServerCertificate>();
  #stopWatchingCertificate: () => void = () => undefined;
  #stopWatchingAddress: () => void = () => undefined;
  #isStarted = false;
  #isStopped = false;

  constructor(config: ManagerConfig, bootstrap: Bootstrap | undefined) {
    this.#config = config;
    this.#bootstrap = bootstrap;
    this.nodeId = config.identity.nodeId;
    this.#components = new ManagerComponents(config);
    this.#nodeAdmin = new NodeAdmin({ nodeId: this.nodeId, raft: this.#components.raft, cluster: this });
  }

  async start(): Promise<void> {
    const { options, newId } = this.#config;
    const { listen, log, nodeDir, raftDir, origin, keyEncryptionKey } = options;
    const { raft, identity } = this.#components;
    serveChannels(this.#components, log);
    raft.onStatus((status) => {
      this.#observe(status);
    });
    raft.onFailure((error) => {
      if (!this.#isStopped) {
        options.onFatal(error);
      }
    });
    await raft.start(
      defined({
        dataDir: raftDir,
        nodeId: this.nodeId,
        clusterId: identity.clusterId,
        listen,
        advertiseAddr: withPort(options.advertiseAddr, listen.port),
        tls: identity.tls,
        origin,
        admission: 'named',
        keyEncryptionKey,
        tickMs: options.raftTickMs,
      }),
    );
    this.#isStarted = true;
    this.#observe(raft.status());
    // Until the stored log is replayed, a read would show the state of the last snapshot.
    await this.waitApplied(raft.status().commit, REPLAY_TIMEOUT_MS);
    this.#components.startAdmission();
    if (origin.kind === 'restore' || origin.kind === 'forceNewCluster') {
      await this.#waitForMigration();
    }
    await finishStart(this, { ...options, bootstrap: this.#bootstrap, newId });
    this.#components.membership.check();
    this.#stopWatchingCertificate = watchCertificate({
      nodeDir,
      raftDir,
      log,
      clock: options.clock,
      store: this.#components.replica.store,
      onRenewed: (renewed) => this.#useCertificate(renewed),
    });
    this.#stopWatchingAddress = watchAddress({
      nodeDir,
      initial: hostOf(options.advertiseAddr),
      log,
      onChanged: async (ip) => {
        await raft.setAddress(formatHostPort(ip, listen.port));
        this.#components.setApiUrl(options.onAddressChanged?.(ip));
      },
    });
  }

  /** The only member of a group migrates its state as soon as it leads. */
  async #waitForMigration(): Promise<void> {
    const { replica, leadership } = this.#components;
    const isDone = (): boolean => leadership.isLeading && replica.store.isMigrated;
    if (!(await pollUntil(isDone, { timeoutMs: MIGRATION_TIMEOUT_MS, intervalMs: 10 }))) {
      const cause = leadership.failures()[0]?.error ?? 'this manager did not become the leader';
      throw new SwarmError('unavailable', `failed to open the saved state: ${cause}`);
    }
  }

  #observe(status: RaftStatus): void {
    if (this.#isStarted && !this.#isStopped) {
      this.#components.observe(status);
    }
  }

  async stop(): Promise<void> {
    if (this.#isStopped) {
      return;
    }
    this.#isStopped = true;
    this.#stopWatchingCertificate();
    this.#stopWatchingAddress();
    if (
      this.#isStarted &&
      this.#components.leadership.isLeading &&
      this.#components.raft.status().members.length > 1
    ) {
      await this.#components.raft.transferLeadership().catch((error: unknown) => {
        this.#config.options.log.info({ err: errorMessage(error) }, 'failed to transfer leadership');
      });
    }
    this.#components.leadership.stop();
    this.#components.dispatcher.stop();
    this.#components.leaderLink.stop();
    await this.#components.raft.stop();
  }

  view<T>(fn: (tx: ReadTx) => T): T {
    return this.#components.view(fn);
  }

  update<T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T): Promise<UpdateResult<T>> {
    if (!this.#components.leadership.isLeading) {
      return Promise.reject(notLeaderError(this.#isStarted ? this.status() : undefined));
    }
    return this.#components.replica.update(context, fn);
  }

  addDuty(duty: LeaderDuty, role?: DutyRole): () => void {
    return this.#components.leadership.add(duty, role);
  }

  appliedRev(): number {
    return this.#components.replica.appliedRev;
  }

  waitApplied(rev: number, timeoutMs: number): Promise<void> {
    return this.#components.replica.waitApplied(rev, timeoutMs);
  }

  status(): ControlPlaneStatus {
    return this.#components.status();
  }

  onStatus(callback: (status: ControlPlaneStatus) => void): () => void {
    return this.#components.onStatus.add(callback);
  }

  watch(options?: WatchOptions): Subscription {
    return this.#components.replica.store.watch(options);
  }

  auditHead(): AuditHead | undefined {
    return this.#components.replica.store.auditHead();
  }

  historyAfter(afterIndex: number, limit?: number): HistoryEntry[] {
    return this.#components.replica.store.historyAfter(afterIndex, limit);
  }

  async forward(request: ForwardedRequest): Promise<ForwardedResponse> {
    if (this.#components.leadership.isLeading && this.#components.handler !== undefined) {
      return this.#components.handler(request, this.nodeId);
    }
    const response = await this.#components.forwarder.forward(request);
    const rev = Number(response.headers['x-skep-rev'] ?? 0);
    if (Number.isSafeInteger(rev) && rev > 0) {
      await this.waitApplied(rev, 10_000);
    }
    return response;
  }

  onForwardedRequest(handler: ForwardedRequestHandler): void {
    this.#components.handler = handler;
  }

  get packages(): PackageStore {
    return this.#components.packages;
  }

  get logins(): ControlPlane['logins'] {
    return this.#components.logins;
  }

  get images(): ImageResolver {
    return this.#components.imageNames;
  }

  dutyFailures(): ReturnType<ControlPlane['dutyFailures']> {
    return this.#components.leadership.failures();
  }

  recentContacts(): readonly string[] {
    return this.#components.dispatcher.contacts.nodeIds();
  }

  usage(): UsageView {
    return this.#components.dispatcher.usage;
  }

  proxies(): ReturnType<ControlPlane['proxies']> {
    return this.#components.dispatcher.proxies;
  }

  async openStream(request: StreamRequest): Promise<StreamChannel> {
    if (this.#components.leadership.isLeading) {
      return this.#components.streams.open(request);
    }
    const leader = remoteLeader(this.#components.raft.status(), this.nodeId);
    if (leader === undefined) {
      throw new SwarmError('unavailable', 'the cluster has no leader; try again in a moment');
    }
    return openRemoteStream(await this.#components.dial(leader, 'relay'), request);
  }

  promoteNode(context: UpdateContext<void>, nodeId: string): Promise<UpdateResult<void>> {
    return this.#nodeAdmin.promote(context, nodeId);
  }

  demoteNode(context: UpdateContext<void>, nodeId: string): Promise<UpdateResult<void>> {
    return this.#nodeAdmin.demote(context, nodeId);
  }

  removeNode(
    context: UpdateContext<void>,
    nodeId: string,
    options: { readonly force?: boolean; readonly poweredOff?: boolean } = {},
  ): Promise<UpdateResult<void>> {
    return this.#nodeAdmin.remove(context, nodeId, options);
  }

  transferLeadership(nodeId?: string): Promise<void> {
    return this.#components.raft.transferLeadership(nodeId);
  }

  rotateJoinToken(context: UpdateContext<string>, role: NodeRole): Promise<UpdateResult<string>> {
    return this.update(context, (tx) => rotateToken(tx, role));
  }

  catchUp(): Promise<void> {
    return catchUp(this.#components.raft, this.#components.replica);
  }

  backup(passphrase: string, history?: Uint8Array): Promise<Backup> {
    const { raft, replica, identity } = this.#components;
    const { clock } = this.#config.options;
    return createBackup({ raft, replica, clusterId: identity.clusterId, clock }, passphrase, history);
  }

  get backups(): ClusterBackups {
    return this.#components.backups;
  }

  get volumes(): NodeVolumes {
    return nodeVolumes({
      view: (fn) => this.view(fn),
      openOnNode: (nodeId, open) => this.#components.dispatcher.openStream(nodeId, open),
    });
  }

  transferProgress(transferId: string): ReturnType<ControlPlane['transferProgress']> {
    return this.#components.transfers.current?.progressOf(transferId);
  }

  async setReports(): ReturnType<ControlPlane['setReports']> {
    const controller = this.#components.replication.current;
    await resolvesWithin(controller?.refresh() ?? Promise.resolve(), SET_POLL_WAIT_MS);
    return controller?.reports ?? new Map();
  }

  serverCertificate(): ServerCertificate {
    return this.#components.identity.tls;
  }

  onCertificate(callback: (certificate: ServerCertificate) => void): () => void {
    return this.#onCertificate.add(callback);
  }

  async #useCertificate(identity: NodeIdentity): Promise<void> {
    if (identity.tls.certificatePem === this.#components.identity.tls.certificatePem) {
      return;
    }
    // First, because it rejects a key and a certificate that were read while swarmd replaced them.
    await this.#components.raft.setTls(identity.tls);
    this.#components.identity = identity;
    this.#config.options.log.info({ expiresAtMs: identity.expiresAtMs }, 'loaded the renewed certificate');
    this.#onCertificate.emit(identity.tls);
  }
}

/** Completes a bootstrap, restore or forced new cluster after Raft has started. */
async function finishStart(
  manager: Pick<ControlPlane, 'nodeId' | 'status' | 'view' | 'update'>,
  options: Pick<ControlPlaneOptions, 'origin' | 'advertiseAddr' | 'raftDir' | 'log'> & {
    readonly bootstrap: Bootstrap | undefined;
    readonly newId: () => string;
  },
): Promise<void> {
  const { origin, bootstrap } = options;
  if (origin.kind === 'forceNewCluster') {
    await finishForcedStart(manager, options);
  }
  if (bootstrap !== undefined && (origin.kind === 'bootstrap' || origin.kind === 'restore')) {
    await finishBootstrap(manager, { ...options, ...bootstrap, source: origin.source });
  }
}
