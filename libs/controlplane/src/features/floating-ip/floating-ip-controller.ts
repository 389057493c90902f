import { backoffMs, defined, errorMessage, isDeepEqual } from '@skep/kernel';
import type { FloatingIp, FloatingIpHook, FloatingIpHookStatus } from '@skep/model/floating-ip';
import { decideHook, nextVrrpHolderId, planMembers, serverIdOf } from '@skep/orchestrator';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import { recordFloatingIp } from '@skep/orchestrator/features/floating-ip/floating-ip';
import type { ReadTx, Subscription } from '@skep/store';

import type { CredentialUse } from '../../cluster/credentials/credential-audit.ts';
import {
  ControllerLoop,
  type Controller,
  type ControllerPorts,
  type Term,
} from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState, type WatchesState } from '../../consensus/state/state-access.ts';
import { decryptCredentials } from '../notifications/index.ts';
import type { HookClient } from './hook-client.ts';

/** Finds a change at the provider, such as a delayed request of a former leader, and a token that has expired. */
const VERIFY_INTERVAL_MS = 60_000;
/** Providers accept an assign request at once, and carry it out later. */
const MOVE_POLL_MS = 1000;
const MOVE_TIMEOUT_MS = 30_000;
const BACKOFF = { baseMs: 1000, maxMs: 30_000 };
/** Batches the changes of a busy cluster. */
const WATCH_DELAY_MS = 100;

export interface FloatingIpPorts extends ControllerPorts, ChangesState, WatchesState {
  readonly newId: () => string;
  /** Resolves when a majority of the managers has confirmed the leader. */
  readonly confirmQuorum: () => Promise<unknown>;
  readonly provider: HookClient;
  readonly auditCredentialUse: (use: CredentialUse) => void;
}

export type FloatingIpLoop = ControllerLoop<FloatingIpController>;

export function floatingIpLoop(ports: FloatingIpPorts): FloatingIpLoop {
  return new ControllerLoop(ports, (term) => new FloatingIpController(ports, term));
}

/** The exchange with the provider under one set of settings. Times are monotonic. */
interface HookRun {
  readonly address: string;
  readonly hook: FloatingIpHook;
  status: FloatingIpHookStatus;
  failures: number;
  dueAtMs: number;
  /** An assign request that the provider has accepted but not carried out yet. */
  move?: { readonly serverId: string; readonly deadlineMs: number } | undefined;
}

/**
 * Keeps the members of the floating IP current, and records its holder. With a hook, it also moves the address. It reads
 * the provider's state before each move, so it stores no intent and repeats no request that has taken effect.
 */
class FloatingIpController implements Controller {
  readonly #ports: FloatingIpPorts;
  readonly #term: Term;
  readonly #subscription: Subscription;
  #run: HookRun | undefined;

  constructor(ports: FloatingIpPorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
    this.#subscription = ports.watch({ onReady: () => this.#onApplied() });
  }

  get status(): FloatingIpHookStatus {
    return this.#currentRun()?.status ?? {};
  }

  stop(): void {
    this.#subscription.close();
  }

  #onApplied(): void {
    const result = this.#subscription.poll();
    const isRelevant =
      result.type === 'resync' ||
      result.entries.some(({ events }) => events.some(({ kind }) => kind === 'cluster' || kind === 'node'));
    if (isRelevant && this.#ports.view(activeFloatingIp) !== undefined) {
      this.#term.wake(WATCH_DELAY_MS);
    }
  }

  async reconcile(): Promise<number | undefined> {
    await this.#record();
    const { address, hook } = this.#ports.view(activeFloatingIp) ?? {};
    if (address === undefined || hook === undefined) {
      this.#run = undefined;
      return undefined;
    }
    const { clock } = this.#ports;
    const run: HookRun = this.#currentRun() ?? { address, hook, status: {}, failures: 0, dueAtMs: 0 };
    this.#run = run;
    const isResting = run.failures === 0 && run.move === undefined;
    if (clock.monotonicMs() >= run.dueAtMs || (isResting && this.#targets(run).length > 0)) {
      const delayMs = await this.#attempt(run);
      run.dueAtMs = clock.monotonicMs() + delayMs;
      await this.#record();
    }
    return Math.max(0, run.dueAtMs - clock.monotonicMs());
  }

  /** Returns the delay until the next attempt. */
  async #attempt(run: HookRun): Promise<number> {
    try {
      await this.#converge(run);
    } catch (cause) {
      this.#term.signal.throwIfAborted();
      const error = errorMessage(cause);
      if (run.status.error === undefined) {
        this.#ports.log.warn({ reason: error }, 'the hook of the floating IP failed');
      }
      run.status = { ...run.status, error };
      run.failures += 1;
      return backoffMs(run.failures - 1, BACKOFF);
    }
    if (run.move !== undefined) {
      return MOVE_POLL_MS;
    }
    run.status = { serverId: run.status.serverId };
    run.failures = 0;
    return VERIFY_INTERVAL_MS;
  }

  async #converge(run: HookRun): Promise<void> {
    const { provider, clock, confirmQuorum } = this.#ports;
    const serverId = await this.#call(run, (token) => provider.read(run.hook, token));
    run.status = { ...run.status, serverId };
    const { move } = run;
    if (move !== undefined && move.serverId !== serverId && this.#targets(run).includes(move.serverId)) {
      if (clock.monotonicMs() < move.deadlineMs) {
        return;
      }
      run.move = undefined;
      throw new Error(
        `the provider accepted the move to server ${move.serverId}, but ${run.hook.statusField} of its status did not change`,
      );
    }
    run.move = undefined;
    if (this.#targets(run).length > 0) {
      // A leader that is cut off keeps its role for up to an election timeout.
      await confirmQuorum();
    }
    const targets = this.#targets(run);
    // A wrong ID on one node must not keep the address from the others.
    const target = targets[run.failures % targets.length];
    if (target !== undefined) {
      await this.#call(run, (token) => provider.assign(run.hook, token, target));
      run.move = { serverId: target, deadlineMs: clock.monotonicMs() + MOVE_TIMEOUT_MS };
    }
  }

  /** Returns the server IDs of the members that the address should move to. */
  #targets(run: HookRun): string[] {
    return this.#ports.view((tx) => {
      const floatingIp = activeFloatingIp(tx);
      const { serverId } = run.status;
      return floatingIp === undefined || serverId === undefined || this.#currentRun() !== run
        ? []
        : decideHook(tx, floatingIp, serverId).targets.flatMap((node) => serverIdOf(node) ?? []);
    });
  }

  async #call<T>({ hook }: HookRun, request: (token: string) => Promise<T>): Promise<T> {
    const { auditCredentialUse } = this.#ports;
    this.#term.signal.throwIfAborted();
    const { token = '' } = decryptCredentials(this.#ports.view(requireCluster), hook.encryptedToken);
    const use = { target: { kind: 'floatingIp' }, sentTo: new URL(hook.statusUrl).host };
    try {
      const result = await request(token);
      auditCredentialUse(use);
      return result;
    } catch (error) {
      auditCredentialUse({ ...use, error });
      throw error;
    }
  }

  async #record(): Promise<void> {
    if (this.#ports.view((tx) => !isDeepEqual(this.#observe(tx), activeFloatingIp(tx)))) {
      await this.#ports.update(leaderContext(this.#ports), (tx) => {
        const observed = this.#observe(tx);
        if (observed !== undefined) {
          recordFloatingIp(tx, observed);
        }
      });
    }
  }

  /** Returns the floating IP with its current members and holder. */
  #observe(tx: ReadTx): FloatingIp | undefined {
    const stored = activeFloatingIp(tx);
    if (stored === undefined) {
      return undefined;
    }
    const floatingIp = { ...stored, members: planMembers(tx, stored) };
    const holderId =
      stored.hook === undefined
        ? nextVrrpHolderId(tx, floatingIp)
        : (decideHook(tx, floatingIp, this.status.serverId ?? null).holder?.id ?? stored.holderId);
    return defined({ ...floatingIp, holderId });
  }

  /** A result that was obtained with other settings does not count. */
  #currentRun(): HookRun | undefined {
    const { address, hook } = this.#ports.view(activeFloatingIp) ?? {};
    return this.#run?.address === address && isDeepEqual(this.#run?.hook, hook) ? this.#run : undefined;
  }
}

/** A copy of the cluster that was restored as a test must not take the address from the original. */
function activeFloatingIp(tx: ReadTx): FloatingIp | undefined {
  const cluster = tx.cluster();
  return cluster?.recovery === undefined ? cluster?.floatingIp : undefined;
}
