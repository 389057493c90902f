import { X509Certificate } from 'node:crypto';

import type { Logger } from 'pino';

import { Mutex } from '@skep/io/concurrency';
import { isRootRemoved, parseRoots } from '@skep/io/root-cas';
import { SwarmError, backoffMs, errorMessage } from '@skep/kernel';
import { isIssuedBy } from '@skep/wire';

import { renewCertificate, type IssuedIdentity } from '../../cluster/certificate-client.ts';
import { generateKeyAndCsr } from '../../cluster/certificate-request.ts';
import { certificateTimes, type IdentityStore, type NodeTls } from '../../cluster/identity-store.ts';
import { isRenewalDue, validityProblem } from './certificate-validity.ts';

/** Short, because a change of the clock can invalidate the certificate, which cuts this host off from the cluster. */
const CHECK_MS = 5_000;
/** The checks in between compare the clock with the times of the last read. */
const REREAD_MS = 60_000;
/** The delay if a renewal is not urgent and has failed. */
const BACKOFF_MS = 60_000;
/** For renewals that do not help, because the leader's clock differs. It may differ only for a moment. */
const INEFFECTIVE_BACKOFF = { baseMs: CHECK_MS / 2, maxMs: BACKOFF_MS };

export interface CertificateRenewerOptions {
  readonly identity: IdentityStore;
  readonly hostname: string;
  /** Returns the current manager addresses. */
  readonly managers: () => readonly string[];
  /** Called when a root is no longer trusted, so that connections that relied on it can be closed. */
  readonly onRootRemoved: () => void;
  readonly log: Logger;
}

/** Renews this node's certificate at half its lifetime, with a new key each time, and during a CA rotation. */
export class CertificateRenewer {
  readonly #options: CertificateRenewerOptions;
  /** An identity is read, changed and written by one caller at a time. */
  readonly #lock = new Mutex();
  #timer: NodeJS.Timeout | undefined;
  #isRunning = false;
  /** On the monotonic clock. */
  #backoffUntilMs = 0;
  /** The number of consecutive renewals after which another one was due. */
  #ineffectiveRenewals = 0;
  /** Kept until its certificate is stored. If a response is lost, the leader recognizes the retry by the key. */
  #pending: ReturnType<typeof generateKeyAndCsr> | undefined;
  #lastRead: { readonly atMs: number; readonly validity: ReturnType<typeof certificateTimes> } | undefined;
  #lastError: string | undefined;
  #problem: string | undefined;

  constructor(options: CertificateRenewerOptions) {
    this.#options = options;
  }

  /** Why the certificate is invalid, if the last check could not fix that. */
  get problem(): string | undefined {
    const suffix = this.#lastError === undefined ? '' : ` (renewal failed: ${this.#lastError})`;
    return this.#isRunning && this.#problem !== undefined ? this.#problem + suffix : undefined;
  }

  start(): void {
    if (!this.#isRunning) {
      this.#isRunning = true;
      this.#lastRead = undefined;
      void this.#check();
    }
  }

  stop(): void {
    this.#isRunning = false;
    clearTimeout(this.#timer);
  }

  async #check(): Promise<void> {
    await this.#renewWhenDue();
    if (this.#isRunning) {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => void this.#check(), CHECK_MS);
    }
  }

  /** Renews immediately. The new certificate carries the role that the managers have assigned. */
  renew(): Promise<IssuedIdentity> {
    return this.#lock.run(() => this.#renew());
  }

  /**
   * Trusts exactly the roots in `caPem`, and renews the certificate unless the first of them issued it. Idempotent.
   * Returns the identity, which is on disk.
   */
  trust(caPem: string): Promise<NodeTls> {
    const { identity, log } = this.#options;
    const isCurrent = ({ certificatePem }: NodeTls): boolean =>
      isIssuedBy(new X509Certificate(certificatePem), parseRoots(caPem).slice(0, 1));
    return this.#lock.run(async () => {
      const before = await identity.readTls();
      if (!isCurrent(before)) {
        await this.#renew();
      } else if (before.caPem !== caPem) {
        await this.#store({ ...before, caPem }, before);
        log.info({ roots: parseRoots(caPem).length }, 'updated the trusted root CAs');
      }
      const after = await identity.readTls();
      if (!isCurrent(after) || after.caPem !== caPem) {
        throw new SwarmError('unavailable', 'the root CA changed during the renewal');
      }
      if (identity.isTlsDeferred) {
        throw new SwarmError(
          'resource_exhausted',
          'the disk is full, so the certificates cannot be stored; free some space',
        );
      }
      return after;
    });
  }

  async #store(tls: NodeTls, before: NodeTls): Promise<void> {
    await this.#options.identity.writeTls(tls);
    if (isRootRemoved(before.caPem, tls.caPem)) {
      this.#options.onRootRemoved();
    }
  }

  async #renew(): Promise<IssuedIdentity> {
    const { identity, hostname, managers, log } = this.#options;
    const tls = await identity.readTls();
    this.#pending ??= generateKeyAndCsr();
    const { keyPem, csrPem } = this.#pending;
    const issued = await renewCertificate(managers(), tls, { csrPem, hostname });
    await this.#store({ certificatePem: issued.certificatePem, caPem: issued.caPem, keyPem }, tls);
    this.#pending = undefined;
    this.#lastRead = undefined;
    log.info({ role: issued.role, expiresAtMs: issued.expiresAtMs }, 'renewed the node certificate');
    return issued;
  }

  /** Reads the certificate again if it is due for renewal or invalid, or was read long ago. */
  async #validity(): Promise<ReturnType<typeof certificateTimes>> {
    const last = this.#lastRead;
    const isFine =
      last &&
      !isRenewalDue(last.validity, Date.now()) &&
      validityProblem(last.validity, Date.now()) === undefined;
    if (isFine === true && performance.now() - last.atMs < REREAD_MS) {
      return last.validity;
    }
    const validity = certificateTimes((await this.#options.identity.readTls()).certificatePem);
    this.#lastRead = { atMs: performance.now(), validity };
    return validity;
  }

  /** Checks the certificate, updates {@link problem}, and returns whether a renewal is due. */
  async #inspect(): Promise<boolean> {
    const validity = await this.#validity();
    const problem = validityProblem(validity, Date.now());
    if (problem !== undefined && this.#problem === undefined) {
      this.#backoffUntilMs = 0;
    }
    this.#problem = problem;
    const isDue = isRenewalDue(validity, Date.now());
    if (!isDue) {
      this.#ineffectiveRenewals = 0;
    }
    return isDue;
  }

  async #renewWhenDue(): Promise<void> {
    try {
      if ((await this.#inspect()) && performance.now() >= this.#backoffUntilMs) {
        await this.renew();
        this.#lastError = undefined;
        if (await this.#inspect()) {
          this.#backoffUntilMs =
            performance.now() + backoffMs(this.#ineffectiveRenewals, INEFFECTIVE_BACKOFF);
          this.#ineffectiveRenewals += 1;
        }
      }
    } catch (error) {
      const err = errorMessage(error);
      this.#lastError = err;
      this.#options.log.warn({ err, problem: this.#problem }, 'failed to renew the node certificate');
      this.#backoffUntilMs = this.#problem === undefined ? performance.now() + BACKOFF_MS : 0;
    }
  }
}
