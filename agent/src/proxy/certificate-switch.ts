import type { Clock } from '@skep/kernel';
import { certificateSwitchTimeOf } from '@skep/model';
import type { WireCertificate } from '@skep/wire';

import type { ProxyAssignment } from './plan/proxy-input.ts';

/** Tracks when the proxy must choose its certificates again, because one is about to expire. That needs no manager. */
export class CertificateSwitch {
  readonly #clock: Pick<Clock, 'nowMs'>;
  #plannedAtMs = Infinity;
  #dueAtMs = Infinity;

  constructor(clock: Pick<Clock, 'nowMs'>) {
    this.#clock = clock;
  }

  /** Returns true once for each time that has come. */
  takeDue(): boolean {
    const isDue = this.#clock.nowMs() >= this.#dueAtMs;
    this.#dueAtMs = isDue ? Infinity : this.#dueAtMs;
    return isDue;
  }

  /** Adds the current time to the input of a complete plan. Incremental changes of that plan use the same time. */
  begin(assignment: ProxyAssignment): ProxyAssignment {
    this.#plannedAtMs = this.#clock.nowMs();
    this.#dueAtMs = Infinity;
    this.add(assignment.certificates);
    return { ...assignment, nowMs: this.#plannedAtMs };
  }

  add(certificates: Iterable<WireCertificate | undefined>): void {
    for (const certificate of certificates) {
      const atMs = certificate === undefined ? Infinity : certificateSwitchTimeOf(certificate);
      if (atMs > this.#plannedAtMs) {
        this.#dueAtMs = Math.min(this.#dueAtMs, atMs);
      }
    }
  }
}
