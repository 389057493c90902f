import type { Logger } from 'pino';

import { errorMessage } from '@skep/kernel';

import { renewCertificate, type IssuedIdentity } from '../../cluster/certificate-client.ts';
import { generateKeyAndCsr } from '../../cluster/certificate-request.ts';
import { certificateTimes, type IdentityStore } from '../../cluster/identity-store.ts';

const CHECK_MS = 60_000;
/** Shorter interval for an expired certificate, which cuts this host off from the cluster. */
const EXPIRED_CHECK_MS = 5_000;

export interface CertificateRenewerOptions {
  readonly identity: IdentityStore;
  readonly hostname: string;
  /** Returns the current manager addresses. */
  readonly managers: () => readonly string[];
  readonly log: Logger;
}

/** Renews this node's certificate at half its lifetime, with a new key each time. */
export class CertificateRenewer {
  readonly #options: CertificateRenewerOptions;
  #timer: NodeJS.Timeout | undefined;
  #isRunning = false;

  constructor(options: CertificateRenewerOptions) {
    this.#options = options;
  }

  start(): void {
    if (!this.#isRunning) {
      this.#isRunning = true;
      void this.#check();
    }
  }

  stop(): void {
    this.#isRunning = false;
    clearTimeout(this.#timer);
  }

  async #check(): Promise<void> {
    const isExpired = await this.#renewWhenDue();
    if (this.#isRunning) {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => void this.#check(), isExpired ? EXPIRED_CHECK_MS : CHECK_MS);
    }
  }

  /** Renews immediately. The new certificate carries the role that the managers have assigned. */
  async renew(): Promise<IssuedIdentity> {
    const { identity, hostname, managers, log } = this.#options;
    const tls = await identity.readTls();
    const { keyPem, csrPem } = generateKeyAndCsr();
    const issued = await renewCertificate(managers(), tls, { csrPem, hostname });
    await identity.writeTls({ certificatePem: issued.certificatePem, caPem: issued.caPem, keyPem });
    log.info({ role: issued.role, expiresAtMs: issued.expiresAtMs }, 'renewed the node certificate');
    return issued;
  }

  /** Returns true if the certificate is still expired. */
  async #renewWhenDue(): Promise<boolean> {
    let isExpired = false;
    try {
      const { certificatePem } = await this.#options.identity.readTls();
      const { fromMs, toMs } = certificateTimes(certificatePem);
      isExpired = Date.now() > toMs;
      if (Date.now() > fromMs + (toMs - fromMs) / 2) {
        await this.renew();
        isExpired = false;
      }
    } catch (error) {
      this.#options.log.warn({ err: errorMessage(error), isExpired }, 'failed to renew the node certificate');
    }
    return isExpired;
  }
}
