import { Mutex } from '@skep/io/concurrency';
import { sleep } from '@skep/io/timers';
import { errorMessage, isDeepEqual } from '@skep/kernel';
import {
  WIREGUARD_LABEL,
  WIREGUARD_PROBLEM_LABEL,
  formatWireGuardLabel,
} from '@skep/model/network-encryption';
import type { WireGuardPeer } from '@skep/wire';
import type { Logger } from 'pino';

import type { EncryptionStatus } from '../api/network-api.ts';
import { StateFile } from '../state/state-file.ts';
import type { ClusterTopology } from '../state/state.ts';
import { AnnouncedKeys, pruneAnnouncedKeys, recordSwitch, withAnnouncedKeys } from './announced-keys.ts';
import { KeyRotator } from './key-rotator.ts';
import { KeyPair, isRotationDue, newKeyPair } from './node-keys.ts';
import { RotationChannel, type KeySwitch } from './rotation-channel.ts';
import { SilentPeers } from './silent-peers.ts';
import { TunnelDevice, type TunnelDeviceOptions } from './tunnel-device.ts';
import { formatPeers, type TunnelPeer, type TunnelPlan } from './tunnel-plan.ts';

/** A deleted device or a dead wireguard-go is noticed within one tick. */
const TICK_MS = 1000;
/** Interval between checks of the handshakes or, without a tunnel, of the host. */
const CHECK_MS = 15_000;
/**
 * A node follows a peer's switch after this delay, so that the peer is first. The peer then queues its packets until
 * this node starts the handshake. In the other order, this node would drop them.
 */
const FOLLOW_DELAY_MS = 20;
const DISABLED = 'wireguard-port of swarmd is 0; set it to a free UDP port';

export interface NetworkEncryptionOptions extends TunnelDeviceOptions {
  readonly stateDir: string;
  /** 0 disables encrypted networks on this node. */
  readonly port: number;
  readonly logger: Logger;
}

/** Owns this node's WireGuard key and keeps its tunnel in the planned state. */
export class NetworkEncryption {
  readonly #options: NetworkEncryptionOptions;
  readonly #device: TunnelDevice;
  readonly #keyFile: StateFile<KeyPair>;
  readonly #announcedFile: StateFile<AnnouncedKeys>;
  readonly #channel = new RotationChannel({
    isPeer: (address) => this.#plan?.peers?.some((peer) => peer.address === address) === true,
    onSwitch: (change) => void this.#followSwitch(change),
  });
  readonly #silentPeers = new SilentPeers();
  readonly #mutex = new Mutex();
  readonly #rotator: KeyRotator;
  #key: KeyPair;
  #isStored: boolean;
  #announced: AnnouncedKeys;
  #storedAnnounced: AnnouncedKeys;
  #self: WireGuardPeer | undefined;
  #plan: TunnelPlan | undefined;
  /** Why this node cannot have a tunnel. */
  #obstacle: string | undefined;
  /** Why the plan was not applied. */
  #failure: string | undefined;
  #silent: readonly TunnelPeer[] = [];
  #listener: ((status: EncryptionStatus) => void) | undefined;
  #reportedLabels: Record<string, string> | undefined;
  #isConnected = (): boolean => false;
  #timer: NodeJS.Timeout | undefined;
  #ticks = 0;
  #isClosed = false;

  constructor(options: NetworkEncryptionOptions) {
    this.#options = options;
    this.#device = new TunnelDevice(options);
    this.#keyFile = new StateFile(options.stateDir, 'wireguard.json', KeyPair);
    this.#announcedFile = new StateFile(options.stateDir, 'wireguard-peers.json', AnnouncedKeys);
    this.#announced = this.#read(this.#announcedFile) ?? {};
    this.#storedAnnounced = this.#announced;
    const stored = this.#read(this.#keyFile);
    this.#key = stored ?? newKeyPair(Date.now(), 0);
    this.#isStored = stored !== undefined;
    this.#rotator = new KeyRotator({
      channel: this.#channel,
      logger: options.logger,
      isDue: () =>
        !this.#isClosed && this.#plan !== undefined && this.#isRotationDue() && this.#device.exists,
      peers: () => this.#peers(),
      observe: () => this.#mutex.run(() => this.#device.observe()),
      switchKey: () => this.#mutex.run(() => this.#switchKey()),
    });
  }

  /** Checks whether this host can encrypt. A tunnel from before a restart is not touched. */
  async start(): Promise<void> {
    await this.#checkHost();
    this.#scheduleTick();
  }

  get port(): number {
    return this.#options.port;
  }

  /** Why containers cannot join an encrypted network on this node, with the remedy. */
  get obstacle(): string | undefined {
    return this.#obstacle;
  }

  /** Checks the host again, and returns {@link obstacle}. */
  async checkObstacle(): Promise<string | undefined> {
    await this.#mutex.run(() => this.#checkHost());
    return this.#obstacle;
  }

  /** The engine label that publishes this node's public key, or the reason that it has none. */
  labels(): Record<string, string> {
    const { publicKey, generation } = this.#key;
    return this.#obstacle === undefined
      ? { [WIREGUARD_LABEL]: formatWireGuardLabel({ publicKey, port: this.#options.port, generation }) }
      : { [WIREGUARD_PROBLEM_LABEL]: this.#obstacle };
  }

  watch(listener: (status: EncryptionStatus) => void, isConnected: () => boolean): void {
    this.#listener = listener;
    this.#reportedLabels = undefined;
    this.#isConnected = isConnected;
  }

  /**
   * Records the cluster state for the next {@link apply}. The key is on disk only while the node is in a cluster, so that
   * hosts from one disk image get different keys.
   */
  setCluster(cluster: ClusterTopology | undefined): void {
    this.#self = cluster?.wireguardPeers?.find(({ nodeId }) => nodeId === cluster.self.nodeId);
    if (cluster === undefined) {
      this.#key = newKeyPair(Date.now(), 0);
      this.#keyFile.remove();
    } else if (!this.#isStored) {
      // Not synced: a node that has lost its key publishes a new one.
      this.#keyFile.write(this.#key, { isDurable: false });
    }
    this.#isStored = cluster !== undefined;
  }

  /** Applies the plan. A failure is reported and retried, so that it does not affect other networks. */
  apply(plan: TunnelPlan | undefined): Promise<void> {
    return this.#mutex.run(async () => {
      const isNewTunnel = this.#plan === undefined && plan !== undefined;
      this.#plan = plan;
      // Without a timer, a tick is running and schedules the next one.
      if (isNewTunnel && this.#timer !== undefined) {
        this.#scheduleTick();
      }
      await this.#reconcile();
      this.#notify(false);
    });
  }

  /** Stops following the plan. The tunnel stays. */
  async close(): Promise<void> {
    await this.#stop();
    this.#device.close();
  }

  async removeAll(): Promise<void> {
    await this.#stop();
    await this.#device.removeAll();
  }

  async #stop(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await this.#mutex.run(() => Promise.resolve());
    this.#channel.close();
  }

  /** The planned peers, with the keys that they use now. */
  #peers(): TunnelPeer[] {
    return withAnnouncedKeys(this.#plan?.peers ?? [], this.#announced);
  }

  async #reconcile(): Promise<void> {
    const { port, logger } = this.#options;
    const plan = this.#plan;
    const before = this.#failure;
    try {
      if (plan === undefined) {
        this.#silent = [];
        this.#channel.close();
        await this.#device.remove();
        if (this.#isRotationDue()) {
          this.#replaceKey();
        }
      } else {
        await this.#applyTunnel(plan);
        this.#obstacle = port === 0 ? DISABLED : undefined;
      }
      this.#failure = undefined;
    } catch (error) {
      this.#failure = errorMessage(error);
      // While the device exists, the key stays published, so that the peers keep their sessions.
      this.#obstacle = plan === undefined || this.#device.exists ? this.#obstacle : this.#failure;
      logger[before === this.#failure ? 'debug' : 'error'](
        { err: this.#failure },
        'failed to set up the WireGuard tunnel',
      );
    }
  }

  async #applyTunnel(plan: TunnelPlan): Promise<void> {
    const { port } = this.#options;
    if (this.#device.ensureNamespace()) {
      this.#channel.close();
    }
    if (port === 0) {
      await this.#device.removeDevice();
      return;
    }
    await this.#device.apply(plan, {
      ...this.#key,
      port,
      nowMs: Date.now(),
      peers: plan.peers && this.#peers(),
    });
    this.#channel.open(plan.rotationPort, () => this.#device.openSocket(plan.rotationPort));
    if (plan.peers !== undefined) {
      this.#announced = pruneAnnouncedKeys(this.#announced, plan.peers);
      if (!isDeepEqual(this.#announced, this.#storedAnnounced)) {
        this.#announcedFile.write(this.#announced, { isDurable: false });
        this.#storedAnnounced = this.#announced;
      }
    }
  }

  #isRotationDue(): boolean {
    // A key that no tunnel uses does not expire. Without a leader, new peers could not get the next one.
    const canExpire = this.#plan !== undefined && this.#isConnected();
    return isRotationDue(this.#key, { self: this.#self, canExpire, nowMs: Date.now() });
  }

  /** Stores a new key, which the next reconcile pass applies. Returns false if the old key stays. */
  #replaceKey(): boolean {
    const { logger } = this.#options;
    const key = newKeyPair(Date.now(), this.#self?.rotation?.generation ?? 0);
    try {
      this.#keyFile.write(key, { isDurable: true, mustSucceed: true });
    } catch (err) {
      logger.warn({ err }, 'failed to store a new WireGuard key; keeping the current key');
      return false;
    }
    this.#key = key;
    logger.info({ publicKey: key.publicKey }, 'rotated the WireGuard key');
    return true;
  }

  async #switchKey(): Promise<void> {
    const from = this.#key.publicKey;
    if (this.#isClosed || !this.#isRotationDue() || !this.#replaceKey()) {
      return;
    }
    const addresses = this.#peers().map(({ address }) => address);
    await this.#channel.announceAndFlush(addresses, from, this.#key.publicKey);
    await this.#reconcile();
    // Starts the handshake with each peer that has switched first, and would otherwise retry after 5 seconds.
    await this.#channel.announce(addresses, from, this.#key.publicKey);
    this.#notify(false);
  }

  async #followSwitch(change: KeySwitch): Promise<void> {
    await sleep(FOLLOW_DELAY_MS);
    await this.#mutex.run(async () => {
      const announced = recordSwitch(this.#announced, this.#plan?.peers ?? [], change);
      if (!this.#isClosed && announced !== this.#announced) {
        this.#announced = announced;
        await this.#reconcile();
      }
    });
  }

  async #checkHost(): Promise<void> {
    const { port } = this.#options;
    this.#obstacle =
      port === 0 ? DISABLED : this.#device.exists ? undefined : await this.#device.obstacle(port);
  }

  /** Ticks every second only while there is a tunnel. */
  #scheduleTick(): void {
    clearTimeout(this.#timer);
    if (this.#isClosed || this.#options.port === 0) {
      return;
    }
    this.#timer = setTimeout(
      () => {
        this.#timer = undefined;
        this.#mutex
          .run(() => this.#tick())
          .then(() => this.#rotator.rotateIfDue())
          .catch((err: unknown) => {
            this.#options.logger.warn({ err }, 'failed to check the WireGuard tunnel');
          })
          .finally(() => {
            this.#scheduleTick();
          });
      },
      this.#plan === undefined ? CHECK_MS : TICK_MS,
    ).unref();
  }

  async #tick(): Promise<void> {
    this.#ticks += 1;
    if (this.#plan === undefined) {
      await this.#checkHost();
      this.#notify(true);
      return;
    }
    const isCheckDue = this.#ticks % (CHECK_MS / TICK_MS) === 0;
    const isLost = this.#obstacle === undefined && !this.#device.exists;
    if (isCheckDue || isLost) {
      // The device may vanish during the observation. The reconcile pass then recreates it.
      const state = isLost ? undefined : await this.#device.observe().catch(() => undefined);
      this.#silent = state === undefined ? [] : this.#silentPeers.observe(this.#peers(), state, Date.now());
      await this.#reconcile();
      this.#notify(isCheckDue);
    }
  }

  /** `isRetryDue` limits how often a key that the leader has not stored is sent again. */
  #notify(isRetryDue: boolean): void {
    const cause = this.#plan === undefined ? undefined : (this.#failure ?? this.#obstacle);
    const peers = formatPeers(this.#silent);
    const labels = this.labels();
    const hasNewLabels = !isDeepEqual(labels, this.#reportedLabels);
    this.#reportedLabels = labels;
    this.#listener?.({
      hasNewLabels,
      isUnpublished: isRetryDue && this.#self !== undefined && this.#self.publicKey !== this.#key.publicKey,
      failed: cause === undefined ? undefined : { cause },
      blocked: peers === '' ? undefined : { peers: peers.slice(0, 1024), port: String(this.#options.port) },
    });
  }

  #read<T>(file: StateFile<T>): T | undefined {
    try {
      return file.read();
    } catch {
      // The error is not logged, because a JSON error quotes the file.
      this.#options.logger.warn('a WireGuard key file is unreadable; replacing it');
      return undefined;
    }
  }
}
