import type { DockerServerSettings } from '@skep/contract';
import { errorMessage, isDeepEqual, isSwarmError, isWithinLast } from '@skep/kernel';

import { CoalescingRunner } from '../../process/coalescing-runner.ts';
import type { TlsListener, TlsListenerOptions } from './tls-listener.ts';

const RETRY_MS = 2000;
const RENEWAL_MS = 86_400_000;
/** The age of the certificate is polled, because timers do not follow a change of the clock. */
const CHECK_MS = 10_000;

/** Runs the TLS listener for Docker clients while this host's manager runs and the cluster has it enabled. */
export class RemoteAccess {
  readonly #options: TlsListenerOptions;
  readonly #runner = new CoalescingRunner(
    () => this.#reconcile().catch((error: unknown) => this.#retry(error)),
    'swarmd is stopping',
  );
  #listener: TlsListener | undefined;
  #applied: DockerServerSettings | undefined;
  /** Whether the next pass requests a certificate even if the settings are unchanged. */
  #isRenewalDue = false;
  #cancelTimer: (() => void) | undefined;
  #lastError = '';

  constructor(options: TlsListenerOptions) {
    this.#options = options;
  }

  /** Reads the settings and applies them. A failure is logged and retried. */
  refresh(): void {
    this.#runner.run().catch(() => undefined);
  }

  close(): void {
    void this.#runner.close().then(() => this.#stopListener());
    this.#stopListener();
  }

  async #reconcile(): Promise<void> {
    const settings = await this.#readSettings();
    const applied = this.#applied;
    if (settings === undefined || settings.port !== applied?.port || settings.address !== applied.address) {
      this.#stopListener();
    }
    if (settings === undefined || (!this.#isRenewalDue && isDeepEqual(settings, applied))) {
      return;
    }
    // Most clusters never enable the listener, so its modules are loaded on demand.
    const listener = this.#listener ?? new (await import('./tls-listener.ts')).TlsListener(this.#options);
    this.#listener = listener;
    const issuedAtMs = Date.now();
    await listener.apply(settings);
    this.#applied = settings;
    this.#isRenewalDue = false;
    this.#lastError = '';
    this.#schedule(CHECK_MS, () => !isWithinLast(RENEWAL_MS, issuedAtMs, Date.now()));
  }

  /** A manager that has stopped has no listener. The next manager triggers a refresh when it starts. */
  async #readSettings(): Promise<DockerServerSettings | undefined> {
    try {
      return await this.#options.gate.settings();
    } catch (error) {
      const isGone = isSwarmError(error, 'unavailable');
      if (isGone && this.#listener === undefined) {
        return undefined;
      }
      if (isGone) {
        // The failure may be transient, so it is retried once more.
        this.#stopListener();
      }
      throw error;
    }
  }

  #retry(error: unknown): void {
    const err = errorMessage(error);
    if (err !== this.#lastError && !this.#runner.isClosed) {
      this.#options.log.warn({ err }, 'cannot start or update the Docker API listener; retrying');
    }
    this.#lastError = err;
    this.#schedule(RETRY_MS);
  }

  #schedule(delayMs: number, isDue: () => boolean = () => true): void {
    this.#cancelTimer?.();
    this.#cancelTimer = this.#options.timers.after(delayMs, () => {
      if (!isDue()) {
        this.#schedule(delayMs, isDue);
        return;
      }
      this.#isRenewalDue = true;
      this.refresh();
    });
  }

  #stopListener(): void {
    this.#cancelTimer?.();
    this.#listener?.close();
    this.#listener = undefined;
    this.#applied = undefined;
  }
}
