import { Mutex } from '@skep/io/concurrency';
import { errorMessage } from '@skep/kernel';
import { WIREGUARD_LABEL, WIREGUARD_PROBLEM_LABEL, formatWireGuardLabel } from '@skep/model';
import type { WireGuardPeer } from '@skep/wire';
import type { Logger } from 'pino';

import type { EncryptionStatus } from '../api/network-api.ts';
import { StateFile } from '../state/state-file.ts';
import type { ClusterNetworkState } from '../state/state.ts';
import { NodeKeys, advanceKeys, newKeyPair } from './node-keys.ts';
import { SilentPeers, hasDisconnectedPeer } from './silent-peers.ts';
import { TunnelDevice, type TunnelDeviceOptions } from './tunnel-device.ts';
import type { TunnelPeer, TunnelPlan } from './tunnel-plan.ts';

/** A deleted device or a dead wireguard-go is noticed within one tick. */
const TICK_MS = 1000;
/** Ticks between checks of the handshakes and of the host. */
const CHECK_TICKS = 15;
const NAMES_MAX = 4;
const DISABLED = 'wireguard-port of swarmd is 0; set it to a free UDP port';

export interface NetworkEncryptionOptions extends TunnelDeviceOptions {
  readonly stateDir: string;
  /** 0 disables encrypted networks on this node. */
  readonly port: number;
  readonly logger: Logger;
}

/** Owns this node's WireGuard keys and keeps its tunnel in the planned state. */
export class NetworkEncryption {
  readonly #options: NetworkEncryptionOptions;
  readonly #device: TunnelDevice;
  readonly #file: StateFile<NodeKeys>;
  readonly #silentPeers = new SilentPeers();
  readonly #mutex = new Mutex();
  #keys: NodeKeys;
  #isStored: boolean;
  #self: WireGuardPeer | undefined;
  #plan: TunnelPlan | undefined;
  /** Why this node cannot have a tunnel. */
  #obstacle: string | undefined;
  /** Why the plan was not applied. */
  #failure: string | undefined;
  #silent: readonly TunnelPeer[] = [];
  #listener: ((status: EncryptionStatus) => void) | undefined;
  #isConnected = (): boolean => false;
  #timer: NodeJS.Timeout | undefined;
  #ticks = 0;
  #isClosed = false;

  constructor(options: NetworkEncryptionOptions) {
    this.#options = options;
    this.#device = new TunnelDevice(options);
    this.#file = new StateFile(options.stateDir, 'wireguard.json', NodeKeys);
    const stored = this.#readKeys();
    this.#keys = stored ?? { current: newKeyPair(Date.now(), 0) };
    this.#isStored = stored !== undefined;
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

  /** The engine label that publishes this node's public key, or the reason that it has none. */
  labels(): Record<string, string> {
    const { publicKey, generation } = this.#keys.next ?? this.#keys.current;
    return this.#obstacle === undefined
      ? { [WIREGUARD_LABEL]: formatWireGuardLabel({ publicKey, port: this.#options.port, generation }) }
      : { [WIREGUARD_PROBLEM_LABEL]: this.#obstacle };
  }

  watch(listener: (status: EncryptionStatus) => void, isConnected: () => boolean): void {
    this.#listener = listener;
    this.#isConnected = isConnected;
  }

  /**
   * Records the cluster state for the next {@link apply}. The key is on disk only while the node is in a cluster, so that
   * hosts from one disk image get different keys.
   */
  setCluster(cluster: ClusterNetworkState | undefined): void {
    this.#self = cluster?.wireguardPeers?.find(({ nodeId }) => nodeId === cluster.self.nodeId);
    if (cluster === undefined) {
      this.#keys = { current: newKeyPair(Date.now(), 0) };
      this.#file.remove();
    } else if (!this.#isStored) {
      // Not synced: a node that has lost its key publishes a new one.
      this.#file.write(this.#keys, { isDurable: false });
    }
    this.#isStored = cluster !== undefined;
  }

  /** Applies the plan. A failure is reported and retried, so that it does not affect other networks. */
  apply(plan: TunnelPlan | undefined): Promise<void> {
    return this.#mutex.run(async () => {
      this.#plan = plan;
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
  }

  async #reconcile(): Promise<void> {
    const { port, logger } = this.#options;
    const plan = this.#plan;
    const before = this.#failure;
    try {
      this.#rotate();
      if (plan === undefined) {
        this.#silent = [];
        await this.#device.remove();
      } else {
        this.#device.ensureNamespace();
        await (port === 0
          ? this.#device.removeDevice()
          : this.#device.apply(plan, { ...this.#keys.current, port, peers: plan.peers }));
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

  #rotate({ canExpire = false } = {}): void {
    const input = { self: this.#self, canExpire, nowMs: Date.now(), newKeyPair };
    const keys = advanceKeys(this.#keys, input);
    if (keys === this.#keys) {
      return;
    }
    try {
      // A next key must be on disk before it is published. The switch to it can be repeated after a crash.
      this.#file.write(keys, { isDurable: true, mustSucceed: keys.next !== undefined });
    } catch (err) {
      this.#options.logger.warn({ err }, 'failed to store a new WireGuard key; keeping the current key');
      return;
    }
    this.#keys = keys;
    if (keys.next === undefined) {
      this.#options.logger.info({ publicKey: keys.current.publicKey }, 'rotated the WireGuard key');
    }
  }

  async #checkHost(): Promise<void> {
    const { port } = this.#options;
    this.#obstacle =
      port === 0 ? DISABLED : this.#device.exists ? undefined : await this.#device.obstacle(port);
  }

  #scheduleTick(): void {
    if (this.#isClosed) {
      return;
    }
    this.#timer = setTimeout(() => {
      this.#mutex
        .run(() => this.#tick())
        .catch((err: unknown) => {
          this.#options.logger.warn({ err }, 'failed to check the WireGuard tunnel');
        })
        .finally(() => {
          this.#scheduleTick();
        });
    }, TICK_MS).unref();
  }

  async #tick(): Promise<void> {
    this.#ticks += 1;
    const isCheckDue = this.#ticks % CHECK_TICKS === 0;
    const plan = this.#plan;
    const isLost = plan !== undefined && this.#obstacle === undefined && !this.#device.exists;
    if (!isCheckDue && !isLost) {
      return;
    }
    if (plan === undefined) {
      this.#rotate();
      await this.#checkHost();
    } else {
      // The device may vanish during the observation. The reconcile pass then recreates it.
      const state = isLost ? undefined : await this.#device.observe().catch(() => undefined);
      const { peers = [] } = plan;
      this.#silent = state === undefined ? [] : this.#silentPeers.observe(peers, state, Date.now());
      // Every peer that uses the tunnel must be able to receive the next key from the leader.
      if (state !== undefined && this.#isConnected() && !hasDisconnectedPeer(peers, state, Date.now())) {
        this.#rotate({ canExpire: true });
      }
      await this.#reconcile();
    }
    this.#notify(isCheckDue);
  }

  /** `isRetryDue` limits how often a key that the leader has not stored is sent again. */
  #notify(isRetryDue: boolean): void {
    const cause = this.#plan === undefined ? undefined : (this.#failure ?? this.#obstacle);
    const names = this.#silent.map(
      ({ hostname, address, port }) => `${hostname} (${address}:${String(port)})`,
    );
    const rest = names.length - NAMES_MAX;
    const peers = [...names.slice(0, NAMES_MAX), ...(rest > 0 ? [`+${String(rest)}`] : [])].join(', ');
    const { publicKey } = this.#keys.next ?? this.#keys.current;
    this.#listener?.({
      labels: this.labels(),
      isUnpublished: isRetryDue && this.#self !== undefined && this.#self.publicKey !== publicKey,
      failed: cause === undefined ? undefined : { cause },
      blocked: peers === '' ? undefined : { peers: peers.slice(0, 1024), port: String(this.#options.port) },
    });
  }

  #readKeys(): NodeKeys | undefined {
    try {
      return this.#file.read();
    } catch {
      // The error is not logged, because a JSON error quotes the file.
      this.#options.logger.warn('the WireGuard key file is unreadable; generating a new key');
      return undefined;
    }
  }
}
