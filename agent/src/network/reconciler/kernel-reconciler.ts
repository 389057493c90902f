import { SwarmError, errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';

import { CoalescingRunner } from '../../process/coalescing-runner.ts';
import type { NetworkEncryption } from '../encryption/network-encryption.ts';
import { enableReceiveBatching } from '../encryption/receive-batching.ts';
import type { FastPath } from '../fastpath/fast-path.ts';
import { Firewalls } from '../firewall/firewalls.ts';
import { KernelWriter } from '../kernel/apply.ts';
import type { FailedOp } from '../kernel/apply.ts';
import { isDockerMeshEvent } from '../kernel/docker-engine.ts';
import { KernelCache } from '../kernel/kernel-cache.ts';
import type { KernelObject } from '../kernel/kernel-object.ts';
import { deviceIndexOf } from '../kernel/libc.ts';
import { NetlinkMonitor } from '../kernel/netlink-monitor.ts';
import type { NetlinkEvents } from '../kernel/netlink-monitor.ts';
import { observeKernel } from '../kernel/observe.ts';
import type { Observation } from '../kernel/observe.ts';
import { parseUplinks } from '../kernel/parse-ip.ts';
import { reconcile } from '../kernel/reconcile.ts';
import type { NetworkPlan } from '../plan/plan.ts';
import type { Naming } from '../state/naming.ts';
import { NftTables } from './nft-tables.ts';
import { VipTimeouts } from './vip-timeouts.ts';

export interface KernelReconcilerOptions {
  readonly naming: Naming;
  readonly logger: Logger;
  /** Computes the current desired state. */
  readonly plan: () => NetworkPlan;
  /** Called with each observation of the kernel, before the plan is computed. */
  readonly onObserved: (observation: Observation) => void;
  /** Called after each successful pass, including retries. `isNewTable`: the pass replaced the nft tables. */
  readonly onReconciled: (plan: NetworkPlan, isNewTable: boolean) => void;
  /** Whether a container is being set up with this veth. It is not in the plan yet, and must not be removed. */
  readonly isBeingCreated: (device: string) => boolean;
  readonly fastPath: FastPath;
  readonly encryption: Pick<NetworkEncryption, 'apply' | 'port'>;
  readonly monotonicMs: () => number;
}

export interface ReconcilerStats {
  passes: number;
  problems: readonly string[];
}

type Change = (cache: KernelCache) => void;

/** Backoff after a failed pass. Each retry observes the kernel again. */
const RETRY_MS = [250, 1000, 4000, 15_000] as const;
/** Interval of the periodic resync, which repairs changes by other programs. */
const RESYNC_INTERVAL_MS = 60_000;
/** How long netlink notifications collect before they are read, and the minimum interval between the resyncs that they trigger. */
const POLL_DELAY_MS = 250;
const DRIFT_RESYNC_MS = 500;
/** The minimum interval after lost notifications. A host may change thousands of unrelated routes a second. */
const OVERRUN_RESYNC_MS = 10_000;

/**
 * Reconciles the kernel with the plan. Passes run one at a time, and requests that arrive during a pass share the next
 * one. A pass compares only what has changed since the previous one.
 */
export class KernelReconciler {
  readonly stats: ReconcilerStats = { passes: 0, problems: [] };
  readonly #options: KernelReconcilerOptions;
  readonly #kernel = new KernelWriter();
  #observed: KernelCache | undefined;
  #mustObserve = true;
  /** Changes recorded during an observation, whose result may predate them. */
  #concurrentChanges: Change[] | undefined;
  readonly #nft: NftTables;
  readonly #firewalls: Firewalls;
  readonly #vipTimeouts: VipTimeouts;
  #retries = 0;
  #timer: NodeJS.Timeout | undefined;
  #watch: NetlinkMonitor | undefined;
  #isWatching = false;
  #pollTimer: NodeJS.Timeout | undefined;
  /** Whether another program has changed our objects since the last resync. */
  #hasDrift = false;
  /** Whether notifications were lost since the last resync. */
  #hasLostEvents = false;
  #resyncedAtMs = Number.NEGATIVE_INFINITY;
  readonly #passes = new CoalescingRunner(() => this.#pass(), 'the network manager is shut down');

  constructor(options: KernelReconcilerOptions) {
    this.#options = options;
    this.#nft = new NftTables(options.naming.nftTable, this.#kernel);
    this.#firewalls = new Firewalls(options.naming, options.logger, options.encryption.port);
    this.#vipTimeouts = new VipTimeouts(options.naming, options.logger);
  }

  /** Resolves when a pass that started after this call has applied the plan. Rejects if that pass fails. */
  reconcile(): Promise<void> {
    return this.#passes.run();
  }

  /** Records objects that were created outside a pass. */
  recordCreated(objects: readonly KernelObject[]): void {
    this.#change((cache) => cache.record(objects));
  }

  /** Forgets devices that the kernel deletes with the namespace of their peer. */
  forgetDevices(names: ReadonlySet<string>): void {
    this.#change((cache) => cache.forgetDevices(names));
  }

  /** Whether a device exists, as far as this process knows. */
  hasDevice(name: string): boolean {
    return this.#observed?.objects.has(`link ${name}`) === true;
  }

  /** Stops reconciling and waits for the running pass. */
  async close(): Promise<void> {
    clearTimeout(this.#timer);
    clearTimeout(this.#pollTimer);
    this.#watch?.close();
    this.#watch = undefined;
    await this.#passes.close();
    this.#kernel.close();
  }

  /** Removes all our objects from the kernel. Call after {@link close}. */
  async removeAll(): Promise<void> {
    const { naming } = this.#options;
    const { kernel, chains } = await observeKernel(naming, new Map());
    this.#nft.setPresent(chains);
    this.#firewalls.setChains(chains);
    await this.#firewalls.removeAll();
    await this.#nft.removeAll();
    const failures = await this.#kernel
      .apply(reconcile(new Map(), kernel).removals)
      .finally(() => this.#kernel.close());
    if (failures.length > 0) {
      throw failureOf(failures);
    }
  }

  async #pass(): Promise<void> {
    const { logger, fastPath } = this.#options;
    this.#startWatching();
    let plan = this.#options.plan();
    try {
      if (this.#mustObserve || this.#observed === undefined) {
        this.#mustObserve = false;
        this.#observed = await this.#observe(plan);
        // Containers may have changed during the observation.
        plan = this.#options.plan();
      }
      const observed = this.#observed;
      const ops = observed.reconcile(plan.kernel.values, plan.kernel.takeChanges().keys());
      // First, because the VXLAN devices of encrypted networks need the tunnel's namespace.
      await this.#options.encryption.apply(plan.tunnel);
      const failures = await this.#kernel.apply(ops.additions);
      enableReceiveBatching(ops.additions, logger);
      const isNewTable = (await this.#nft.apply(plan)) === 'replaced';
      await this.#firewalls.apply(plan);
      failures.push(
        ...(await this.#kernel.apply(ops.removals.filter(({ object }) => !this.#isNewVeth(object)))),
      );
      void fastPath.attach(ops.additions);
      if (ops.lostVeths.length > 0) {
        logger.error({ devices: ops.lostVeths }, 'container interfaces are missing');
      }
      this.stats.problems = [
        ...plan.problems,
        ...ops.lostVeths.map((name) => `container interface ${name} is missing; restart the container`),
        ...this.#firewalls.problems,
      ];
      // Ignore failures on devices that were deleted in the meantime.
      this.forgetDevices(vanishedVeths(failures, observed));
      const real = failures.filter(({ device }) => device === undefined || this.hasDevice(device));
      if (real.length > 0) {
        throw failureOf(real);
      }
      // Other passes leave the timer running, or a busy node would never resync.
      if (this.#timer === undefined || this.#retries > 0) {
        this.#schedule(RESYNC_INTERVAL_MS);
      }
      this.#retries = 0;
      this.#options.onReconciled(plan, isNewTable);
      if (fastPath.isInUse) {
        await this.#vipTimeouts.apply();
      }
    } catch (error) {
      this.stats.problems = [...plan.problems, errorMessage(error)];
      logger.warn({ err: error, retries: this.#retries }, 'failed to apply the network configuration');
      this.#mustObserve = true;
      this.#nft.invalidate();
      const wait = RETRY_MS[Math.min(this.#retries, RETRY_MS.length - 1)] ?? RESYNC_INTERVAL_MS;
      this.#retries += 1;
      this.#schedule(wait);
      throw error;
    } finally {
      fastPath.invalidateFlows();
      this.stats.passes += 1;
    }
  }

  /** Whether a device that a pass has found to be stray belongs to a container by now, or is about to. */
  #isNewVeth(object: KernelObject): boolean {
    return (
      object.kind === 'link' && (this.hasDevice(object.name) || this.#options.isBeingCreated(object.name))
    );
  }

  async #observe(plan: NetworkPlan): Promise<KernelCache> {
    const changes: Change[] = [];
    this.#concurrentChanges = changes;
    try {
      const observation = await observeKernel(this.#options.naming, plan.kernel.values);
      this.#nft.setPresent(observation.chains);
      this.#firewalls.setChains(observation.chains, parseUplinks(observation.listings.routes));
      this.#vipTimeouts.setChains(observation.chains);
      this.#options.onObserved(observation);
      const cache = new KernelCache(observation.kernel);
      changes.forEach((change) => change(cache));
      return cache;
    } finally {
      this.#concurrentChanges = undefined;
    }
  }

  #change(change: Change): void {
    this.#concurrentChanges?.push(change);
    if (this.#observed !== undefined) {
      change(this.#observed);
    }
  }

  #schedule(delayMs: number): void {
    clearTimeout(this.#timer);
    if (this.#passes.isClosed) {
      return;
    }
    this.#timer = setTimeout(() => {
      void this.#resync();
    }, delayMs);
    this.#timer.unref();
  }

  /** Subscribes to netlink notifications, so that deleted objects are restored before the next periodic resync. */
  #startWatching(): void {
    if (this.#isWatching) {
      return;
    }
    this.#isWatching = true;
    try {
      this.#watch = new NetlinkMonitor(() => this.#pollSoon());
      this.#pollSoon();
    } catch (err) {
      this.#options.logger.warn(
        { err },
        'failed to subscribe to kernel network events; polling once a minute instead',
      );
    }
  }

  #pollSoon(): void {
    this.#pollTimer ??= setTimeout(() => {
      this.#pollTimer = undefined;
      this.#pollEvents();
    }, POLL_DELAY_MS).unref();
  }

  #pollEvents(): void {
    if (this.#watch === undefined || this.#passes.isClosed) {
      return;
    }
    // A running pass causes notifications itself. They are evaluated once its result is known.
    if (this.#passes.isRunning) {
      this.#pollSoon();
      return;
    }
    const events = this.#watch.read();
    this.#hasDrift = this.#isDrift(events) || this.#hasDrift;
    this.#hasLostEvents ||= events.isIncomplete;
    const nowMs = this.#options.monotonicMs();
    const elapsedMs = nowMs - this.#resyncedAtMs;
    if (
      (this.#hasDrift && elapsedMs >= DRIFT_RESYNC_MS) ||
      (this.#hasLostEvents && elapsedMs >= OVERRUN_RESYNC_MS)
    ) {
      this.#hasDrift = false;
      this.#hasLostEvents = false;
      this.#resyncedAtMs = nowMs;
      void this.#resync();
    } else if (this.#hasDrift || this.#hasLostEvents) {
      this.#pollSoon();
    }
  }

  #isDrift({ removed, tables }: NetlinkEvents): boolean {
    return (
      this.#nft.noteRemovals(tables) ||
      removed.some((key) => this.#observed?.objects.has(key)) ||
      tables.some(isDockerMeshEvent) ||
      this.#firewalls.isAffectedBy(tables)
    );
  }

  async #resync(): Promise<void> {
    this.#schedule(RESYNC_INTERVAL_MS);
    try {
      if (!(await this.#nft.check())) {
        this.#options.logger.warn('the nftables table was changed by another program');
      }
      this.#mustObserve = true;
      await this.reconcile();
    } catch {
      // The pass has logged the error and scheduled a retry.
    }
  }
}

/** The kernel deletes a veth when its container exits, which can be before the engine reports that. */
function vanishedVeths(failures: readonly FailedOp[], { objects }: KernelCache): Set<string> {
  const hasVanished = (device: string): boolean => {
    const link = objects.get(`link ${device}`);
    return link?.kind === 'link' && link.type === 'veth' && deviceIndexOf(device) === undefined;
  };
  return new Set(failures.flatMap(({ device }) => device ?? []).filter(hasVanished));
}

function failureOf(failures: readonly FailedOp[]): SwarmError {
  const [first] = failures;
  const more = failures.length > 1 ? ` (and ${String(failures.length - 1)} more)` : '';
  return new SwarmError(
    'unavailable',
    `the kernel rejected "${first?.command ?? ''}": ${first?.reason ?? ''}${more}`,
    { details: { failures: failures.slice(0, 20) } },
  );
}
