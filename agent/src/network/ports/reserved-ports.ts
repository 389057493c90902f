import { pollTimers, resolvesWithin } from '@skep/io/timers';
import { every } from '@skep/kernel';
import { clusterReservedPorts, type ReservedPort } from '@skep/model/reserved-ports';
import { WirePortSettings } from '@skep/wire';
import type { Logger } from 'pino';
import { z } from 'zod';

import { CoalescingRunner } from '../../process/coalescing-runner.ts';
import { StateFile } from '../state/state-file.ts';
import { claimedPorts, nextClaims, portKeyOf, type DaemonClaim } from './daemon-claims.ts';
import {
  listenerFingerprint,
  observeListeners,
  type HostListener,
  type ListenAddress,
} from './host-listeners.ts';
import type { PortPolicy } from './host-ports.ts';
import { observeConfiguredSsh } from './ssh-config.ts';

const SavedAddress = z.object({ protocol: z.string(), port: z.int(), address: z.string().optional() });
/** Parsing drops the fields that are not persisted. No time is stored, so each delay starts again with swarmd. */
const ReservedPortsFile = z.object({
  settings: WirePortSettings.omit({ publishIpv6: true }).strip(),
  claims: z.array(SavedAddress.extend({ purpose: z.enum(['ssh', 'process']) })),
  configuredSsh: z.array(SavedAddress).default([]),
});
type ReservedPortsFile = z.infer<typeof ReservedPortsFile>;

export interface ReservedPortsOptions {
  readonly stateDir: string;
  readonly logger: Logger;
  /** Returns the ports of Skep itself on this host. */
  readonly nodePorts?: () => readonly ReservedPort[];
  /** Identifies the processes of the ingress proxy, which are not daemons of the host. */
  readonly proxyRunDir?: string;
}

const HOST = { listenerFingerprint, observeListeners, observeConfiguredSsh };
const POLL_MS = 2000;
const CONFLICT_TTL_MS = 3000;
const SSH_CONFIG_INTERVAL_MS = 60_000;
/** systemd can be slow during boot. After this time, the start continues with the saved SSH configuration. */
const SSH_CONFIG_WAIT_MS = 5000;

/**
 * Tracks the ports that this host must not publish: those of Skep, of the cluster's settings and of the host's daemons.
 * They are persisted, because after a reboot containers start before the managers respond.
 */
export class ReservedPorts implements PortPolicy {
  readonly #options: ReservedPortsOptions;
  readonly #onChange: () => void;
  readonly #host: typeof HOST;
  readonly #file: StateFile<ReservedPortsFile>;
  readonly #scans = new CoalescingRunner(() => this.#scan(), 'the network manager is shut down');
  #settings: ReservedPortsFile['settings'] = {};
  #claims: readonly DaemonClaim[] = [];
  #reserved: readonly ReservedPort[] = [];
  #saved = '';
  /** The time of each port's last conflict. */
  readonly #conflicts = new Map<string, number>();
  #fingerprint: string | undefined;
  #listeners: readonly HostListener[] = [];
  #configuredSsh: readonly ListenAddress[] = [];
  #sshQueryDueAtMs = 0;
  #sshQuery: Promise<void> | undefined;
  readonly #failing = new Set<string>();
  #stopPolling: (() => void) | undefined;

  /** `onChange` is called when the ports of the host's daemons have changed. */
  constructor(options: ReservedPortsOptions, onChange: () => void, host: typeof HOST = HOST) {
    this.#host = host;
    this.#options = options;
    this.#onChange = onChange;
    this.#file = new StateFile(options.stateDir, 'reserved-ports.json', ReservedPortsFile);
  }

  async start(): Promise<void> {
    try {
      const saved = this.#file.read() ?? { settings: {}, claims: [], configuredSsh: [] };
      this.#settings = saved.settings;
      this.#claims = saved.claims;
      this.#configuredSsh = saved.configuredSsh;
      this.#saved = JSON.stringify(saved);
    } catch (err) {
      this.#options.logger.warn({ err }, 'failed to read the saved reserved ports');
    }
    await this.#scans.run();
    await resolvesWithin(Promise.resolve(this.#sshQuery), SSH_CONFIG_WAIT_MS);
    this.#stopPolling = every(pollTimers, POLL_MS, () => this.#scanSoon());
  }

  list(): ReservedPort[] {
    return [...(this.#options.nodePorts?.() ?? []), ...this.#reserved];
  }

  /** The last settings from the managers, also after a restart. */
  get settings(): ReservedPortsFile['settings'] {
    return this.#settings;
  }

  setSettings(settings: ReservedPortsFile['settings'] = {}): void {
    this.#settings = settings;
    this.#update();
  }

  noteConflict(key: string): void {
    const isNew = !this.#conflicts.has(key);
    this.#conflicts.set(key, performance.now());
    if (isNew) {
      this.#scanSoon();
    }
  }

  async close(): Promise<void> {
    this.#stopPolling?.();
    await this.#scans.close();
  }

  #scanSoon(): void {
    // A scan is rejected only after `close`.
    this.#scans.run().catch(() => undefined);
  }

  async #scan(): Promise<void> {
    const contested = new Set(this.#conflicts.keys());
    for (const [key, atMs] of this.#conflicts) {
      if (performance.now() - atMs > CONFLICT_TTL_MS) {
        this.#conflicts.delete(key);
      }
    }
    await this.#attempt('list the listening ports of the host', () =>
      this.#observe([...contested, ...this.#claims.map(portKeyOf)]),
    );
    if (performance.now() >= this.#sshQueryDueAtMs) {
      this.#sshQuery ??= this.#querySsh();
    }
    this.#updateClaims(contested);
  }

  #updateClaims(contested: ReadonlySet<string>): void {
    this.#claims = nextClaims(this.#claims, {
      listeners: this.#listeners,
      configuredSsh: this.#configuredSsh,
      contested,
      takeoverDelayMs: this.#settings.takeoverDelayMs ?? 0,
      nowMs: performance.now(),
    });
    const before = JSON.stringify(this.#reserved);
    this.#update();
    if (JSON.stringify(this.#reserved) !== before) {
      this.#onChange();
    }
  }

  /** Finding the process of a socket is expensive, so it is done only after a listener has changed. */
  async #observe(watched: readonly string[]): Promise<void> {
    const udpPorts = watched.filter((key) => key.startsWith('udp/')).map((key) => Number(key.split('/')[1]));
    const fingerprint = await this.#host.listenerFingerprint(new Set(udpPorts));
    if (fingerprint !== this.#fingerprint) {
      this.#listeners = await this.#host.observeListeners(this.#options.proxyRunDir);
      this.#fingerprint = fingerprint;
      this.#sshQueryDueAtMs = 0;
    }
  }

  /** After a failure, the last known configuration applies, and the next scan queries again. */
  async #querySsh(): Promise<void> {
    this.#sshQueryDueAtMs = performance.now() + SSH_CONFIG_INTERVAL_MS;
    const isKnown = await this.#attempt('read the configuration of the SSH server', async () => {
      this.#configuredSsh = await this.#host.observeConfiguredSsh();
    });
    this.#sshQuery = undefined;
    if (!isKnown) {
      this.#sshQueryDueAtMs = 0;
    } else if (!this.#scans.isClosed) {
      this.#updateClaims(new Set());
    }
  }

  /** Returns whether `work` succeeded. Only the first of consecutive failures is a warning. */
  async #attempt(action: string, work: () => Promise<void>): Promise<boolean> {
    try {
      await work();
      this.#failing.delete(action);
      return true;
    } catch (err) {
      this.#options.logger[this.#failing.has(action) ? 'debug' : 'warn']({ err }, `failed to ${action}`);
      this.#failing.add(action);
      return false;
    }
  }

  #update(): void {
    this.#reserved = [
      ...clusterReservedPorts(this.#settings),
      ...claimedPorts(this.#claims, this.#configuredSsh),
    ];
    const content = ReservedPortsFile.parse({
      settings: this.#settings,
      claims: this.#claims,
      configuredSsh: this.#configuredSsh,
    });
    if (JSON.stringify(content) !== this.#saved) {
      this.#saved = JSON.stringify(content);
      try {
        this.#file.write(content, { isDurable: true });
      } catch (err) {
        this.#options.logger.error({ err }, 'failed to save the reserved ports');
      }
    }
  }
}
