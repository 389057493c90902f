import { join } from 'node:path';

import { processTimers } from '@skep/io/timers';
import { MANAGER_LEVEL } from '@skep/model';
import type { Logger } from 'pino';

import { Listeners, type Clock } from '@skep/kernel';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';
import { RPC_TABLE, type RpcStreamName } from '@skep/wire';

import { AttachmentService } from '../cluster/attachments/attachment-service.ts';
import type { ForwardedRequestHandler } from '../cluster/broker/channel-messages.ts';
import { FollowerServer } from '../cluster/broker/follower-server.ts';
import { Forwarder } from '../cluster/broker/forwarder.ts';
import { LeaderLink } from '../cluster/broker/leader-link.ts';
import type { LeaderStreams } from '../cluster/broker/leader-streams.ts';
import { nodeVolumes } from '../cluster/broker/node-volumes.ts';
import { RequestOutcomes } from '../cluster/broker/request-outcomes.ts';
import { CertificateService } from '../cluster/ca/certificate-service.ts';
import type { NodeIdentity } from '../cluster/ca/identity-files.ts';
import { systemCredentialAudit } from '../cluster/credentials/credential-audit.ts';
import { getHelperCredentials } from '../cluster/credentials/credential-helper.ts';
import { CredentialService } from '../cluster/credentials/credential-service.ts';
import { Dispatcher } from '../cluster/dispatcher/dispatcher.ts';
import { StateGuard } from '../cluster/divergence/state-guard.ts';
import { ImageResolver } from '../cluster/images/image-resolver.ts';
import { ImageService } from '../cluster/images/image-service.ts';
import { leaderLoops } from '../cluster/loops/leader-loops.ts';
import {
  remoteLeader,
  isBehind,
  managerIds,
  managersOf,
  toControlPlaneStatus,
  toManagerAddress,
  type LeaderAddress,
  type ControlPlaneStatus,
  type ManagerInfo,
} from '../cluster/membership/manager-list.ts';
import { MembershipController } from '../cluster/membership/membership-controller.ts';
import { PackageCopier } from '../cluster/upgrades/package-copier.ts';
import { PackageStore } from '../cluster/upgrades/package-store.ts';
import { UpgradeService } from '../cluster/upgrades/upgrade-service.ts';
import { Autolock } from '../consensus/autolock/autolock.ts';
import { createRaftHandle } from '../consensus/driver/raft-client.ts';
import type { RaftHandle, RaftStatus } from '../consensus/driver/raft-handle.ts';
import type { ControllerLoop } from '../consensus/leadership/controller.ts';
import { Leadership, type LeaderDuty } from '../consensus/leadership/leadership.ts';
import { catchUp } from '../consensus/state/catch-up.ts';
import { Replica } from '../consensus/state/replica.ts';
import type { UpdateContext, ComponentPorts } from '../consensus/state/state-access.ts';
import { ClusterBackups } from '../features/backups/cluster-backups.ts';
import { createBackup } from '../features/backups/create-backup.ts';
import type { DrillRunner } from '../features/backups/drill/drill-runner.ts';
import { MigrationCopy } from '../features/backups/migration-copy.ts';
import type { ReplicationController } from '../features/volumes/replication-controller.ts';
import type { TransferController } from '../features/volumes/transfer-controller.ts';
import type { Channel } from '../transport/channel.ts';
import { dialChannel, peerClient } from '../transport/dial-channel.ts';
import type { ControlPlaneOptions } from './api/control-plane-options.ts';
import {
  auditChainDuty,
  caRotationDuty,
  deploymentDuty,
  drillDuties,
  leaseDuty,
  migrationDuty,
  streamDuties,
  volumeDuties,
} from './leader-duties.ts';

export interface ManagerConfig {
  readonly options: ControlPlaneOptions & { readonly clock: Clock };
  readonly identity: NodeIdentity;
  readonly newId: () => string;
}

/** Creates the components of a manager and wires them together. `control-plane.ts` exposes them. */
export class ManagerComponents {
  readonly nodeId: string;
  readonly raft: RaftHandle;
  readonly replica: Replica;
  readonly dispatcher: Dispatcher;
  readonly membership: MembershipController;
  readonly certificates: CertificateService;
  readonly logins: CredentialService;
  readonly attachments: AttachmentService;
  readonly images: ImageService;
  readonly imageNames: ImageResolver;
  readonly packages: PackageStore;
  readonly upgrades: UpgradeService;
  readonly streams: LeaderStreams;
  readonly leaderLink: LeaderLink;
  readonly followers: FollowerServer;
  readonly forwarder: Forwarder;
  readonly leadership: Leadership;
  readonly backups: ClusterBackups;
  readonly drills: DrillRunner;
  readonly transfers: ControllerLoop<TransferController>;
  readonly replication: ControllerLoop<ReplicationController>;
  readonly onStatus = new Listeners<ControlPlaneStatus>();
  readonly #options: ManagerConfig['options'];
  #apiUrl: string | undefined;
  #isReplayed = false;
  #migrationIndex: number | undefined;
  readonly #log: Logger;
  readonly #newId: () => string;
  readonly #outcomes = new RequestOutcomes();
  readonly #guard: StateGuard;
  readonly #keyLock: Autolock;
  readonly #copy: MigrationCopy;
  identity: NodeIdentity;
  /** Handles requests that followers forward. */
  handler: ForwardedRequestHandler | undefined;

  constructor({ options, identity, newId }: ManagerConfig) {
    const { log } = options;
    this.#options = options;
    this.#apiUrl = options.apiUrl;
    this.#log = log;
    this.#newId = newId;
    this.identity = identity;
    this.nodeId = identity.nodeId;
    this.raft = createRaftHandle({ logger: log.child({ component: 'raft' }) });
    this.replica = this.#newReplica();
    const ports = this.#componentPorts();
    this.dispatcher = this.#newDispatcher(ports);
    this.membership = this.#newMembership();
    const caPorts = { ...ports, log: log.child({ component: 'ca' }) };
    this.certificates = new CertificateService({ ...caPorts, clientCertificate: () => this.identity.tls });
    const audit = systemCredentialAudit({ ...ports, nodeId: this.nodeId, log });
    this.logins = new CredentialService({
      ...ports,
      log: log.child({ component: 'logins' }),
      getHelperCredentials,
      audit,
    });
    this.attachments = new AttachmentService(ports);
    this.images = new ImageService({
      ...ports,
      index: this.dispatcher.images,
      random: () => Math.random(),
      readCopy: options.readStackCopy ?? (() => ''),
    });
    this.imageNames = new ImageResolver({ ...ports, index: this.dispatcher.images });
    this.packages = new PackageStore(join(options.raftDir, 'packages'));
    const upgradePorts = { ...ports, log: log.child({ component: 'upgrade' }), packages: this.packages };
    const copier = new PackageCopier({
      ...upgradePorts,
      nodeId: this.nodeId,
      clientOf: ({ addr, nodeId }) => peerClient([addr], { ...this.identity, nodeId }),
    });
    this.upgrades = new UpgradeService({
      ...upgradePorts,
      timers: processTimers,
      copyPackages: () => copier.copyMissing(),
      isBehind: (nodeId) => isBehind(this.raft.status(), nodeId),
      notify: (nodeId) => {
        this.dispatcher.notifyUpgrade(nodeId);
      },
    });
    this.dispatcher.onSession((nodeId) => {
      this.upgrades.loop.current?.onSession(nodeId);
    });
    const { streams, oneOffTasks } = streamDuties({ ...ports, log: log.child({ component: 'run' }) }, this);
    this.streams = streams;
    this.leaderLink = this.#newLeaderLink();
    this.forwarder = new Forwarder({
      link: this.leaderLink,
      outcomes: this.#outcomes,
      term: () => this.raft.status().term,
      newId,
    });
    this.#copy = new MigrationCopy(options.raftDir);
    this.#keyLock = this.#newAutolock();
    this.followers = this.#newFollowerServer();
    this.backups = this.#newBackups(ports);
    const { drills, collector } = drillDuties({ ...ports, log: log.child({ component: 'drills' }) }, this);
    this.drills = drills;
    const volumes = volumeDuties({ ...ports, log: log.child({ component: 'volumes' }) }, this);
    this.transfers = volumes.transfers;
    this.replication = volumes.replication;
    this.leadership = new Leadership([], () => this.replica.store.isMigrated);
    this.#addCoreDuties(ports);
    [...Object.values(volumes), oneOffTasks, collector].forEach((duty) => this.leadership.add(duty));
    this.leadership.add(deploymentDuty(ports, this.replica.store, log.child({ component: 'deployments' })));
    this.leadership.add(leaseDuty({ ...ports, log: log.child({ component: 'leases' }) }, this), 'anyLeader');
    this.leadership.add(caRotationDuty(caPorts, this));
    this.leadership.add(auditChainDuty(ports, this.replica.store, log.child({ component: 'audit' })));
    this.#guard = this.#newStateGuard();
  }

  view<T>(fn: (tx: ReadTx) => T): T {
    return fn(this.replica.store.view());
  }

  status(): ControlPlaneStatus {
    return toControlPlaneStatus({
      raft: this.raft.status(),
      nodeId: this.nodeId,
      clusterId: this.identity.clusterId,
      isLeading: this.leadership.isLeading,
      appliedRev: this.replica.appliedRev,
      managers: this.#managers(),
    });
  }

  /** Propagates a Raft status change to the components. */
  observe(status: RaftStatus): void {
    this.leadership.observe({ isElected: status.role === 'leader', term: status.term });
    this.leaderLink.setLeader(status.role === 'leader' ? undefined : remoteLeader(status, this.nodeId));
    this.membership.check();
    this.dispatcher.managersChanged();
    this.#keyLock.check();
    this.#emitStatus();
  }

  #newReplica(): Replica {
    return new Replica({
      raft: this.raft,
      clock: this.#options.clock,
      newId: this.#newId,
      log: this.#log.child({ component: 'replica' }),
      termOf: (requestId) => this.followers.termOf(requestId),
      onBatch: (term) => {
        if (term !== undefined) {
          this.leadership.applied(term);
          this.#outcomes.reachedTerm(term);
        }
      },
      onFatal: this.#options.onFatal,
    });
  }

  #newDispatcher(ports: ComponentPorts): Dispatcher {
    return new Dispatcher({
      ...ports,
      nodeId: this.nodeId,
      log: this.#log.child({ component: 'dispatcher' }),
      isMigrated: () => this.replica.store.isMigrated,
    });
  }

  #newAutolock(): Autolock {
    const { raft, replica } = this;
    const rekeyFiles = this.#copy.rekey.bind(this.#copy);
    return new Autolock({ log: this.#log, raft, replica, rekeyFiles }, this.#options.keyEncryptionKey);
  }

  #newLeaderLink(): LeaderLink {
    return new LeaderLink({
      log: this.#log.child({ component: 'broker' }),
      dial: (leader) => this.dial(leader, 'forward'),
      apiUrl: this.#options.apiUrl,
      diverged: (logIndex, digest) => {
        this.#guard.diverged(logIndex, digest);
      },
    });
  }

  #newBackups(ports: ComponentPorts): ClusterBackups {
    const { raft, replica, dispatcher, nodeId } = this;
    const { clusterId } = this.identity;
    return new ClusterBackups({
      ...ports,
      nodeId,
      clusterId,
      timers: processTimers,
      log: this.#log.child({ component: 'backups' }),
      drill: (copies, options) => this.drills.run(copies, options),
      imageIndex: dispatcher.images,
      onApplied: (callback) => replica.store.onApplied(callback),
      // A deposed leader learns of its successor here, which stops the loop.
      confirmLeadership: () => catchUp(raft, replica),
      nodes: () => nodeVolumes({ ...ports, openOnNode: (id, open) => dispatcher.openStream(id, open) }),
      encryptState: (passphrase, history) =>
        createBackup({ raft, replica, clusterId, clock: ports.clock }, passphrase, history),
    });
  }

  #newMembership(): MembershipController {
    return new MembershipController({
      log: this.#log.child({ component: 'membership' }),
      nodeId: this.nodeId,
      newId: this.#newId,
      isLeading: () => this.leadership.isLeading,
      raftStatus: () => this.raft.status(),
      changeMembership: (request) => this.raft.changeMembership(request),
      transferLeadership: (nodeId) => this.raft.transferLeadership(nodeId),
      view: (fn) => this.view(fn),
      update: (context, fn) => this.replica.update(context, fn),
    });
  }

  #newFollowerServer(): FollowerServer {
    return new FollowerServer({
      log: this.#log.child({ component: 'broker' }),
      isLeader: () => this.leadership.isLeading,
      term: () => this.raft.status().term,
      handler: () => this.handler,
      openStream: (request) => this.streams.open(request),
      announced: (nodeId, announcement) => {
        this.membership.announced(nodeId, announcement);
      },
      digest: (nodeId, logIndex, digest) => {
        this.#guard.record(nodeId, logIndex, digest);
      },
    });
  }

  #componentPorts(): ComponentPorts {
    return {
      clock: this.#options.clock,
      newId: this.#newId,
      view: <T>(fn: (tx: ReadTx) => T): T => this.view(fn),
      update: <T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T) => this.replica.update(context, fn),
      updateInBatches: <T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T) =>
        this.replica.updateInBatches(context, fn),
      managers: () => this.#managers().map(toManagerAddress),
      leaderAddr: () => this.raft.status().leader?.addr,
      isLeader: () => this.leadership.isLeading,
    };
  }

  #addCoreDuties(ports: ComponentPorts): void {
    const loops = (this.#options.loops ?? leaderLoops)({
      ...ports,
      log: this.#log.child({ component: 'loops' }),
      onApplied: (callback) => this.replica.store.onApplied(callback),
      onRestored: (callback) => this.replica.store.onRestored(callback),
    });
    this.replica.store.onApplied((applied) => {
      this.#onApplied(applied);
    });
    this.replica.store.onRestored(() => {
      this.#outcomes.restored();
      this.#admitManagers();
      this.#applySnapshotPolicy();
      this.dispatcher.resync();
    });
    const dispatcher: LeaderDuty = {
      start: () => {
        this.#log.info({ term: this.raft.status().term }, 'this manager became the leader');
        this.dispatcher.leadershipGained();
      },
      stop: () => {
        this.dispatcher.leadershipLost();
        this.#log.info({ term: this.raft.status().term }, 'this manager is no longer the leader');
      },
    };
    const membership: LeaderDuty = {
      start: () => {
        this.membership.announced(this.nodeId, { apiUrl: this.#apiUrl, level: MANAGER_LEVEL });
        this.membership.start();
        this.#emitStatus();
      },
      stop: () => {
        this.membership.stop();
        this.#emitStatus();
      },
    };
    this.leadership.add(dispatcher, 'anyLeader');
    this.leadership.add(loops);
    this.leadership.add(this.upgrades.loop, 'anyLeader');
    this.leadership.add(this.backups);
    this.leadership.add(membership, 'anyLeader');
    const migrationPorts = { ...ports, nodeId: this.nodeId, log: this.#log.child({ component: 'upgrade' }) };
    this.leadership.add(migrationDuty(migrationPorts, this, this.#copy), 'anyLeader');
  }

  setApiUrl(apiUrl: string | undefined): void {
    this.#apiUrl = apiUrl;
    this.leaderLink.setApiUrl(apiUrl);
    this.membership.announced(this.nodeId, { apiUrl, level: MANAGER_LEVEL });
  }

  #onApplied(applied: AppliedEntry): void {
    this.#outcomes.applied(applied);
    this.dispatcher.onApplied(applied);
    this.upgrades.onApplied(applied);
    if (applied.events.some(({ kind }) => kind === 'node')) {
      this.#admitManagers();
      this.membership.check();
    }
    this.#guard.applied(applied);
    if (applied.isMigration === true) {
      // A later version must not replay the migration, because its result could differ from the other managers'.
      this.#migrationIndex = applied.logIndex;
      this.#applySnapshotPolicy();
    }
    if (applied.events.some(({ kind }) => kind === 'cluster')) {
      this.#keyLock.check();
      this.#applySnapshotPolicy();
    }
  }

  #newStateGuard(): StateGuard {
    const { clock, raftDir, onFatal } = this.#options;
    return new StateGuard(
      {
        log: this.#log,
        clock,
        nodeId: this.nodeId,
        raftDir,
        onFatal,
        store: this.replica.store,
        raft: this.raft,
        leadership: this.leadership,
        leaderLink: this.leaderLink,
        followers: this.followers,
        keyLock: this.#keyLock,
      },
      this.#options.digestEveryEntries,
    );
  }

  /** Called when the stored log is replayed. An earlier state could lack a clone or a demotion. */
  startAdmission(): void {
    this.#isReplayed = true;
    this.#admitManagers();
  }

  /** Updates the manager allowlist from the store, because a manager certificate remains valid after a demotion. */
  #admitManagers(): void {
    if (!this.#isReplayed) {
      return;
    }
    this.view((tx) => {
      const ids = managerIds(tx);
      const records = ids.flatMap((id) => {
        const clones = tx.get('node', id)?.clones;
        return clones === undefined ? [] : [[id, clones] as const];
      });
      this.raft.admit(ids, new Map(records));
    });
  }

  #applySnapshotPolicy(): void {
    const settings = this.view((tx) => tx.cluster()?.spec.raft);
    if (settings !== undefined) {
      this.raft.setSnapshotPolicy({
        dueIndex: this.#migrationIndex,
        intervalEntries: settings.snapshotInterval,
        keepEntries: settings.logEntriesForSlowFollowers ?? 0,
        keepOldSnapshots: settings.keepOldSnapshots,
      });
    }
  }

  #emitStatus(): void {
    this.onStatus.emit(this.status());
  }

  #managers(): ManagerInfo[] {
    return this.view((tx) =>
      managersOf(tx, this.raft.status(), { nodeId: this.nodeId, apiUrl: this.#apiUrl }),
    );
  }

  dial({ addr, nodeId }: LeaderAddress, stream: Exclude<RpcStreamName, 'session'>): Promise<Channel> {
    const { endpoint, kind } = RPC_TABLE[stream];
    const { tls, clusterId } = this.identity;
    return dialChannel({
      addr,
      endpoint,
      query: { kind, level: String(MANAGER_LEVEL) },
      nodeId,
      tls,
      clusterId,
    });
  }
}
