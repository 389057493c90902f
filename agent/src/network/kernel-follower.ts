import { SwarmError, errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';

import { Firewalls } from './firewall/firewalls.ts';
import { applyKernelOps } from './kernel/apply.ts';
import type { FailedOp } from './kernel/apply.ts';
import { deviceOf } from './kernel/kernel-object.ts';
import type { KernelObject, KernelState } from './kernel/kernel-object.ts';
import { KernelWatch } from './kernel/kernel-watch.ts';
import type { KernelNews } from './kernel/kernel-watch.ts';
import { observeKernel } from './kernel/observe.ts';
import type { Observation } from './kernel/observe.ts';
import { applyOps, reconcile } from './kernel/reconcile.ts';
import { NftTables } from './nft-tables.ts';
import { ourTableFamilies } from './nft/parse-nft.ts';
import type { NetworkPlan } from './plan.ts';
import { SharedPass } from './shared-pass.ts';
import type { Shortcuts } from './shortcut/shortcuts.ts';
import type { Naming } from './state/naming.ts';

export interface KernelFollowerOptions {
  readonly naming: Naming;
  readonly logger: Logger;
  /** Computes the current desired state. */
  readonly plan: () => NetworkPlan;
  /** Called with each observation of the kernel, before the plan is computed. */
  readonly onLook: (observation: Observation) => void;
  /** Called after each successful pass, including retries. `isNewTable`: the pass replaced the nft tables. */
  readonly onFollowed: (plan: NetworkPlan, isNewTable: boolean) => void;
  readonly shortcuts: Shortcuts;
  readonly monotonicMs: () => number;
}

export interface FollowerStats {
  passes: number;
  lastPassMs: number;
  failures: number;
  problems: readonly string[];
}

type Change = (state: KernelState) => KernelState;

/** Backoff after a failed pass. Each retry observes the kernel again. */
const RETRY_MS = [250, 1000, 4000, 15_000] as const;
/** Interval of the periodic resync, which repairs changes by other programs. */
const LOOK_EVERY_MS = 60_000;
/** How often netlink notifications are polled, and the minimum interval between the resyncs that they trigger. */
const LISTEN_EVERY_MS = 250;
const DISTURBED_EVERY_MS = 500;
/** The minimum interval after lost notifications. A host may change thousands of unrelated routes a second. */
const UNSURE_EVERY_MS = 10_000;

/**
 * Reconciles the kernel with the plan. Passes run one at a time, and requests that arrive during a pass share the next
 * one, so a burst of containers costs only a few child processes.
 */
export class KernelFollower {
  readonly stats: FollowerStats = { passes: 0, lastPassMs: 0, failures: 0, problems: [] };
  readonly #options: KernelFollowerOptions;
  /** Cache of the kernel's state. */
  #found: KernelState | undefined;
  #mustLook = true;
  /** Changes recorded during an observation, whose result may predate them. */
  #toldMeanwhile: Change[] | undefined;
  readonly #nft: NftTables;
  readonly #firewalls: Firewalls;
  #retries = 0;
  #timer: NodeJS.Timeout | undefined;
  #watch: KernelWatch | undefined;
  #listenTimer: NodeJS.Timeout | undefined;
  /** Whether another program has changed our objects since the last resync. */
  #isDisturbed = false;
  /** Whether notifications were lost since the last resync. */
  #isUnsure = false;
  #lookedAtMs = Number.NEGATIVE_INFINITY;
  readonly #passes = new SharedPass(() => this.#pass(), 'the network manager is shut down');

  constructor(options: KernelFollowerOptions) {
    this.#options = options;
    this.#nft = new NftTables(options.naming.nftTable);
    this.#firewalls = new Firewalls(options.naming, options.logger);
  }

  /** Resolves when a pass that started after this call has applied the plan. Rejects if that pass fails. */
  follow(): Promise<void> {
    return this.#passes.run();
  }

  /** Records objects that were created outside a pass. */
  note(objects: readonly KernelObject[]): void {
    this.#change((state) => withObjects(state, objects));
  }

  /** Forgets devices that the kernel deletes with the namespace of their peer. */
  forgetDevices(names: ReadonlySet<string>): void {
    this.#change((state) => withoutDevices(state, names));
  }

  /** Stops reconciling and waits for the running pass. */
  async close(): Promise<void> {
    clearTimeout(this.#timer);
    clearInterval(this.#listenTimer);
    this.#watch?.close();
    this.#watch = undefined;
    await this.#passes.close();
  }

  /** Removes all our objects from the kernel. Call after {@link close}. */
  async removeAll(): Promise<void> {
    const { naming } = this.#options;
    const { kernel, chains } = await observeKernel(naming, new Map());
    this.#nft.seen(ourTableFamilies(naming.nftTable, chains));
    this.#firewalls.seen(chains);
    await this.#firewalls.removeAll();
    await this.#nft.removeAll();
    const failures = await applyKernelOps(reconcile(new Map(), kernel).removals);
    if (failures.length > 0) {
      throw failureOf(failures);
    }
  }

  async #pass(): Promise<void> {
    const { logger, monotonicMs, shortcuts } = this.#options;
    const startMs = monotonicMs();
    this.#beginToListen();
    let plan = this.#options.plan();
    try {
      if (this.#mustLook || this.#found === undefined) {
        this.#mustLook = false;
        this.#found = await this.#look(plan);
        // Containers may have changed during the observation.
        plan = this.#options.plan();
      }
      const found = this.#found;
      const ops = reconcile(plan.kernel, found);
      const failures = await applyKernelOps(ops.additions);
      const isNewTable = this.#nft.isUnknown;
      await this.#nft.follow(plan);
      await this.#firewalls.follow(plan);
      failures.push(...(await applyKernelOps(ops.removals)));
      void shortcuts.follow(ops.additions);
      const known = this.#found;
      this.#found = applyOps(known, [...ops.additions, ...ops.removals]);
      if (ops.lostVeths.length > 0) {
        logger.error({ devices: ops.lostVeths }, 'container interfaces are missing');
      }
      this.stats.problems = [
        ...plan.problems,
        ...ops.lostVeths.map((name) => `container interface ${name} is missing; restart the container`),
        ...this.#firewalls.problems,
      ];
      // Ignore failures on devices that were deleted in the meantime.
      const real = failures.filter(
        (failure) => failure.device === undefined || hasDevice(known, failure.device),
      );
      if (real.length > 0) {
        throw failureOf(real);
      }
      this.#retries = 0;
      this.#schedule(LOOK_EVERY_MS);
      this.#options.onFollowed(plan, isNewTable);
    } catch (error) {
      this.stats.failures += 1;
      this.stats.problems = [...plan.problems, errorMessage(error)];
      logger.warn({ err: error, retries: this.#retries }, 'failed to apply the network configuration');
      this.#mustLook = true;
      this.#nft.forget();
      const wait = RETRY_MS[Math.min(this.#retries, RETRY_MS.length - 1)] ?? LOOK_EVERY_MS;
      this.#retries += 1;
      this.#schedule(wait);
      throw error;
    } finally {
      shortcuts.forgetFlows();
      this.stats.passes += 1;
      this.stats.lastPassMs = monotonicMs() - startMs;
    }
  }

  async #look(plan: NetworkPlan): Promise<KernelState> {
    const told: Change[] = [];
    this.#toldMeanwhile = told;
    try {
      const observation = await observeKernel(this.#options.naming, plan.kernel);
      this.#nft.seen(ourTableFamilies(this.#options.naming.nftTable, observation.chains));
      this.#firewalls.seen(observation.chains);
      this.#options.onLook(observation);
      return told.reduce((state, change) => change(state), observation.kernel);
    } finally {
      this.#toldMeanwhile = undefined;
    }
  }

  #change(change: Change): void {
    this.#toldMeanwhile?.push(change);
    if (this.#found !== undefined) {
      this.#found = change(this.#found);
    }
  }

  #schedule(delayMs: number): void {
    clearTimeout(this.#timer);
    if (this.#passes.isClosed) {
      return;
    }
    this.#timer = setTimeout(() => {
      void this.#lookAgain();
    }, delayMs);
    this.#timer.unref();
  }

  /** Subscribes to netlink notifications, so that deleted objects are restored before the next periodic resync. */
  #beginToListen(): void {
    if (this.#listenTimer !== undefined) {
      return;
    }
    try {
      this.#watch = new KernelWatch();
    } catch (err) {
      this.#options.logger.warn(
        { err },
        'failed to subscribe to kernel network events; polling once a minute instead',
      );
    }
    this.#listenTimer = setInterval(() => {
      this.#listen();
    }, LISTEN_EVERY_MS).unref();
  }

  #listen(): void {
    // A running pass causes notifications itself. They are evaluated once its result is known.
    if (this.#watch === undefined || this.#passes.isRunning || this.#passes.isClosed) {
      return;
    }
    const news = this.#watch.read();
    this.#isDisturbed ||= this.#isDisturbing(news);
    this.#isUnsure ||= news.isIncomplete;
    const nowMs = this.#options.monotonicMs();
    const passedMs = nowMs - this.#lookedAtMs;
    if (
      (this.#isDisturbed && passedMs >= DISTURBED_EVERY_MS) ||
      (this.#isUnsure && passedMs >= UNSURE_EVERY_MS)
    ) {
      this.#isDisturbed = false;
      this.#isUnsure = false;
      this.#lookedAtMs = nowMs;
      void this.#lookAgain();
    }
  }

  #isDisturbing({ removed, tables }: KernelNews): boolean {
    return (
      removed.some((key) => this.#found?.has(key)) ||
      this.#nft.isRemoved(tables) ||
      this.#firewalls.isConcernedBy(tables)
    );
  }

  async #lookAgain(): Promise<void> {
    try {
      if (!(await this.#nft.check())) {
        this.#options.logger.warn('the nftables table was changed by another program');
      }
      this.#mustLook = true;
      await this.follow();
    } catch {
      // The pass has logged the error and scheduled a retry.
    }
  }
}

function withoutDevices(found: KernelState, names: ReadonlySet<string>): KernelState {
  return new Map(
    [...found].filter(([, object]) => {
      const device = deviceOf(object);
      return device === undefined || !names.has(device);
    }),
  );
}

function hasDevice(state: KernelState, device: string): boolean {
  return state.has(`link ${device}`);
}

function withObjects(found: KernelState, objects: readonly KernelObject[]): KernelState {
  return applyOps(
    found,
    objects.map((object) => ({ type: 'add', object })),
  );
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
