import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { dialAddress } from '../../cluster/dial-address.ts';
import { planJoin } from './join-check.ts';

import { pollUntil } from '@skep/io/timers';
import { SwarmError, errorMessage } from '@skep/kernel';
import type { NodeRole } from '@skep/model';
import type { Logger } from 'pino';

import { joinWithToken } from '../../cluster/certificate-client.ts';
import { generateKeyAndCsr } from '../../cluster/certificate-request.ts';
import type { MembershipState } from '../../cluster/identity-store.ts';
import type { Worker } from '../../worker/worker.ts';
import { managerAddress } from '../address/address.ts';
import type { ManagerProcess } from '../manager/manager-process.ts';
import { postToManager } from '../manager/manager-socket.ts';
import { AddressChange, withAnnounced, withOwnManager } from './address-change.ts';
import { bootstrapSettings, chooseEncryption } from './bootstrap-settings.ts';
import { CertificateRenewer } from './certificate-renewer.ts';
import { INIT_TIMEOUT_MS, readIssuedIdentity, waitForIssuedIdentity } from './issued-identity.ts';
import { formerManagerState, originOf, ownManagerAddress, soleManagerState } from './manager-state.ts';
import { addressesForInit, addressesForRecovery, portInfoOf } from './member-addresses.ts';
import { MEMBERSHIP_ERRORS } from './membership-errors.ts';
import type { MembershipOptions } from './membership-options.ts';
import type {
  BackupSource,
  NodeControl,
  NodeControlInfo,
  SwarmInitOptions,
  SwarmJoinOptions,
} from './node-control.ts';
import { retireRaftLog } from './retire-raft-log.ts';
import { RoleFollower } from './role-follower.ts';
import { sendBackup } from './send-backup.ts';
import { waitForManagerToLoad } from './trust-update.ts';

const MANAGER_READY_TIMEOUT_MS = 60_000;
/** Docker's timeout for a join, which continues in the background afterwards. */
const JOIN_TIMEOUT_MS = 20_000;
const LEAVE_TIMEOUT_MS = 3_000;

/** Manages the cluster membership of this host: init, join, leave, promotion and demotion, and certificate renewal. */
export class SwarmMembership implements NodeControl {
  readonly #options: MembershipOptions;
  readonly #log: Logger;
  #state: MembershipState | undefined;
  #worker: Worker | undefined;
  #addressChange: AddressChange | undefined;
  /** Only one membership change runs at a time. */
  #isChanging = false;
  #error = '';
  readonly #certificate: CertificateRenewer;
  readonly #roles: RoleFollower;

  constructor(parts: MembershipOptions) {
    this.#options = parts;
    this.#log = parts.log;
    this.#roles = new RoleFollower({
      log: parts.log,
      role: () => this.#state?.role,
      switchRole: () => this.#switchRole(),
    });
    this.#certificate = new CertificateRenewer({
      identity: parts.identity,
      hostname: parts.hostname,
      managers: () => this.#current().managers.map(({ addr }) => dialAddress(addr, this.#current())),
      onRootRemoved: () => this.#worker?.reconnect(),
      log: parts.log,
    });
  }

  /** Resumes from the stored state. */
  async start(): Promise<void> {
    const { identity } = this.#options;
    await identity.finishTls();
    this.#state = await identity.readState();
    if (this.#state === undefined) {
      return;
    }
    if (
      this.#state.managerOrigin?.kind === 'restore' &&
      readIssuedIdentity(this.#options.raftDir) === undefined
    ) {
      this.#log.warn({}, 'rolling back an interrupted restore: no cluster state had been written');
      await this.#reset();
      return;
    }
    if (this.#state.nodeId === '') {
      // An init was interrupted. The manager's state records how far it got.
      await this.#finishInit(this.#state).catch((error: unknown) => {
        this.#error = errorMessage(error);
        this.#log.error({ err: this.#error }, 'failed to complete an interrupted init');
      });
      return;
    }
    if (this.#state.role === 'manager') {
      this.#startManager(this.#state);
    }
    await this.#startWorker();
  }

  /**
   * Stops, leaving containers and the manager running. `isRestart` notifies the leader that the agent is only restarting.
   */
  async stop(options: { readonly isRestart?: boolean } = {}): Promise<void> {
    this.#certificate.stop();
    this.#addressChange?.stop();
    await this.#options.manager?.detach();
    await this.#worker?.stop(options);
  }

  info(): Promise<NodeControlInfo> {
    const state = this.#state;
    const isMember = state !== undefined && state.nodeId !== '';
    return Promise.resolve({
      state: this.#isLocked
        ? 'locked'
        : this.#error !== ''
          ? 'error'
          : isMember
            ? 'active'
            : this.#isChanging
              ? 'pending'
              : 'inactive',
      nodeId: state?.nodeId ?? '',
      nodeAddr: state?.advertiseAddr ?? '',
      isManager: isMember && state.role === 'manager',
      error: this.#error,
      isConnected: this.#worker?.isConnected === true,
      certificateProblem: this.#certificate.problem,
      managers: (state?.managers ?? []).map(({ nodeId, addr }) => ({ nodeId, addr })),
      ...portInfoOf(state, this.#options),
    });
  }

  async init(options: SwarmInitOptions): Promise<string> {
    // Outside a swarm, `forceNewCluster` is a normal init, as in Docker.
    return options.forceNewCluster === true && this.#state !== undefined
      ? this.#exclusively(() => this.#forceNewCluster(options, this.#current()))
      : this.#enterCluster(() => this.#createCluster(options, undefined));
  }

  async restore(options: SwarmInitOptions, backup: BackupSource): Promise<string> {
    return this.#enterCluster(() => this.#createCluster(options, backup));
  }

  /** Creates a cluster, or restores one from a backup, with this host as its first manager. */
  async #createCluster(options: SwarmInitOptions, backup: BackupSource | undefined): Promise<string> {
    const manager = this.#requireManager();
    const addresses = addressesForInit(options, this.#options);
    const { dataPathAddr, dataPathPort } = addresses;
    const state: MembershipState = {
      v: 1,
      nodeId: '',
      clusterId: '',
      role: 'manager',
      managers: [],
      ...addresses,
      ...(options.availability === undefined ? {} : { availability: options.availability }),
      managerOrigin: { kind: backup === undefined ? 'bootstrap' : 'restore' },
    };
    const { identity, hostname, networks } = this.#options;
    const encryptNetworks = !backup && (await chooseEncryption(options, addresses, networks.encryption));
    const host = { hostname, dataPathAddr, dataPathPort, hostNetworks: networks.hostNetworks() };
    await this.#deleteClusterState();
    await identity.writeKey(generateKeyAndCsr().keyPem);
    await identity.writeBootstrap(bootstrapSettings({ ...options, encryptNetworks }, host));
    await identity.writeState(state);
    try {
      if (backup !== undefined) {
        this.#startManager(state);
        await manager.waitReady(INIT_TIMEOUT_MS);
        await sendBackup(manager.socketPath, backup);
      }
      return await this.#finishInit(state);
    } catch (error) {
      await this.#reset();
      throw error;
    }
  }

  /** Disaster recovery: continues as the only manager after the others are permanently lost. */
  async #forceNewCluster(options: SwarmInitOptions, state: MembershipState): Promise<string> {
    const manager = this.#requireManager();
    const { identity } = this.#options;
    const next = soleManagerState(state, addressesForRecovery(options, this.#options, state));
    this.#assertUnlocked();
    await identity.writeState(next);
    this.#state = next;
    await manager.stop();
    this.#startManager(next);
    await manager.waitReady(MANAGER_READY_TIMEOUT_MS);
    this.#assertUnlocked();
    await this.#markManagerInitialized();
    this.#worker?.reconnect();
    await this.#waitConnected();
    this.#log.warn({ nodeId: next.nodeId }, 'this node is now the only manager');
    return next.nodeId;
  }

  async join(options: SwarmJoinOptions): Promise<readonly string[]> {
    return this.#enterCluster(async () => {
      const addrs = options.remoteAddrs.map(managerAddress);
      const { addresses, warnings } = await planJoin(options, this.#options);
      const { hostname, identity } = this.#options;
      await this.#deleteClusterState();
      const { keyPem, csrPem } = generateKeyAndCsr();
      const issued = await joinWithToken(addrs, {
        token: options.joinToken,
        csrPem,
        hostname,
        ...(options.availability === undefined ? {} : { availability: options.availability }),
      });
      if (issued.role === 'manager') {
        this.#requireManager();
      }
      const managers =
        issued.managers.length > 0 ? issued.managers : addrs.map((addr) => ({ nodeId: '', addr }));
      const state: MembershipState = {
        v: 1,
        nodeId: issued.nodeId,
        clusterId: issued.clusterId,
        role: issued.role,
        managers: [...managers],
        ...addresses,
        ...(issued.role === 'manager'
          ? { managerOrigin: { kind: 'join' as const, addrs: managers.map(({ addr }) => addr) } }
          : {}),
      };
      await identity.writeTls({ certificatePem: issued.certificatePem, caPem: issued.caPem, keyPem });
      await identity.writeState(state);
      this.#state = state;
      await this.#finishJoin(state);
      return warnings;
    });
  }

  async leave({ force }: { readonly force: boolean }): Promise<void> {
    const state = this.#current();
    if (state.role === 'manager' && !force) {
      throw MEMBERSHIP_ERRORS.managerLeaving(state.managers.length);
    }
    await this.#exclusively(async () => {
      await this.#worker?.leave(LEAVE_TIMEOUT_MS);
      await this.#reset();
      this.#log.info({ nodeId: state.nodeId }, 'node left the cluster');
    });
  }

  async unlock(key: string): Promise<void> {
    const { manager } = this.#options;
    if (this.#state === undefined) {
      throw MEMBERSHIP_ERRORS.outside();
    }
    if (manager === undefined || !this.#isLocked) {
      throw MEMBERSHIP_ERRORS.notLocked();
    }
    await postToManager(manager.socketPath, '/unlock', { body: JSON.stringify({ key }) });
    await manager.waitReady(MANAGER_READY_TIMEOUT_MS);
    await this.#markManagerInitialized();
  }

  get #isLocked(): boolean {
    return this.#state?.role === 'manager' && this.#options.manager?.isLocked === true;
  }

  #assertUnlocked(): void {
    if (this.#isLocked) {
      throw MEMBERSHIP_ERRORS.locked();
    }
  }

  /** Runs a change that requires the host to be outside a swarm. */
  async #enterCluster<T>(action: () => Promise<T>): Promise<T> {
    if (this.#state !== undefined) {
      throw MEMBERSHIP_ERRORS.inside();
    }
    return this.#exclusively(action);
  }

  async #exclusively<T>(action: () => Promise<T>): Promise<T> {
    if (this.#isChanging) {
      throw new SwarmError(
        'unavailable',
        'another init, join or leave is in progress on this host; try again',
      );
    }
    this.#isChanging = true;
    this.#error = '';
    try {
      return await action();
    } finally {
      this.#isChanging = false;
    }
  }

  #requireManager(): ManagerProcess {
    const { manager } = this.#options;
    if (manager === undefined) {
      throw new SwarmError(
        'failed_precondition',
        'this host can only be a worker: no manager is installed with swarmd; set its path with --manager-bin',
      );
    }
    return manager;
  }

  #startManager(state: MembershipState): void {
    const manager = this.#requireManager();
    manager.start(state, originOf(state));
    if (state.managerOrigin?.kind === 'force') {
      // The command can time out or be interrupted. A second forced start would split the cluster.
      manager.whenServing(() => this.#markManagerInitialized());
    }
  }

  /** Waits for the manager to issue the first node identity, then starts the worker with it. */
  async #finishInit(state: MembershipState): Promise<string> {
    const { identity, raftDir } = this.#options;
    const manager = this.#requireManager();
    this.#startManager(state);
    const issued = await waitForIssuedIdentity(raftDir, manager);
    const keyPem = (await identity.readKey()) ?? '';
    await identity.writeTls({ certificatePem: issued.certificatePem, caPem: issued.caPem, keyPem });
    const { managerOrigin: _done, ...rest } = state;
    this.#state = {
      ...rest,
      nodeId: issued.nodeId,
      clusterId: issued.clusterId,
      managers: [{ nodeId: issued.nodeId, addr: ownManagerAddress(state) }],
    };
    await identity.writeState(this.#state);
    manager.markInitialized();
    await this.#startWorker();
    await manager.waitReady(INIT_TIMEOUT_MS);
    if (!(await this.#connectsWithin(INIT_TIMEOUT_MS))) {
      throw MEMBERSHIP_ERRORS.initTimeout(await manager.lastLogLine());
    }
    return issued.nodeId;
  }

  async #finishJoin(state: MembershipState): Promise<void> {
    if (state.role === 'manager') {
      this.#startManager(state);
    }
    await this.#startWorker();
    if (state.role === 'manager') {
      await this.#requireManager().waitReady(MANAGER_READY_TIMEOUT_MS);
      await this.#markManagerInitialized();
    }
    await this.#waitConnected();
  }

  /** Makes later manager restarts resume from the state on disk. */
  async #markManagerInitialized(): Promise<void> {
    this.#options.manager?.markInitialized();
    if (this.#state?.managerOrigin !== undefined) {
      const { managerOrigin: _done, ...rest } = this.#state;
      this.#state = rest;
      await this.#options.identity.writeState(rest);
    }
  }

  #connectsWithin(timeoutMs: number): Promise<boolean> {
    return pollUntil(() => this.#worker?.isConnected === true, { timeoutMs, intervalMs: 10 });
  }

  async #waitConnected(): Promise<void> {
    if (!(await this.#connectsWithin(JOIN_TIMEOUT_MS))) {
      throw MEMBERSHIP_ERRORS.joinTimeout();
    }
  }

  async #startWorker(): Promise<void> {
    const worker = this.#options.newWorker({
      state: () => this.#current(),
      welcomed: ({ dataPathPort }) => {
        this.#patchState({ dataPathPort });
      },
      managersChanged: (managers) => {
        this.#patchState({ managers: this.#state ? withOwnManager(this.#state, managers) : [] });
      },
      managerMoved: (manager) => {
        const isUsed = this.#worker?.isConnected === false;
        this.#patchState(isUsed ? withAnnounced(this.#current(), manager) : {});
        return isUsed;
      },
      roleRequested: (role) => {
        this.#roles.follow(role);
      },
      updateTrust: async (caPem) => {
        const tls = await this.#certificate.trust(caPem);
        if (this.#state?.role === 'manager') {
          await waitForManagerToLoad(this.#options.raftDir, tls);
        }
      },
      removed: () => {
        this.#handleRemoval();
      },
    });
    this.#worker = worker;
    await worker.start();
    this.#certificate.start();
    this.#addressChange = new AddressChange(this.#options, {
      state: () => this.#current(),
      patch: this.#patchState.bind(this),
      worker,
      renewCertificate: () => this.#certificate.renew(),
    });
    await this.#addressChange.start();
  }

  #current(): MembershipState {
    if (this.#state === undefined) {
      throw MEMBERSHIP_ERRORS.outside();
    }
    return this.#state;
  }

  #patchState(patch: Partial<MembershipState>): void {
    const state = this.#state;
    if (state === undefined || JSON.stringify({ ...state, ...patch }) === JSON.stringify(state)) {
      return;
    }
    this.#state = { ...state, ...patch };
    this.#options.identity.writeState(this.#state).catch((error: unknown) => {
      this.#log.error({ err: errorMessage(error) }, 'failed to write the node state');
    });
  }

  /** Handles a promotion or demotion: renews the certificate, then starts or stops the manager. */
  async #switchRole(): Promise<NodeRole> {
    const { role } = await this.#certificate.renew();
    await (role === 'manager' ? this.#becomeManager() : this.#becomeWorker());
    this.#worker?.reconnect();
    return role;
  }

  async #becomeManager(): Promise<void> {
    const state = this.#current();
    if (state.role === 'manager') {
      return;
    }
    const manager = this.#requireManager();
    await rm(this.#options.raftDir, { recursive: true, force: true });
    const next: MembershipState = {
      ...state,
      role: 'manager',
      managerOrigin: { kind: 'join', addrs: state.managers.map(({ addr }) => addr) },
    };
    this.#state = next;
    await this.#options.identity.writeState(next);
    this.#startManager(next);
    await manager.waitReady(MANAGER_READY_TIMEOUT_MS);
    await this.#markManagerInitialized();
    this.#log.info({}, 'this node is now a manager');
  }

  async #becomeWorker(): Promise<void> {
    const state = this.#current();
    if (state.role === 'worker') {
      return;
    }
    await this.#options.manager?.stop();
    await retireRaftLog(this.#options.raftDir, this.#log);
    this.#state = formerManagerState(state);
    await this.#options.identity.writeState(this.#state);
    this.#log.info({}, 'this node is now a worker');
  }

  #handleRemoval(): void {
    void this.#exclusively(async () => {
      this.#log.warn({}, 'this node was removed from the cluster');
      await this.#worker?.erase();
      await this.#reset();
    }).catch((error: unknown) => {
      this.#log.error({ err: errorMessage(error) }, 'failed to clean up after removal from the cluster');
    });
  }

  /** Stops the worker and the manager, and deletes the identity and the cluster state. */
  async #reset(): Promise<void> {
    this.#certificate.stop();
    this.#addressChange?.stop();
    const worker = this.#worker;
    this.#worker = undefined;
    this.#state = undefined;
    await worker?.stop();
    await this.#options.manager?.stop();
    await this.#deleteClusterState();
  }

  async #deleteClusterState(): Promise<void> {
    await this.#options.identity.clear();
    await rm(this.#options.raftDir, { recursive: true, force: true });
    await rm(join(this.#options.dataRoot, 'postgres'), { recursive: true, force: true });
  }
}
