import { defined, errorMessage, isDeepEqual, isWithinLast, type RandomBytes } from '@skep/kernel';
import type { SsoSettings, SsoStatus } from '@skep/model';
import {
  confirmed,
  isSsoUser,
  storeSsoUser,
  suspended,
  withSsoPolicy,
  type SsoUser,
  type SsoUserChange,
} from '@skep/orchestrator/admin/access/sso-users';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import type { WriteTx } from '@skep/store';

import {
  ControllerLoop,
  type Controller,
  type ControllerPorts,
  type Term,
} from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';
import { identityOf, type Claims } from './claims.ts';
import { auditOfSsoChange } from './sso-audit.ts';
import { decryptSsoSecret, encryptSsoSecret } from './sso-secrets.ts';

const POLL_MS = 5000;
const RETRY_MS = 30_000;
const CONCURRENCY = 8;
const PAUSED =
  'verification is paused during disaster recovery; run "swarm recover" or "swarm recover --finish"';

/** The result of using a refresh token. `refreshToken` is its successor, if the provider rotates tokens. */
export type Refresh =
  | { readonly type: 'confirmed'; readonly claims: Claims; readonly refreshToken?: string | undefined }
  | { readonly type: 'rejected'; readonly reason: string }
  | { readonly type: 'failed'; readonly error: string; readonly refreshToken?: string | undefined };

export interface SsoPorts extends ControllerPorts, ChangesState {
  readonly newId: () => string;
  readonly randomBytes: RandomBytes;
  /** Resolves when a majority of the managers has confirmed the leader. */
  readonly confirmQuorum: () => Promise<unknown>;
  readonly provider: {
    /** Rejects if the provider cannot be used with these settings. */
    probe(settings: SsoSettings): Promise<unknown>;
    /** Rejects if the token endpoint does not accept the client. */
    assertClientAccepted(settings: SsoSettings): Promise<unknown>;
    refresh(settings: SsoSettings, grant: { subject: string; refreshToken: string }): Promise<Refresh>;
  };
}

export type SsoLoop = ControllerLoop<SsoController>;

export function ssoLoop(ports: SsoPorts): SsoLoop {
  return new ControllerLoop(ports, (term) => new SsoController(ports, term));
}

type UserUpdate = (tx: WriteTx, user: SsoUser) => SsoUser;

interface ProbeResult {
  readonly error: string | undefined;
  readonly isReachable: boolean;
}

interface Probe {
  readonly settings: SsoSettings | undefined;
  /** Monotonic. */
  readonly atMs: number;
  /** Users are verified even if the check of the client fails, because some providers reject only its invalid token. */
  readonly isReachable: boolean;
  readonly status: SsoStatus;
}

/** Verifies each user of the identity provider regularly, and applies changed settings to all of them. */
class SsoController implements Controller {
  readonly #ports: SsoPorts;
  readonly #term: Term;
  /** The last test of the connection. */
  #probe: Probe | undefined;
  /** The users whose last verification failed, by ID. */
  readonly #failures = new Map<string, { retryAtMs: number; error: string; sinceMs: number }>();
  /** Results that are not committed yet, by user ID. Repeating the request would reuse a rotated token. */
  readonly #unsaved = new Map<string, UserUpdate>();

  constructor(ports: SsoPorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
  }

  /** A result that was obtained with other settings does not count. */
  get status(): SsoStatus {
    if (this.#probe === undefined || !isDeepEqual(this.#probe.settings, this.#settings())) {
      return {};
    }
    const [failure] = this.#failures.values();
    return defined({ error: failure?.error, failingSinceMs: failure?.sinceMs, ...this.#probe.status });
  }

  onSettingsChanged(): void {
    this.#term.wake();
  }

  /** Shows the result of an administrator's test in the status, and starts a probe. */
  onTested(settings: SsoSettings, error: string | undefined): void {
    const result = { error: error ?? (this.#isPaused() ? PAUSED : undefined), isReachable: false };
    this.#record(settings, result, -Infinity);
    this.#term.wake();
  }

  async reconcile(): Promise<number> {
    await this.#saveResults();
    const settings = this.#settings();
    if (this.#isProbeDue(settings)) {
      await this.#applyPolicy();
      this.#record(settings, await this.#runProbe(settings), this.#ports.clock.monotonicMs());
    }
    if (settings === undefined || this.#probe?.isReachable !== true) {
      return POLL_MS;
    }
    const due = this.#dueUsers(settings);
    if (due.length === 0) {
      return POLL_MS;
    }
    // A leader that is cut off could not store the successor of a token.
    await this.#ports.confirmQuorum();
    this.#term.signal.throwIfAborted();
    const results = await Promise.allSettled(due.map((user) => this.#verify(settings, user)));
    const failed = results.find((result) => result.status === 'rejected');
    if (failed !== undefined) {
      throw failed.reason;
    }
    return 0;
  }

  #isProbeDue(settings: SsoSettings | undefined): boolean {
    const probe = this.#probe;
    if (probe === undefined || !isDeepEqual(probe.settings, settings)) {
      return true;
    }
    if (settings !== undefined && this.#isPaused() !== (probe.status.error === PAUSED)) {
      return true;
    }
    const intervalMs = Math.min(
      settings?.checkIntervalMs ?? Infinity,
      probe.isReachable ? Infinity : RETRY_MS,
    );
    return this.#ports.clock.monotonicMs() - probe.atMs >= intervalMs;
  }

  #record(settings: SsoSettings | undefined, { error, isReachable }: ProbeResult, atMs: number): void {
    const { clock, log } = this.#ports;
    const isSame = isDeepEqual(this.#probe?.settings, settings);
    const previous = isSame ? this.#probe?.status : undefined;
    if (!isSame) {
      this.#failures.clear();
    }
    if (error !== undefined && previous?.error === undefined) {
      log.warn({ reason: error }, 'cannot verify users with the identity provider');
    }
    const failingSinceMs = error === undefined ? undefined : (previous?.failingSinceMs ?? clock.nowMs());
    const status = defined<SsoStatus>({ checkedAtMs: clock.nowMs(), error, failingSinceMs });
    this.#probe = { settings, atMs, isReachable, status };
  }

  async #runProbe(settings: SsoSettings | undefined): Promise<ProbeResult> {
    if (settings === undefined) {
      return { error: undefined, isReachable: true };
    }
    const { provider } = this.#ports;
    const errorOf = (request: Promise<unknown>): Promise<string | undefined> =>
      request.then(() => undefined, errorMessage);
    const error = this.#isPaused() ? PAUSED : await errorOf(provider.probe(settings));
    return error === undefined
      ? { error: await errorOf(provider.assertClientAccepted(settings)), isReachable: true }
      : { error, isReachable: false };
  }

  /** A copy that was restored as a test would use up the refresh tokens of the original. */
  #isPaused(): boolean {
    return this.#ports.view(requireCluster).recovery !== undefined;
  }

  async #applyPolicy(): Promise<void> {
    for (const user of this.#users()) {
      if (
        !isDeepEqual(
          this.#ports.view((tx) => withSsoPolicy(tx, user)),
          user,
        )
      ) {
        await this.#update(user.id, withSsoPolicy);
      }
    }
  }

  /** Returns the next batch, with the longest unverified users first. */
  #dueUsers({ issuer, checkIntervalMs }: SsoSettings): SsoUser[] {
    const { clock } = this.#ports;
    const [nowMs, monotonicMs] = [clock.nowMs(), clock.monotonicMs()];
    const due = this.#users().filter(
      ({ sso, disabled }) =>
        disabled !== true &&
        sso.issuer === issuer &&
        sso.encryptedRefreshToken !== undefined &&
        !isWithinLast(checkIntervalMs, sso.verifiedAtMs, nowMs),
    );
    const dueIds = new Set(due.map(({ id }) => id));
    for (const id of this.#failures.keys()) {
      if (!dueIds.has(id)) {
        this.#failures.delete(id);
      }
    }
    const isRetry = ({ id }: SsoUser): number => Number(this.#failures.has(id));
    return due
      .filter(({ id }) => (this.#failures.get(id)?.retryAtMs ?? monotonicMs) <= monotonicMs)
      .sort((a, b) => isRetry(a) - isRetry(b) || a.sso.verifiedAtMs - b.sso.verifiedAtMs)
      .slice(0, CONCURRENCY);
  }

  async #verify(settings: SsoSettings, { id, name, sso }: SsoUser): Promise<void> {
    const { clock, randomBytes } = this.#ports;
    const verifiedAtMs = clock.nowMs();
    const result = await this.#refresh(settings, sso);
    const value = result.type === 'rejected' ? undefined : result.refreshToken;
    const encryptedRefreshToken =
      value === undefined
        ? undefined
        : encryptSsoSecret(
            this.#ports.view(requireCluster),
            { purpose: 'refresh token', value },
            randomBytes,
          );
    if (result.type === 'failed') {
      this.#failures.set(id, {
        error: `cannot verify ${name}: ${result.error}`,
        sinceMs: this.#failures.get(id)?.sinceMs ?? verifiedAtMs,
        retryAtMs: clock.monotonicMs() + Math.min(RETRY_MS, settings.checkIntervalMs),
      });
      if (encryptedRefreshToken === undefined) {
        return;
      }
    }
    const update: UserUpdate = (tx, user) => {
      // A sign-in during the request is more recent.
      if (!isDeepEqual(user.sso, sso)) {
        return user;
      }
      switch (result.type) {
        case 'rejected':
          return suspended(user, result.reason);
        case 'failed':
          return { ...user, sso: defined({ ...sso, encryptedRefreshToken }) };
        case 'confirmed': {
          const identity = identityOf(result.claims, settings);
          return confirmed(tx, user, { identity, verifiedAtMs, encryptedRefreshToken });
        }
      }
    };
    this.#unsaved.set(id, update);
    await this.#update(id, update);
    this.#unsaved.delete(id);
  }

  async #refresh(settings: SsoSettings, account: SsoUser['sso']): Promise<Refresh> {
    try {
      const ciphertext = account.encryptedRefreshToken ?? '';
      const refreshToken = decryptSsoSecret(this.#ports.view(requireCluster), 'refresh token', ciphertext);
      return await this.#ports.provider.refresh(settings, { subject: account.subject, refreshToken });
    } catch (error) {
      return { type: 'failed', error: errorMessage(error) };
    }
  }

  async #saveResults(): Promise<void> {
    for (const [id, update] of this.#unsaved) {
      await this.#update(id, update);
      this.#unsaved.delete(id);
    }
  }

  async #update(id: string, update: UserUpdate): Promise<void> {
    await this.#ports.update<SsoUserChange | undefined>(
      {
        ...leaderContext(this.#ports),
        audit: (change) => (change === undefined ? undefined : auditOfSsoChange(change)),
      },
      (tx) => {
        const user = tx.get('user', id);
        return isSsoUser(user) ? storeSsoUser(tx, user, update(tx, user)) : undefined;
      },
    );
  }

  #users(): SsoUser[] {
    return this.#ports.view((tx) => tx.list('user').filter(isSsoUser));
  }

  #settings(): SsoSettings | undefined {
    return this.#ports.view((tx) => tx.cluster()?.sso);
  }
}
