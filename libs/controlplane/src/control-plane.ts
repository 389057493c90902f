import { systemClock } from '@skep/io/timers';
import { SwarmError, defined, errorMessage, formatHostPort, hostOf, withPort } from '@skep/kernel';
import type { HistoryEntry, NodeRole } from '@skep/model';
import type { ReadTx, Subscription, WatchOptions, WriteTx } from '@skep/store';

import { watchAddress } from './address-watch.ts';
import type { ClusterBackups } from './backups/cluster-backups.ts';
import { readOrMakeIdentity, type Bootstrap } from './bootstrap.ts';
import { openRemoteStream } from './broker/stream-relay.ts';
import type { NodeIdentity } from './ca/identity-files.ts';
import { catchUp } from './catch-up.ts';
import { watchCertificate } from './certificate-watch.ts';
import type {
  Backup,
  ControlPlane,
  ControlPlaneStatus,
  ForwardedAnswer,
  ForwardedRequest,
  ForwardedRequestHandler,
  ServerCertificate,
  UpdateContext,
  UpdateResult,
} from './control-plane-api.ts';
import type { ControlPlaneOptions } from './control-plane-options.ts';
import { assertNotDiverged } from './divergence/evidence.ts';
import type { UsageView } from './dispatcher/usage-book.ts';
import type { RaftStatus } from './driver/raft-handle.ts';
import type { ImageNames } from './images/image-names.ts';
import type { DutyRole, LeaderDuty } from './leadership.ts';
import { Listeners } from './listeners.ts';
import { leaderElsewhere, notLeaderError } from './manager-list.ts';
import { ManagerParts, type ManagerSetting } from './manager-parts.ts';
import { NodeAdmin, rotateToken } from './node-admin.ts';
import { objectIds } from './object-ids.ts';
import { finishStart } from './recovery/finish-start.ts';
import { makeBackup } from './recovery/make-backup.ts';
import { nodeVolumes, type NodeVolumes } from './recovery/node-volumes.ts';
import { serveChannels } from './serve-channels.ts';
import type { StreamChannel, StreamRequest } from './stream-api.ts';
import type { PackageStore } from './upgrades/package-store.ts';

const REPLAY_TIMEOUT_MS = 10 * 60_000;

/**
 * Creates the control plane of a manager. Reads its identity from disk, or creates one on bootstrap. Nothing runs
 * before `start`.
 * @throws SwarmError `failed_precondition` if the key or certificate is missing.
 */
export async function createControlPlane(options: ControlPlaneOptions): Promise<ControlPlane> {
  assertNotDiverged(options.raftDir);
  const clock = options.clock ?? systemClock;
  const newId = objectIds();
  const { identity, bootstrap } = await readOrMakeIdentity({ ...options, clock, newId });
  return new Manager({ options: { ...options, clock }, identity, newId }, bootstrap);
}

class Manager implements ControlPlane {
  readonly nodeId: string;
  readonly #setting: ManagerSetting;
  readonly #bootstrap: Bootstrap | undefined;
  readonly #parts: ManagerParts;
  readonly #nodeAdmin: NodeAdmin;
  readonly #onCertificate = new Listeners<ServerCertificate>();
  #stopWatchingCertificate: () => void = () => undefined;
  #stopWatchingAddress: () => void = () => undefined;
  #isStarted = false;
  #isStopped = false;

  constructor(setting: ManagerSetting, bootstrap: Bootstrap | undefined) {
    this.#setting = setting;
    this.#bootstrap = bootstrap;
    this.nodeId = setting.identity.nodeId;
    this.#parts = new ManagerParts(setting);
    this.#nodeAdmin = new NodeAdmin({ nodeId: this.nodeId, raft: this.#parts.raft, cluster: this });
  }

  async start(): Promise<void> {
    const { options, newId } = this.#setting;
    const { listen, log, nodeDir, raftDir, origin, keyEncryptionKey } = options;
    const { raft, identity } = this.#parts;
    serveChannels(this.#parts, log);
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
        threadUrl: options.raftThreadUrl,
        tickMs: options.raftTickMs,
      }),
    );
    this.#isStarted = true;
    this.#parts.admitManagers();
    this.#observe(raft.status());
    // Until the stored log is replayed, a read would show the state of the last snapshot.
    await this.waitApplied(raft.status().commit, REPLAY_TIMEOUT_MS);
    await finishStart(this, { ...options, bootstrap: this.#bootstrap, newId });
    this.#parts.membership.check();
    this.#stopWatchingCertificate = watchCertificate({
      nodeDir,
      log,
      onRenewed: (renewed) => this.#useCertificate(renewed),
    });
    this.#stopWatchingAddress = watchAddress({
      nodeDir,
      initial: hostOf(options.advertiseAddr),
      log,
      onChanged: async (ip) => {
        await raft.setAddress(formatHostPort(ip, listen.port));
        this.#parts.setApiUrl(options.onAddressChanged?.(ip));
      },
    });
  }

  #observe(status: RaftStatus): void {
    if (this.#isStarted && !this.#isStopped) {
      this.#parts.observe(status);
    }
  }

  async stop(): Promise<void> {
    if (this.#isStopped) {
      return;
    }
    this.#isStopped = true;
    this.#stopWatchingCertificate();
    this.#stopWatchingAddress();
    if (this.#isStarted && this.#parts.leadership.isLeading && this.#parts.raft.status().members.length > 1) {
      await this.#parts.raft.transferLeadership().catch((error: unknown) => {
        this.#setting.options.log.info({ err: errorMessage(error) }, 'failed to transfer leadership');
      });
    }
    this.#parts.leadership.stop();
    this.#parts.dispatcher.stop();
    this.#parts.leaderLink.stop();
    await this.#parts.raft.stop();
  }

  view<T>(fn: (tx: ReadTx) => T): T {
    return this.#parts.view(fn);
  }

  update<T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T): Promise<UpdateResult<T>> {
    if (!this.#parts.leadership.isLeading) {
      return Promise.reject(notLeaderError(this.#isStarted ? this.status() : undefined));
    }
    return this.#parts.replica.update(context, fn);
  }

  addDuty(duty: LeaderDuty, role?: DutyRole): () => void {
    return this.#parts.leadership.add(duty, role);
  }

  appliedRev(): number {
    return this.#parts.replica.appliedRev;
  }

  waitApplied(rev: number, timeoutMs: number): Promise<void> {
    return this.#parts.replica.waitApplied(rev, timeoutMs);
  }

  status(): ControlPlaneStatus {
    return this.#parts.status();
  }

  onStatus(callback: (status: ControlPlaneStatus) => void): () => void {
    return this.#parts.onStatus.add(callback);
  }

  watch(options?: WatchOptions): Subscription {
    return this.#parts.replica.store.watch(options);
  }

  historyAfter(afterIndex: number, limit?: number): HistoryEntry[] {
    return this.#parts.replica.store.historyAfter(afterIndex, limit);
  }

  async forward(request: ForwardedRequest): Promise<ForwardedAnswer> {
    if (this.#parts.leadership.isLeading && this.#parts.handler !== undefined) {
      return this.#parts.handler(request, this.nodeId);
    }
    const answer = await this.#parts.forwarder.forward(request);
    const rev = Number(answer.headers['x-skep-rev'] ?? 0);
    if (Number.isSafeInteger(rev) && rev > 0) {
      await this.waitApplied(rev, 10_000);
    }
    return answer;
  }

  onForwardedRequest(handler: ForwardedRequestHandler): void {
    this.#parts.handler = handler;
  }

  get packages(): PackageStore {
    return this.#parts.packages;
  }

  get images(): ImageNames {
    return this.#parts.imageNames;
  }

  usage(): UsageView {
    return this.#parts.dispatcher.usage;
  }

  async openStream(request: StreamRequest): Promise<StreamChannel> {
    if (this.#parts.leadership.isLeading) {
      return this.#parts.streams.open(request);
    }
    const leader = leaderElsewhere(this.#parts.raft.status(), this.nodeId);
    if (leader === undefined) {
      throw new SwarmError('unavailable', 'the cluster has no leader; try again in a moment');
    }
    return openRemoteStream(await this.#parts.dial(leader, 'relay'), request);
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
    options: { readonly force?: boolean } = {},
  ): Promise<UpdateResult<void>> {
    return this.#nodeAdmin.remove(context, nodeId, options);
  }

  transferLeadership(nodeId?: string): Promise<void> {
    return this.#parts.raft.transferLeadership(nodeId);
  }

  rotateJoinToken(context: UpdateContext<string>, role: NodeRole): Promise<UpdateResult<string>> {
    return this.update(context, (tx) => rotateToken(tx, role));
  }

  catchUp(): Promise<void> {
    return catchUp(this.#parts.raft, this.#parts.replica);
  }

  backup(passphrase: string, history?: Uint8Array): Promise<Backup> {
    const { raft, replica, identity } = this.#parts;
    const { clock } = this.#setting.options;
    return makeBackup({ raft, replica, clusterId: identity.clusterId, clock }, passphrase, history);
  }

  get backups(): ClusterBackups {
    return this.#parts.backups;
  }

  get volumes(): NodeVolumes {
    return nodeVolumes({
      view: (fn) => this.view(fn),
      openOnNode: (nodeId, open) => this.#parts.dispatcher.openStream(nodeId, open),
    });
  }

  transferProgress(transferId: string): ReturnType<ControlPlane['transferProgress']> {
    return this.#parts.transfers.current?.progressOf(transferId);
  }

  serverCertificate(): ServerCertificate {
    return this.#parts.identity.tls;
  }

  onCertificate(callback: (certificate: ServerCertificate) => void): () => void {
    return this.#onCertificate.add(callback);
  }

  async #useCertificate(identity: NodeIdentity): Promise<void> {
    if (identity.tls.certificatePem === this.#parts.identity.tls.certificatePem) {
      return;
    }
    this.#parts.identity = identity;
    await this.#parts.raft.setTls(identity.tls);
    this.#setting.options.log.info({ expiresAtMs: identity.expiresAtMs }, 'loaded the renewed certificate');
    this.#onCertificate.tell(identity.tls);
  }
}
